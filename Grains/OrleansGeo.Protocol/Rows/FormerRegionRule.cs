namespace OrleansGeo.Protocol;

/// <summary>
/// The rule that computed the regions of a table's rows, shortly after its removal. A node that still has the rule looks for a row only in
/// the computed region. So the rule ends in two steps: first no node relies on it, but all still place rows by it. It ends when the ranges
/// reject the older record (see <see cref="EarlierTable.LeftAt"/>). Pure.
/// </summary>
internal static class FormerRegionRule
{
    /// <summary>Test builds only: rows may be placed anywhere as soon as the rule is removed.</summary>
    public const string BugEndsAtOnce = "locality.rule-ends-at-once";

    /// <summary>Returns the removed rule that still places rows, with today's names of its columns; null if there is none.</summary>
    public static RegionRule? Of(TableInfo table)
    {
        if (table.Spec.Locality is not TableLocality.RegionalByRow { As: null } || PlantedBug.Is(BugEndsAtOnce))
        {
            return null;
        }

        foreach (var (then, leftAt) in table.Earlier)
        {
            if (leftAt == HlcTimestamp.Zero && then.Spec.Locality is TableLocality.RegionalByRow { As: { } rule })
            {
                return Renamed(rule, then, table);
            }
        }

        return null;
    }

    // Null if a column is gone: an older build lets it be dropped during the first step.
    private static RegionRule? Renamed(RegionRule rule, TableInfo then, TableInfo now)
    {
        return rule.Cases.All(one => one.When.All(test => PositionOf(test) >= 0))
            ? new([.. rule.Cases.Select(one => one with { When = [.. one.When.Select(Rename)] })])
            : null;

        int PositionOf(RegionTest test) => now.ColumnIds.IndexOf(then.ColumnIds[then.IndexOf(test.Column)]);

        RegionTest Rename(RegionTest test) => test with { Column = now.Spec.Columns[PositionOf(test)].Name };
    }
}
