using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Finds the partitions that a part of a plan can use, as far as that does not depend on stored rows. Pure.</summary>
internal static class ScanRegions
{
    /// <summary>Returns the line of EXPLAIN for a table.</summary>
    public static string Describe(ScanNode scan, EvaluationContext context) => StoreCatalog.InfoOf(scan.Table) switch
    {
        { Spec.Locality: TableLocality.Global } => "global: read in every region",
        _ when KeyNamedBy(scan) is { } key =>
            $"regional by row: the region of the parent in {QualifiedNames.LocalOf(scan.Table.PlacingKeys[key].Parent)}"
            + (key == 0 ? "" : ", unless rows of other regions refer to its rows"),
        { Spec.Locality: TableLocality.RegionalByRow } =>
            $"regional by row: {string.Join(", ", Of(scan, context).Select(static one => one.Region).Distinct())}",
        var table => $"region: {table.HomeRegion}",
    };

    /// <summary>Returns the partitions that a scan asks, at most.</summary>
    public static TablePartition[] Of(ScanNode scan, EvaluationContext context) =>
        Matching(StoreCatalog.InfoOf(scan.Table), context, EqualitiesOf(scan));

    /// <summary>Returns the partitions to which an INSERT can write.</summary>
    public static TablePartition[] Of(InsertNode insert, EvaluationContext context) => Matching(
        StoreCatalog.InfoOf(insert.Table), context, insert.Values.Select((value, position) => (position, Inlined(value, insert.Input))));

    private static IEnumerable<(int Position, Expression Value)> EqualitiesOf(ScanNode scan) => scan.Access.Prefix.Concat(scan.Access.Hints)
        .Where(static one => one is { IsSingleValue: true, Form: KeyForm.Values, Column.IsPlain: true })
        .Select(static one => (one.Column.Column, one.Values[0]));

    private static int? KeyNamedBy(ScanNode scan) => scan.Table.PlacingKeys.Index()
        .Where(key => key.Item.Columns.All(column => EqualitiesOf(scan).Any(one => one.Position == column)))
        .Select(static key => (int?)key.Index).FirstOrDefault();

    private static Expression Inlined(Expression value, PlanNode input) => input switch
    {
        ProjectNode project =>
            Inlined(value.ReplaceColumns(column => project.Items.FirstOrDefault(item => item.Column.Id == column.Column)?.Value),
                project.Input),
        ValuesNode { Rows: [var row] } values => value.ReplaceColumns(column =>
            values.Output.Zip(row).FirstOrDefault(item => item.First.Id == column.Column).Second),
        _ => value,
    };

    private static TablePartition[] Matching(
        TableDescriptor table, EvaluationContext context, IEnumerable<(int Position, Expression Value)> equal)
    {
        var (layout, known) = (RowLayout.Of(table), new Dictionary<int, Datum>());
        if (layout.Regions is not { } regions)
        {
            return [new(table.Id, table.HomeRegion)];
        }

        foreach (var (position, value) in equal.Where(one => one.Position == regions.Position || regions.DependsOn(one.Position)))
        {
            if (TryEvaluate(value, layout.Types[position], context) is { IsNull: false } stored)
            {
                known[position] = stored;
            }
        }

        return
        [
            .. table.Partitions.Where(one => one.Region.Length > 0 && regions.MayCompute(one.Region, known)
                && (!known.TryGetValue(regions.Position, out var named) || named.AsString() == one.Region)),
        ];
    }

    private static Datum? TryEvaluate(Expression value, StoredType type, EvaluationContext context)
    {
        try
        {
            return value.Type.SharesBehaviorWith(type.Sql) && !value.IsVolatile
                && !value.Contains(static part => part is ColumnRef or Subquery)
                ? type.TryStore(ExpressionCompiler.Evaluate(value, context))
                : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
