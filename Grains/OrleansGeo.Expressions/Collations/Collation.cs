using System.Text;
using ICU4N;

namespace OrleansGeo.Expressions;

/// <summary>A collation other than the default one, for which types have null. See docs/adr/0067.</summary>
internal sealed record Collation
{
    private Collation(string schema, string name, string? locale, TextOrder? order) =>
        (Schema, Name, Locale, Order) = (schema, name, locale, order);

    /// <summary>The collation of a value that is made from values with different ones. Such a value cannot be compared.</summary>
    public static Collation Undecided { get; } = new("", "", locale: null, new UndecidedOrder());

    public string Schema { get; }

    public string Name { get; }

    /// <summary>The locale of ICU as it was written; null for "C" and its like.</summary>
    public string? Locale { get; }

    /// <summary>Null for the order of code points.</summary>
    public TextOrder? Order { get; }

    /// <summary>The version of ICU's data from which the indexes of a column have their keys.</summary>
    public string Version { get; private init; } = IcuOrder.Version;

    /// <summary>True if only texts with the same characters are equal.</summary>
    public bool IsDeterministic => Order?.IsDeterministic != false;

    public bool IsPredefined => Schema == BuiltInObjects.CatalogSchema;

    /// <summary>The name as a statement writes it.</summary>
    public string QuotedName => IsPredefined ? Identifiers.Quote(Name) : $"{Identifiers.Quote(Schema)}.{Identifiers.Quote(Name)}";

    /// <summary>The text after COLLATE in the stored type of a column. It is complete, so that a table needs no other record.</summary>
    public string Declaration => IsPredefined ? QuotedName
        : $"{QuotedName} (provider = icu, locale = '{Locale}'{(IsDeterministic ? "" : $", deterministic = false, version = '{Version}'")})";

    /// <summary>Says why this node cannot compute the keys of an index; null if it can.</summary>
    public string? KeyRefusal => IsDeterministic ? null
        : Version == IcuOrder.Version ? IcuOrder.LoadFailure
        : $"its collation {QuotedName} has the version {Version}, but this node has {IcuOrder.Version}; "
            + "drop the indexes of the column, give the column its type and collation again, and create them again";

    /// <summary>Returns a collation that has the order of code points, and changes the case of ASCII letters only.</summary>
    public static Collation OfBytes(string name) => new(BuiltInObjects.CatalogSchema, name, locale: null, order: null);

    /// <summary>Returns a collation of ICU, without loading the library.</summary>
    /// <exception cref="SqlException">The locale is not supported.</exception>
    public static Collation OfIcu(string schema, string name, string locale, bool isDeterministic) =>
        new(schema, name, locale, IcuOrder.Of(IcuLocales.Parse(locale), isDeterministic));

    /// <summary>Returns the collation that values have together if none of them has COLLATE.</summary>
    public static Collation? Merge(Collation? left, Collation? right) => left is null || right is null || left == right
        ? left ?? right : Undecided;

    /// <summary>Returns the order that decides which texts are equal; null if their characters decide it.</summary>
    public static TextOrder? EqualityOf(Collation? collation) => collation is { IsDeterministic: false } ? collation.Order : null;

    /// <summary>True if an index has the same entries for two types that are stored alike.</summary>
    public static bool HaveSameKeys(SqlType left, SqlType right) =>
        left.HasLooseEquality == right.HasLooseEquality && EqualityOf(left.Collation) == EqualityOf(right.Collation)
        && (EqualityOf(left.Collation) is null || left.Collation!.Version == right.Collation!.Version);

    /// <summary>Returns the collation of a column that a build with other data may have declared.</summary>
    /// <exception cref="SqlException">The text is not a version.</exception>
    public Collation WithVersion(string version)
    {
        if (!System.Version.TryParse(version, out _))
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "the version of a collation must be like 153.80");
        }

        return this with { Version = version };
    }

    /// <summary>Returns bytes that are equal for equal texts. Only for a collation that is not deterministic.</summary>
    /// <exception cref="SqlException">There is a <see cref="KeyRefusal"/>.</exception>
    public byte[] KeyOf(string text)
    {
        if (KeyRefusal is { } why)
        {
            throw new SqlException(SqlStates.WrongObjectState, $"an index cannot be used, because {why}");
        }

        return ((IcuOrder)Order!).KeyOf(text);
    }

    public string ToLower(string text) => Locale is null ? MapAscii(text, static (_, _) => false) : UChar.ToLower(IcuOrder.Root, text);

    public string ToUpper(string text) => Locale is null ? MapAscii(text, static (_, _) => true) : UChar.ToUpper(IcuOrder.Root, text);

    /// <summary>The function initcap.</summary>
    public string Capitalize(string text) => Locale is null
        ? MapAscii(text, static (all, i) => i == 0 || !char.IsAsciiLetterOrDigit(all[i - 1]))
        : UChar.ToTitleCase(IcuOrder.Root, text, titleIter: null);

    private static string MapAscii(string text, Func<string, int, bool> becomesUpper)
    {
        var mapped = new StringBuilder(text);
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsAsciiLetter(text[i]))
            {
                mapped[i] = becomesUpper(text, i) ? char.ToUpperInvariant(text[i]) : char.ToLowerInvariant(text[i]);
            }
        }

        return mapped.ToString();
    }
}
