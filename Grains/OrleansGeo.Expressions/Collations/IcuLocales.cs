using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>The ways in which a locale changes the root order.</summary>
/// <param name="Levels">The strength: 1 compares letters, 2 also accents, 3 also case, 4 also punctuation, 5 all code points.</param>
/// <param name="HasUpperFirst">Null for the order of the root, in which case is not the only difference of level 3.</param>
internal readonly record struct IcuSettings(
    int Levels, bool? HasUpperFirst = null, bool ReadsNumbers = false, bool HasCaseLevel = false, bool ReversesAccents = false,
    bool ShiftsPunctuation = false, bool Normalizes = false)
{
    /// <summary>The levels that have weights.</summary>
    public const int LevelsMax = 4;
}

/// <summary>Reads locales. Only languages that have the root order are supported, because the data of no other is shipped.</summary>
internal static partial class IcuLocales
{
    private const int LengthMax = 200;

    /// <summary>The languages, each with the regions for which PostgreSQL predefines a collation.</summary>
    public static ImmutableArray<(string Language, string Regions)> Languages { get; } =
    [
        ("und", ""), ("ca", "AD ES FR IT"), ("de", "AT BE CH DE IT LI LU"),
        ("en", "001 150 AE AG AI AS AT AU BB BE BI BM BS BW BZ CA CC CH CK CM CX CY DE DG DK DM ER FI FJ FK FM GB GD GG GH GI GM GU GY HK "
            + "IE IL IM IN IO JE JM KE KI KN KY LC LR LS MG MH MO MP MS MT MU MV MW MY NA NF NG NL NR NU NZ PG PH PK PN PR PW RW SB SC SD "
            + "SE SG SH SI SL SS SX SZ TC TK TO TT TV TZ UG UM US VC VG VI VU WS ZA ZM ZW"),
        ("eu", "ES"),
        ("fr", "BE BF BI BJ BL CA CD CF CG CH CI CM DJ DZ FR GA GF GN GP GQ HT KM LU MA MC MF MG ML MQ MR MU NC NE PF PM RE RW SC SN SY "
            + "TD TG TN VU WF YT"),
        ("ga", "GB IE"), ("id", "ID"), ("it", "CH IT SM VA"), ("lb", "LU"), ("ms", "BN ID MY SG"), ("nl", "AW BE BQ CW NL SR SX"),
        ("pt", "AO BR CH CV GQ GW LU MO MZ PT ST TL"), ("sw", "CD KE TZ UG"), ("zu", "ZA"),
    ];

    /// <summary>Reads a tag such as <c>de-AT-u-ks-level2</c>, or the older form <c>de_AT@colStrength=secondary</c>.</summary>
    /// <exception cref="SqlException">0A000 for all that is not understood.</exception>
    public static IcuSettings Parse(string locale)
    {
        var match = locale.Length <= LengthMax ? Form().Match(locale) : Match.Empty;
        var language = match.Groups["language"].Value.ToLowerInvariant();
        if (!match.Success)
        {
            throw SqlException.Unsupported($"the locale \"{ValueLimits.Excerpt(locale)}\"");
        }

        if (language is not ("" or "root") && !Languages.Any(one => one.Language == language))
        {
            throw SqlException.Unsupported($"a collation for the language \"{language}\"");
        }

        var isCanadian = language == "fr" && match.Groups["region"].Value.Equals("CA", StringComparison.OrdinalIgnoreCase);
        var settings = new IcuSettings(Levels: 3, ReversesAccents: isCanadian);
        var given = match.Groups["key"].Captures.Zip(match.Groups["value"].Captures, static (key, value) =>
            (Key: key.Value.ToLowerInvariant(), Value: value.Value.TrimStart('-').ToLowerInvariant()));
        foreach (var (key, value) in given.DistinctBy(static one => one.Key))
        {
            settings = With(settings, key, value) ?? throw SqlException.Unsupported($"the setting {key} = \"{value}\" of a locale");
        }

        return settings;
    }

    private static IcuSettings? With(IcuSettings settings, string key, string value) => (key, value, FlagOf(value)) switch
    {
        ("ks" or "colstrength", _, _) => LevelsOf(value) is { } levels ? settings with { Levels = levels } : null,
        ("kf" or "colcasefirst", "upper" or "lower", _) => settings with { HasUpperFirst = value == "upper" },
        ("kf" or "colcasefirst", _, false) or ("co" or "collation", "standard", _) => settings,
        ("ka" or "colalternate", "shifted" or "noignore" or "non-ignorable", _) => settings with { ShiftsPunctuation = value == "shifted" },
        ("kn" or "colnumeric", _, { } flag) => settings with { ReadsNumbers = flag },
        ("kc" or "colcaselevel", _, { } flag) => settings with { HasCaseLevel = flag },
        ("kb" or "colbackwards", _, { } flag) => settings with { ReversesAccents = flag },
        ("kk" or "colnormalization", _, { } flag) => settings with { Normalizes = flag },
        _ => null,
    };

    private static bool? FlagOf(string value) => value switch { "" or "true" or "yes" => true, "false" or "no" => false, _ => null };

    private static int? LevelsOf(string value) => value switch
    {
        "level1" or "primary" => 1,
        "level2" or "secondary" => 2,
        "level3" or "tertiary" => 3,
        "level4" or "quaternary" => 4,
        "identic" or "identical" => 5,
        _ => null,
    };

    [GeneratedRegex(
        """
        \A(?<language>[a-zA-Z]{2,3}|root)?(?:[-_]Latn)?(?:[-_](?<region>[a-zA-Z]{2}|[0-9]{3}))?
        (?:-x-icu
          |-u(?:-(?<key>[a-zA-Z]{2})(?<value>(?:-[a-zA-Z0-9]{3,8})?))+
          |@(?:(?<key>[a-zA-Z]+)=(?<value>[a-zA-Z0-9][a-zA-Z0-9-]*)(?:;|\z))+
        )?\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex Form();
}
