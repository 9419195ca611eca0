using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// An UPDATE of one row by its key that needs none of the stored values. Its first attempt takes the row as present, and commits a patch
/// that requires this. So it is one call to a range, like a patch of REST. Pure.
/// </summary>
internal static class BlindUpdate
{
    /// <summary>Test builds only: a column is patched although an index or a check needs the stored row.</summary>
    public const string BugPatchesAnyColumn = "sql.patches-any-column";

    private static readonly byte[] s_emptyRow = RowCodec.Encode([]);

    /// <summary>True if light plans, whose scans read one row each, are such an UPDATE and nothing else.</summary>
    public static bool Fits(ImmutableArray<PreparedQuery> queries) => queries is [{ Command: "UPDATE", UsesSequences: false } query]
        && PipelinedWrites.AccessesOf(query) is [UpdateNode update, ScanNode scan]
        && scan.IsByKey && scan.Positions.All(position => position == scan.Table.RowHandle || scan.Table.PrimaryKey.Contains(position))
        && CanPatch(RowLayout.Of(StoreCatalog.InfoOf(update.Table)), update.Update.Columns) && !ShowsRowVersion(query.Plan);

    /// <summary>Returns a row that has only its key.</summary>
    public static FoundValue Assume(RowLocations row) => new(row.Name, HlcTimestamp.Zero, s_emptyRow);

    // A patch stores no stamp.
    private static bool ShowsRowVersion(PlanNode plan) =>
        plan.Descendants().SelectMany(static node => node.Expressions()).Any(static value => value.Contains(RowVersion.IsOfWrittenRow));

    // Equal keys of other types can differ, as 1.0 and 1.00 do. A patch would merge JSON instead of replacing it.
    private static bool CanPatch(RowLayout layout, ImmutableArray<int> columns) =>
        layout is { Regions: null, Expiry: null }
        && layout.KeyPositions.All(position => layout.Column(position).Type is DatumType.Int64 or DatumType.String or DatumType.Uuid)
        && !columns.Any(position => layout.KeyPositions.Contains(position) || layout.Column(position).Type == DatumType.Json)
        && (PlantedBug.Is(BugPatchesAnyColumn) || !layout.DependsOnStoredRow(PipelinedWrites.ChangeOf(layout, columns)));
}
