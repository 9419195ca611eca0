namespace OrleansGeo.Schema.Backups;

/// <summary>Replaces regions in the definitions of databases and tables. Several regions may become one. Pure.</summary>
internal sealed class RegionMapping(ImmutableSortedDictionary<string, string> regions)
{
    public static RegionMapping None { get; } = new(ImmutableSortedDictionary<string, string>.Empty);

    public string Map(string region) => regions.GetValueOrDefault(region, region);

    /// <summary>True if the user has said where the rows of a region go, even if that is the same region.</summary>
    public bool Names(string region) => regions.ContainsKey(region);

    /// <summary>True if a database has enough regions to survive the loss of one.</summary>
    public static bool CanSurviveRegion(DatabaseSpec spec) => spec.Regions.Length >= 3 || spec.WitnessRegion is not null;

    /// <summary>Maps a database. If too few regions remain to survive the loss of one, it survives that of a zone.</summary>
    public DatabaseSpec Map(DatabaseSpec spec)
    {
        var (primary, all) = (Map(spec.PrimaryRegion), Map(spec.Regions));
        var mapped = spec with
        {
            PrimaryRegion = primary,
            Regions = all,
            SecondaryRegion = spec.SecondaryRegion is { } secondary && Map(secondary) != primary ? Map(secondary) : null,
            WitnessRegion = spec.WitnessRegion is { } witness && all.Length == 2 && !all.Contains(Map(witness)) ? Map(witness) : null,
            SuperRegions = [.. spec.SuperRegions.Select(group => group with { Regions = Map(group.Regions) })],
        };
        return CanSurviveRegion(mapped) ? mapped : mapped with { Survive = SurvivalGoal.Zone, SecondaryRegion = null };
    }

    public TableSpec Map(TableSpec spec) => spec with
    {
        Failover = Map(spec.Failover),
        Columns =
        [
            .. spec.Columns.Select(column =>
                column.Name == (spec.Locality as TableLocality.RegionalByRow)?.Column && column.Default is { IsNull: false } region
                    ? column with { Default = Datum.FromString(Map(region.AsString())) } : column),
        ],
        Locality = spec.Locality switch
        {
            TableLocality.Regional { Region: { } home } => new TableLocality.Regional(Map(home)),
            TableLocality.Global global => global with { Except = Map(global.Except) },
            TableLocality.RegionalByRow { As: { } rule } byRow =>
                byRow with { As = new([.. rule.Cases.Select(one => one with { Region = Map(one.Region) })]) },
            var other => other,
        },
    };

    private ImmutableArray<string> Map(ImmutableArray<string> names) => [.. names.Select(Map).Distinct()];
}
