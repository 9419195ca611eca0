using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The names of the transition tables of a trigger, and the table whose columns they have. Plans depend on it. Pure.</summary>
internal sealed record TransitionNames(TableDescriptor Table, string? Old, string? New)
{
    /// <summary>Returns null for another name. A plan has no rows, so each run takes them from its statement.</summary>
    public SystemTable? Find(string name)
    {
        if (name != Old && name != New)
        {
            return null;
        }

        var (shown, isNew) = (StoredTriggers.Describe(Table).Columns.Index().Where(static one => !one.Item.IsHidden).ToList(), name == New);
        var columns = shown.Select(static one => new SystemColumn(one.Item.Name, one.Item.Type, SystemColumnRole.Plain, IsKey: false));
        return new(Oid: 0, Schema: "", name, [.. columns], ShowsDefinitions: false, Read) { HasFewRows = true };

        IEnumerable<SqlValue[]> Read(EvaluationContext context, ImmutableArray<int> positions, SystemKeyValue? _) =>
            ((ITransitionSource)context.Session!).Transitions!.Rows.Select(change => isNew ? change.Next! : change.Old!)
                .Select(row => positions.Select(position => row[shown[position].Index]).ToArray());
    }
}

/// <summary>The transition tables of one call of a trigger. Their rows have all columns.</summary>
internal sealed record TransitionTables(TransitionNames Names, IReadOnlyList<(SqlValue[]? Old, SqlValue[]? Next)> Rows) : ITransitionTables;

/// <summary>The session of a statement, as far as it has the transition tables of the running trigger.</summary>
internal interface ITransitionSource
{
    TransitionTables? Transitions { get; }
}
