namespace OrleansGeo.Localities;

/// <summary>
/// The rule that computed the regions of a table's rows, shortly after its removal. A node that still has the rule looks for a row only in
/// the computed region. So no write may break the rule until the ranges reject such nodes, which <see cref="EarlierDescriptor.LeftAt"/>
/// then records. These writes wait: placing them by the rule would record their requests in other places than later attempts use. Pure.
/// </summary>
internal static class FormerRegionRule
{
    /// <summary>Test builds only: rows may be placed anywhere as soon as the rule is removed.</summary>
    public const string BugEndsAtOnce = "locality.rule-ends-at-once";

    /// <summary>True while some node may still rely on a rule that the table has lost.</summary>
    public static bool IsInUse(TableDescriptor table) => TableWithRule(table) is not null;

    /// <summary>True if a write could leave a row in another region than such a rule gives.</summary>
    public static bool MayBreak(TableDescriptor table, RowWrite write)
    {
        if (write.Kind == WriteKind.Delete || TableWithRule(table) is not { } then)
        {
            return false;
        }

        var (before, changed) = (RowLayout.Of(then).Regions!, write.Values.Select(value => table.IndexOf(value.Key)));
        return write.Kind is WriteKind.Put or WriteKind.Insert or WriteKind.Upsert || changed.Where(static position => position >= 0)
            .Select(position => then.ColumnIds.IndexOf(table.ColumnIds[position]))
            .Any(position => position == before.Position || before.DependsOn(position));
    }

    private static TableDescriptor? TableWithRule(TableDescriptor table)
    {
        if (table.Spec.Locality is not TableLocality.RegionalByRow { As: null } || PlantedBug.Is(BugEndsAtOnce))
        {
            return null;
        }

        foreach (var (then, leftAt) in table.Earlier)
        {
            if (leftAt == HlcTimestamp.Zero && then.Spec.Locality is TableLocality.RegionalByRow { As: not null })
            {
                return then;
            }
        }

        return null;
    }
}
