namespace OrleansGeo.Expressions;

/// <summary>The collations in pg_catalog.</summary>
internal static class PredefinedCollations
{
    private const string IcuSuffix = "-x-icu";
    private const long FirstIcuOid = 12_342;

    /// <summary>Their oids and names. "C.utf8" is not listed: it is another name of the default.</summary>
    public static ImmutableArray<BuiltInObject> All { get; } =
    [
        new(BuiltInObjects.DefaultCollationOid, "default"), new(BuiltInObjects.CCollationOid, "C"), new(951, "POSIX"),
        new(12_340, "ucs_basic"),
        .. IcuLocales.Languages
            .SelectMany(static one => one.Regions.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(region => $"{one.Language}-{region}").Prepend(one.Language))
            .Select(static (locale, i) => new BuiltInObject(FirstIcuOid + i, locale + IcuSuffix)),
    ];

    /// <summary>Finds a collation by its name. The default one is found as null.</summary>
    public static bool TryFind(string name, out Collation? collation)
    {
        collation = name switch
        {
            "C" or "POSIX" or "ucs_basic" => Collation.OfBytes(name),
            _ when name.EndsWith(IcuSuffix, StringComparison.Ordinal) && All.Any(one => one.Name == name) =>
                Collation.OfIcu(BuiltInObjects.CatalogSchema, name, name[..^IcuSuffix.Length], isDeterministic: true),
            _ => null,
        };
        return collation is not null || name is "default" or "C.utf8";
    }

    /// <summary>Returns the error for a name that no collation has.</summary>
    public static SqlException Missing(string name, int offset) =>
        name.EndsWith(IcuSuffix, StringComparison.Ordinal) || name is [>= 'a' and <= 'z', >= 'a' and <= 'z', '_', >= 'A' and <= 'Z', ..]
            ? SqlException.Unsupported($"the collation \"{name}\"", offset)
            : new(SqlStates.UndefinedObject, $"collation \"{name}\" for encoding \"UTF8\" does not exist", offset);
}
