namespace OrleansGeo.Schema;

/// <summary>The regions of the cluster.</summary>
/// <param name="Known">The regions that have nodes.</param>
/// <param name="Live">The regions that have nodes that answer.</param>
internal sealed record ClusterRegions(ImmutableSortedSet<string> Known, ImmutableSortedSet<string> Live);

/// <summary>
/// Checks changes of databases. Each error has a code of its own and says what to do instead. Pure: the check is repeated on newer records
/// if another change was made in the meantime.
/// </summary>
internal static class DatabaseChangeRules
{
    /// <summary>Returns null when the change is possible.</summary>
    /// <param name="before">The database before the change.</param>
    /// <param name="tables">Its tables before the change.</param>
    /// <param name="change">The change.</param>
    /// <param name="regions">The regions of the cluster.</param>
    public static GeoError? Check(
        DatabaseSpec before, IReadOnlyCollection<TableDescriptor> tables, DatabaseChange change, ClusterRegions regions)
    {
        var refused = change switch
        {
            DatabaseChange.Set set => CheckSet(before, set),
            DatabaseChange.AddRegion add => tables.Select(table => RegionTypes.CheckLabels(table.Spec, table.Spec.Locality, [add.Region]))
                .FirstOrDefault(static error => error is not null),
            DatabaseChange.DropRegion drop => CheckDrop(before, tables, drop, regions),
            DatabaseChange.DropSuperRegion { Name: var name } when before.SuperRegions.All(group => group.Name != name) =>
                new(GeoErrorKind.NotFound, "super-region-not-found", $"{before.Name} has no super region {name}", "superRegion"),
            _ => null,
        };
        if (refused is not null)
        {
            return refused;
        }

        // The database may keep a region that has no nodes any more.
        var after = DatabaseChanges.Apply(before, change);
        return CatalogRules.Check(after, regions.Known.Union(before.Regions).Union(before.WitnessRegion is { } witness ? [witness] : []))
            ?? PlacementRules.CheckWitness(before, after)
            ?? PlacementRules.CheckGoals(after, TableLocalityChanges.Follow(tables, after, change));
    }

    private static GeoError? CheckSet(DatabaseSpec before, DatabaseChange.Set set)
    {
        if (set == new DatabaseChange.Set())
        {
            return PlacementRules.Refusal("nothing-to-change", "the change contains nothing to change", "body");
        }

        if (set.PrimaryRegion is { } primary && primary != before.PrimaryRegion)
        {
            if (!before.Regions.Contains(primary))
            {
                return PlacementRules.NotInDatabase(before, primary, "primaryRegion");
            }

            if (before.SecondaryRegion == primary && set.SecondaryRegion is null)
            {
                return PlacementRules.Refusal("region-is-secondary",
                    $"{primary} is the secondary region: set another secondary region in the same change, or null for none",
                    "primaryRegion");
            }

            if (Domicile.GroupOf(before, before.PrimaryRegion) is { } group && !group.Regions.Contains(primary))
            {
                return PlacementRules.Refusal("primary-leaves-super-region",
                    $"data of {before.PrimaryRegion} must not leave the super region {group.Name}, and {primary} is outside: "
                    + "drop the super region first, or add the region to it", "primaryRegion");
            }
        }

        var after = DatabaseChanges.Apply(before, set);
        return after is { Survive: SurvivalGoal.Zone, SecondaryRegion: { } secondary } && set.Survive is not null
            ? PlacementRules.Refusal("secondary-needs-region-goal",
                $"the secondary region {secondary} needs the goal to survive a region: set it to null in the same change", "survive")
            : after is { Survive: SurvivalGoal.Zone, WitnessRegion: { } witness } && set.Survive is not null
                ? PlacementRules.Refusal("witness-needs-region-goal",
                    $"the witness region {witness} needs the goal to survive a region: set it to null in the same change", "survive")
            : null;
    }

    private static GeoError? CheckDrop(
        DatabaseSpec before, IReadOnlyCollection<TableDescriptor> tables, DatabaseChange.DropRegion drop, ClusterRegions regions)
    {
        var region = drop.Region;
        if (!before.Regions.Contains(region))
        {
            return before.WitnessRegion == region
                ? PlacementRules.Refusal("region-is-witness", $"{region} is the witness region: set the witness region to null", "region")
                : new(GeoErrorKind.NotFound, "region-not-in-database",
                    $"{DatumText.Quote(region)} is not a region of {before.Name}: {string.Join(", ", before.Regions)}", "region");
        }

        if (drop.Force && regions.Live.Contains(region))
        {
            return PlacementRules.Refusal("region-is-alive",
                $"nodes in {region} answer, so force is not needed: drop the region without force, which moves its data first",
                "force");
        }

        return region == before.PrimaryRegion
                ? before.Regions.Length == 1
                    ? PlacementRules.Refusal("last-region", $"{region} is the only region: drop the database instead", "region")
                    : PlacementRules.Refusal("region-is-primary",
                        $"{region} is the primary region: make another region the primary first", "region")
            : region == before.SecondaryRegion
                ? PlacementRules.Refusal("region-is-secondary",
                    $"{region} is the secondary region: make another region the secondary first, or set it to null", "region")
            : Domicile.GroupOf(before, region) is { } group
                ? PlacementRules.Refusal("region-in-super-region",
                    $"{region} is part of the super region {group.Name}: remove it from the super region first, or drop that", "region")
            : CheckTables(tables, drop);
    }

    // A forced drop also moves the home of tables to the primary region, and removes the region from failover orders. It never changes a
    // rule that computes the region of rows.
    private static GeoError? CheckTables(IReadOnlyCollection<TableDescriptor> tables, DatabaseChange.DropRegion drop)
    {
        var region = drop.Region;
        return ErrorIfAny("region-in-rule", "the rule that computes the region of their rows uses it", "change the rule first",
                table => table.Spec.Locality is TableLocality.RegionalByRow { As: { } rule } && rule.Cases.Any(one => one.Region == region))
            ?? (drop.Force ? null
                : ErrorIfAny("region-is-home", "it is their home region", "change their locality first",
                    table => (table.Becomes ?? table.Spec.Locality) is TableLocality.Regional { Region: { } home } && home == region)
                ?? ErrorIfAny("region-in-failover", "it is in their failover order", "change the order first",
                    table => table.Spec.Failover.Contains(region)));

        GeoError? ErrorIfAny(string code, string why, string instead, Func<TableDescriptor, bool> isAffected)
        {
            var names = tables.Where(isAffected).Select(table => table.Spec.Name).Order(StringComparer.Ordinal).ToArray();
            var some = string.Join(", ", names.Take(10)) + (names.Length > 10 ? ", …" : string.Empty);
            return names.Length == 0 ? null : PlacementRules.Refusal(
                code,
                $"{region} cannot be dropped because of the tables {some}: {why}; {instead}",
                "region") with
            {
                Facts = ImmutableSortedDictionary<string, string>.Empty.Add("tables", QuotedNames.WriteList(names)),
            };
        }
    }
}
