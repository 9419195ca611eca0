using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Recognizes statements that can run while their transaction has a <see cref="RowFollower.Followed"/> version. Pure.</summary>
internal static class PipelinedWrites
{
    /// <summary>True if light plans are one UPDATE of a row by its key, which changes no key, index entry or reference.</summary>
    public static bool UpdateOneRow(ImmutableArray<PreparedQuery> queries) => queries is [{ Command: "UPDATE" } query]
        && AccessesOf(query) is [UpdateNode update, ScanNode { IsByKey: true } scan] && !scan.Positions.Contains(scan.Table.RowVersion)
        && ChangesOnlyRow(RowLayout.Of(StoreCatalog.InfoOf(update.Table)), update.Update.Columns);

    /// <summary>True if light plans are one INSERT that searches no rows.</summary>
    public static bool InsertValues(ImmutableArray<PreparedQuery> queries) =>
        queries is [{ Command: "INSERT" } query] && AccessesOf(query) is [InsertNode { Arbiters.IsEmpty: true }];

    /// <summary>Returns the nodes of a query that read or write tables.</summary>
    public static PlanNode[] AccessesOf(PreparedQuery query) =>
        [.. query.Plan.Descendants().Where(static node => node is ScanNode or WriteNode)];

    /// <summary>Returns a write that stands for any change of some columns.</summary>
    public static RowWrite ChangeOf(RowLayout layout, ImmutableArray<int> columns) => new(
        WriteKind.Merge, [], [.. columns.Select(position => KeyValuePair.Create(layout.Column(position).Name, Datum.Null))],
        Precondition.None);

    // The entries of two members of a pipeline would wait for each other.
    private static bool ChangesOnlyRow(RowLayout layout, ImmutableArray<int> columns) =>
        layout is { Expiry: null, Table.Spec.Locality: not TableLocality.Global } && !columns.Any(layout.KeyPositions.Contains)
        && ChangeOf(layout, columns) is var change && !layout.IsIndexTouchedBy(change) && !layout.References.IsTouchedBy(change);
}
