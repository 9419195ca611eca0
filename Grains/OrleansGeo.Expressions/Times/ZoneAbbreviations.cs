using System.Collections.Frozen;
using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>The abbreviations of time zones that PostgreSQL reads by default.</summary>
internal static class ZoneAbbreviations
{
    private const char SummerMark = '*';

    // Each group begins with its minutes east of Greenwich. A star marks a summer time.
    private const string Fixed = """
        -600 HST TAHT; -570 MART; -540 AKST GAMT; -480 AKDT* PST; -420 MST PDT*; -360 CST GALT MDT*; -300 ACT CDT* COT EST PET
        -240 AMT AST BOT EDT*; -210 NFT NST; -180 ADT* BRA BRT CLST* GFT PMST PYST* UYT WGT; -150 NDT*; -120 BRST* FNT PMDT* UYST* WGST*
        -60 AZOT EGT FNST*; 0 AZOST* EGST* GMT UCT UT UTC WET Z ZULU; 60 BST* CET MET MEZ WAT WETDST*
        120 BDST* CEST* CETDST* EET IST MEST* MESZ* METDST* SAST; 180 EAT EEST* EETDST* FET IDT*; 210 IRT; 240 MSD* MUT RET SCT; 270 AFT
        300 MUST* MVT PKT TFT TJT UZT; 345 NPT; 360 ALMT BDT BTT KGST* PKST* UZST* XJT YEKST*; 390 MMT; 420 ALMST* CXT ICT WAST
        480 AWST BNT BORT CCT HKT MYT PHT WADT*; 525 ACWST; 540 AWSST* JAYT JST KST PWT ULAST* WDT*; 570 ACST CAST
        600 AEST CHUT DDUT KDT* LIGT MPT PGT TRUT YAPT; 630 ACDT* ACSST* CADT* LHST SADT*; 660 AEDT* AESST* PONT VUT
        720 FJT GILT MHT NZST NZT TVT WAKT WFT; 765 CHAST; 780 FJST* NZDT* TOT; 825 CHADT*
        """;

    // These have changed their offsets, so each group begins with the zone that has their history.
    private const string Changing = """
        America/Argentina/Buenos_Aires ARST ART; America/Asuncion PYT; America/Caracas VET; America/Guyana GYT; America/Santiago CLT
        Antarctica/Davis DAVT; Antarctica/Mawson MAWT; Asia/Anadyr ANAST ANAT; Asia/Ashgabat TMT; Asia/Baku AZST AZT; Asia/Bishkek KGT
        Asia/Colombo LKT; Asia/Irkutsk IRKST IRKT; Asia/Kamchatka PETST PETT; Asia/Krasnoyarsk KRAST KRAT; Asia/Magadan MAGST MAGT
        Asia/Novosibirsk NOVST NOVT; Asia/Omsk OMSST OMST; Asia/Singapore SGT; Asia/Tbilisi GEST GET; Asia/Ulaanbaatar ULAT
        Asia/Vladivostok VLAST VLAT; Asia/Yakutsk YAKST YAKT; Asia/Yekaterinburg YEKT; Asia/Yerevan AMST; Atlantic/Stanley FKST FKT
        Australia/Lord_Howe LHDT; Europe/Moscow MSK; Europe/Volgograd VOLT; Indian/Chagos IOT; Pacific/Easter EASST EAST
        Pacific/Fakaofo TKT; Pacific/Kiritimati LINT; Pacific/Kosrae KOST; Pacific/Niue NUT; Pacific/Rarotonga CKT
        """;

    private static readonly FrozenDictionary<string, (string Meaning, bool IsSummer)> s_all = $"{Fixed};{Changing}"
        .Split([';', '\n'], StringSplitOptions.TrimEntries).Select(static group => group.Split(' '))
        .SelectMany(static group => group.Skip(1).Select(name => (Name: name, Meaning: group[0])))
        .ToFrozenDictionary(
            static one => one.Name.TrimEnd(SummerMark), static one => (one.Meaning, one.Name.EndsWith(SummerMark)),
            StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns null if the name is not an abbreviation.</summary>
    public static Zone? Find(string name, ITimeZones? zones)
    {
        if (!s_all.TryGetValue(name, out var found))
        {
            return null;
        }

        if (int.TryParse(found.Meaning, CultureInfo.InvariantCulture, out var minutes))
        {
            return Zone.Fixed(minutes * Calendar.Minute);
        }

        var rules = zones?.Find(found.Meaning) ?? throw SqlException.Unsupported($"the time zone {name} in this place");
        return Zone.Of(rules, name.ToUpperInvariant());
    }

    /// <summary>Tells if the name is an abbreviation with one offset, which is not that of a summer time.</summary>
    public static bool IsStandardTime(string name) =>
        s_all.TryGetValue(name, out var found) && !found.IsSummer && !char.IsAsciiLetter(found.Meaning[0]);
}
