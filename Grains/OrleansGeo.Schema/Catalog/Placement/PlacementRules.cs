namespace OrleansGeo.Schema;

/// <summary>
/// Checks whether regions, super regions and goals fit together, whatever nodes are up. Every error says what to do instead. Pure.
/// </summary>
internal static class PlacementRules
{
    /// <summary>Returns null when the super regions of a database are valid.</summary>
    public static GeoError? CheckSuperRegions(DatabaseSpec spec)
    {
        const string Field = "superRegions";
        for (var i = 0; i < spec.SuperRegions.Length; i++)
        {
            var group = spec.SuperRegions[i];
            if (CatalogRules.CheckName(group.Name, Field, NameKind.Label) is { } badName)
            {
                return badName;
            }

            if (group.Regions.IsDefaultOrEmpty || group.Regions.Distinct(StringComparer.Ordinal).Count() != group.Regions.Length)
            {
                return Refusal("invalid", $"the super region {group.Name} must have at least one region, and none twice", Field);
            }

            foreach (var region in group.Regions)
            {
                if (!spec.Regions.Contains(region))
                {
                    return NotInDatabase(spec, region, Field);
                }

                if (spec.SuperRegions.Take(i).FirstOrDefault(other => other.Regions.Contains(region)) is { } other)
                {
                    return Refusal("region-in-super-region",
                        $"the region {region} is in the super region {other.Name} already; remove it there first", Field);
                }
            }
        }

        return spec.SecondaryRegion is { } secondary
            && Domicile.GroupOf(spec, secondary)?.Name != Domicile.GroupOf(spec, spec.PrimaryRegion)?.Name
            ? Refusal("secondary-in-other-super-region",
                $"the primary region {spec.PrimaryRegion} and the secondary region {secondary} must be in the same super region, or both "
                + "in none: choose another secondary region, or put both in one super region", "secondaryRegion")
            : null;
    }

    /// <summary>Returns null unless a database gets both a witness region and a super region. One that has both may keep them.</summary>
    /// <param name="before">The database before a change; null for a new one.</param>
    /// <param name="after">The database afterwards.</param>
    public static GeoError? CheckWitness(DatabaseSpec? before, DatabaseSpec after) =>
        after is { WitnessRegion: { } witness, SuperRegions: [var first, ..] }
        && before is not { WitnessRegion: not null, SuperRegions: [_, ..] }
            ? Refusal("super-region-has-witness",
                $"the witness region {witness} stores the log of every range, so data would leave the super region {first.Name}: "
                + $"do without the super region, or first add {witness} as a region instead of a witness, and then put all three "
                + "regions in the super region", "superRegions")
            : null;

    /// <summary>Returns null when a database has enough regions for its survival goal and those of its tables.</summary>
    public static GeoError? CheckGoals(DatabaseSpec spec, IEnumerable<TableDescriptor> tables)
    {
        var homes = spec.SuperRegions.Select(static group => group.Regions[0]).Prepend(spec.PrimaryRegion);
        var ofDatabase = homes.Select(home => CheckGoal(spec, home, spec.Survive, null));
        var ofTables = tables.SelectMany(table => table.Partitions.Select(one => CheckGoal(spec, one.Region, table.EffectiveGoal, table)));
        return ofDatabase.Concat(ofTables).FirstOrDefault(static error => error is not null);
    }

    /// <summary>
    /// Returns null when the failover regions of a table, and the excepted regions of a global table, are regions of its database.
    /// </summary>
    public static GeoError? CheckRegions(TableSpec table, DatabaseSpec database) =>
        CheckRegions(table.Failover, database, "failover")
        ?? CheckRegions(table.Locality is TableLocality.Global global ? global.Except : [], database, "locality.except");

    private static GeoError? CheckRegions(ImmutableArray<string> regions, DatabaseSpec database, string field)
    {
        for (var i = 0; i < regions.Length; i++)
        {
            if (!database.Regions.Contains(regions[i]))
            {
                return NotInDatabase(database, regions[i], field);
            }

            if (regions.IndexOf(regions[i]) != i)
            {
                return Refusal("duplicate-region", $"the region {regions[i]} is listed twice", field);
            }
        }

        return null;
    }

    /// <summary>The error for a region that a database does not have.</summary>
    public static GeoError NotInDatabase(DatabaseSpec spec, string region, string field) => Refusal(
        "region-not-in-database",
        $"the region {DatumText.Quote(region)} is not a region of {spec.Name}: {string.Join(", ", spec.Regions)}; add it first", field);

    /// <summary>The error for a request that is well-formed but cannot be executed.</summary>
    public static GeoError Refusal(string code, string detail, string field) =>
        new(GeoErrorKind.Unprocessable, code, detail, field);

    private static GeoError? CheckGoal(DatabaseSpec spec, string home, SurvivalGoal goal, TableDescriptor? table)
    {
        if (goal != SurvivalGoal.Region)
        {
            return null;
        }

        // A global table has a replica in every region, even if the replicas of other tables are restricted to fewer regions.
        var isGlobal = table?.Spec.Locality is TableLocality.Global;
        var whose = table is null ? $"the database {spec.Name}" : $"the table {table.Spec.Name}";
        if (spec.Placement == PlacementPolicy.Restricted && !isGlobal)
        {
            return Refusal("region-goal-restricted",
                $"{whose} must survive a region, which needs replicas outside its home region, but restricted placement forbids them: "
                + "set the goal to zone, or the placement to default", "placement");
        }

        var group = isGlobal ? null : Domicile.GroupOf(spec, home);
        var regions = group?.Regions.Length ?? spec.Regions.Length;
        if (regions >= TableGoals.RegionsForRegionGoal || (regions == 2 && spec.Regions.Length == 2 && spec.WitnessRegion is not null))
        {
            return null;
        }

        return group is null
            ? Refusal("too-few-regions",
                $"{whose} must survive a region, which needs 3 regions, or 2 and a witness region, but {spec.Name} would have {regions}: "
                + "add a region first, or set the goal to zone", "survive")
            : Refusal("super-region-too-small",
                $"{whose} must survive a region, which needs 3 regions, but the super region {group.Name}, which data of {home} "
                + $"must not leave, would have {regions}: add regions to it, or set the goal to zone", "survive");
    }
}
