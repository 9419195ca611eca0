namespace OrleansGeo;

/// <summary>The definition of a database.</summary>
/// <param name="Name">1 to 63 bytes of UTF-8. A name with one of <c>. / @ "</c> stands in double quotes, as in SQL.</param>
/// <param name="PrimaryRegion">The home region of tables that set no other; one of <paramref name="Regions"/>.</param>
/// <param name="Regions">The regions where its data may be, including the primary region; each only once.</param>
/// <param name="Survive">The survival goal of tables without their own goal.</param>
/// <param name="Placement">Whether regions without a voter keep replicas.</param>
/// <param name="SecondaryRegion">The region that takes over leases first when the primary region fails. Requires the region goal.</param>
/// <param name="WitnessRegion">
/// A third region that only votes and stores no data, for databases with two regions and the region goal.
/// </param>
[Encoded]
public sealed record DatabaseSpec(
    string Name,
    string PrimaryRegion,
    ImmutableArray<string> Regions,
    SurvivalGoal Survive = SurvivalGoal.Zone,
    PlacementPolicy Placement = PlacementPolicy.Default,
    string? SecondaryRegion = null,
    string? WitnessRegion = null)
{
    /// <summary>Groups of regions. Data whose home is in a group never leaves it. A region belongs to at most one group.</summary>
    public ImmutableArray<SuperRegion> SuperRegions { get; init; } = [];

    internal static ImmutableSortedDictionary<string, string> NoTexts { get; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The schemas of a new database.</summary>
    internal static ImmutableArray<string> FirstSchemas { get; } = [QualifiedNames.Public];

    /// <summary>The names of its schemas of SQL, in their ordinal order. Only the catalog has them; no request or response does.</summary>
    [StoredSince(3)]
    internal ImmutableArray<string> Schemas { get; init; } = FirstSchemas;

    /// <summary>The comments of its schemas, by their names.</summary>
    [StoredSince(3)]
    internal ImmutableSortedDictionary<string, string> SchemaComments { get; init; } = NoTexts;

    /// <summary>The values with which connections of SQL begin, by the names of their settings in lower case.</summary>
    [StoredSince(3)]
    internal ImmutableSortedDictionary<string, string> SessionDefaults { get; init; } = NoTexts;

    /// <summary>The collations of CREATE COLLATION.</summary>
    [StoredSince(3)]
    internal ImmutableArray<CollationSpec> Collations { get; init; } = [];

    /// <summary>True for LC_CTYPE "C": in SQL, only the letters of ASCII have a case. It never changes.</summary>
    [StoredSince(3)]
    internal bool HasAsciiCase { get; init; }

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(4)]
    internal string? Comment { get; init; }
}

/// <summary>A collation of ICU that a user has defined.</summary>
[Encoded]
internal sealed record CollationSpec(string Schema, string Name, string Locale, bool IsDeterministic);

/// <summary>A group of regions. Data whose home is in one of them stays within the group, except that of global tables.</summary>
/// <param name="Name">The name, with the rules of database names. It is unique in the database.</param>
/// <param name="Regions">At least one region.</param>
[Encoded]
public sealed record SuperRegion(string Name, ImmutableArray<string> Regions);

/// <summary>A database.</summary>
[Encoded]
public sealed record DatabaseInfo(long Id, DatabaseSpec Spec, ImmutableArray<string> Tables);
