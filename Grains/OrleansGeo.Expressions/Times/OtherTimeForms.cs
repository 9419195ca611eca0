using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>Recognizes dates, times and zones that only PostgreSQL reads. They are not wrong, but not supported.</summary>
internal static partial class OtherTimeForms
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private static readonly FrozenSet<string> s_abbreviations = Identifiers.Words("""
        ACDT ACSST ACST ACT ACWST ADT AEDT AESST AEST AFT AKDT AKST ALMST ALMT AMST AMT ANAST ANAT ARST ART AST AWSST AWST AZOST AZOT AZST
        AZT BDST BDT BNT BORT BOT BRA BRST BRT BST BTT CADT CAST CCT CDT CEST CET CETDST CHADT CHAST CHUT CKT CLST CLT COT CST CXT DAVT DDUT
        EASST EAST EAT EDT EEST EET EETDST EGST EGT EST FET FJST FJT FKST FKT FNST FNT GALT GAMT GEST GET GFT GILT GMT GYT HKT HST ICT IDT
        IOT IRKST IRKT IRT IST JAYT JST KDT KGST KGT KOST KRAST KRAT KST LHDT LHST LIGT LINT LKT MAGST MAGT MART MAWT MDT MEST MESZ MET
        METDST MEZ MHT MMT MPT MSD MSK MST MUST MUT MVT MYT NDT NFT NOVST NOVT NPT NST NUT NZDT NZST NZT OMSST OMST PDT PET PETST PETT PGT
        PHT PKST PKT PMDT PMST PONT PST PWT PYST PYT RET SADT SAST SCT SGT TAHT TFT TJT TKT TMT TOT TRUT TVT UCT ULAST ULAT UT UTC UYST UYT
        UZST UZT VET VLAST VLAT VOLT VUT WADT WAKT WAST WAT WDT WET WETDST WFT WGST WGT XJT YAKST YAKT YAPT YEKST YEKT Z ZULU
        """);

    private static readonly FrozenSet<string> s_words = Identifiers.Words("""
        AD ALLBALLS AM AT BC D DOW DOY DST EPOCH H INFINITY ISODOW ISOYEAR J JD JULIAN M MM NOW ON PM S SEPT T THUR THURS TODAY TOMORROW
        TUES WEDS Y YESTERDAY
        """);

    /// <summary>Tells whether a zone is an abbreviation that PostgreSQL knows, or a rule of POSIX with summer time.</summary>
    public static bool IsZone(string name) => name.Length <= TimeScanner.LengthMax
        && (s_abbreviations.Contains(name.ToUpperInvariant()) || PosixRule().IsMatch(name));

    /// <summary>Tells whether a word has a meaning of its own in a date or time, so that it does not begin the name of a zone.</summary>
    public static bool IsKeyword(string word) => s_words.Contains(word.ToUpperInvariant())
        || DateTimeParser.MonthOf(word.ToLowerInvariant()) > 0 || DateTimeParser.IsDayOfWeek(word);

    /// <summary>
    /// Tells whether a text that was refused may be a date or a time in another form. PostgreSQL takes the fields in almost any order and
    /// with any punctuation. So only an unknown word, a missing field, or a second or incomplete time shows that the text is wrong.
    /// </summary>
    public static bool MayBeValid(string text, bool needsDate)
    {
        if (text.Length > TimeScanner.LengthMax || Clock().Count(text) > 1 || LoneHour().IsMatch(text))
        {
            return false;
        }

        var fields = Field().Matches(Clock().Replace(text, " ")).Select(static match => match.Value.ToUpperInvariant()).ToList();
        var (numbers, words) = (fields.FindAll(IsNumber), fields.FindAll(static field => !IsNumber(field)));
        if (!words.TrueForAll(IsKnown))
        {
            return false;
        }

        // The offset of a named zone depends on the date.
        if (!needsDate && !words.Exists(static word => word.Contains('/')))
        {
            return Clock().IsMatch(text) || numbers.Exists(static number => number.Length is 4 or 6);
        }

        return numbers.Count + words.Count(static word => DateTimeParser.MonthOf(word.ToLowerInvariant()) > 0) >= 3
            || numbers is [{ Length: 4 }, { Length: 3 }] || numbers.Exists(static number => number.Length >= 6)
            || words.Exists(static word => word is "TODAY" or "TOMORROW" or "YESTERDAY" or "J" or "JD" or "JULIAN");
    }

    private static bool IsNumber(string field) => char.IsAsciiDigit(field[0]);

    private static bool IsKnown(string word) => IsKeyword(word) || s_abbreviations.Contains(word) || word.Contains('/');

    // A number, a word, or the name of a zone.
    [GeneratedRegex(@"[0-9]+|\p{L}+(/[a-z_/]+)?", Options, matchTimeoutMilliseconds: -1)]
    private static partial Regex Field();

    // With a sign, it would be an offset.
    [GeneratedRegex("(?<![-+0-9:])[0-9]+:[0-9:.]*", Options, matchTimeoutMilliseconds: -1)]
    private static partial Regex Clock();

    [GeneratedRegex(@"^\s*[0-9]{4}-[0-9]+-[0-9]+[\st][0-9]{0,3}\s*$", Options, matchTimeoutMilliseconds: -1)]
    private static partial Regex LoneHour();

    [GeneratedRegex("^([a-z]+|<[^>]*>)[+-]?[0-9][0-9:]*[a-z<]|^<[^>]*>[+-]?[0-9]", Options, matchTimeoutMilliseconds: -1)]
    private static partial Regex PosixRule();
}
