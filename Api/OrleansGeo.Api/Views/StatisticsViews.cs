using System.Globalization;
using OrleansGeo.Reports;

namespace OrleansGeo.Api.Views;

/// <summary>
/// The executions of all statements with one text without literals. <c>id</c> is the <c>queryid</c> of pg_stat_statements. <c>calls</c>
/// counts those that succeeded, and the times, rows and round trips are about them. <c>errors</c> counts the others, and <c>errorMs</c> is
/// their time. <c>rows</c> were returned or changed; <c>rowsRead</c> also has the rows and index entries that replicas left out.
/// </summary>
internal sealed record StatementView(
    string Id, string Text, long Calls, long Errors, double TotalMs, double MeanMs, double MinMs, double MaxMs, double ErrorMs, long Rows,
    long RowsRead, long Retries, double RoundTrips, ImmutableArray<RegionCallsView> Regions)
{
    /// <summary>Creates the view.</summary>
    public static StatementView Of(StatementFigures one) => new(
        one.Id.ToString(CultureInfo.InvariantCulture), one.Text, one.Calls, one.Errors, Round(one.TotalMs), Round(one.MeanMs()),
        Round(one.MinMs), Round(one.MaxMs), Round(one.ErrorMs), one.Rows, one.RowsRead, one.Retries, Round(one.RoundTrips()),
        [.. one.Regions.Select(ViewOf)]);

    private static RegionCallsView ViewOf(RegionCalls one) => new(one.Region, one.Calls, Round(one.RoundTrips), Round(one.TotalMs));

    private static double Round(double value) => Math.Round(value, 3);
}

/// <summary>The calls of a statement to the nodes of one region. Statements that were sent together share their round trips.</summary>
internal sealed record RegionCallsView(string Region, long Calls, double RoundTrips, double TotalMs);

/// <summary>The statements of a database on all nodes that have answered, the most time first.</summary>
internal sealed record StatementsView(ImmutableArray<StatementView> Statements, ImmutableArray<MissingNodeView> Missing)
{
    /// <summary>Creates the view.</summary>
    public static StatementsView Of(StatementList list) =>
        new([.. list.Statements.Select(StatementView.Of)], [.. list.Missing.Select(MissingNodeView.Of)]);
}

/// <summary>The nodes that may have kept their figures.</summary>
internal sealed record StatementResetView(ImmutableArray<MissingNodeView> Missing)
{
    /// <summary>Creates the view.</summary>
    public static StatementResetView Of(Listing<MissingNode> missing) => new([.. missing.Items.Select(MissingNodeView.Of)]);
}

/// <summary>
/// A change that would have made the recent work cheaper, and the statement of SQL that makes it. <c>kind</c> is <c>global-table</c>,
/// <c>home-region</c>, <c>follows</c>, <c>tenant-region</c> or <c>foreign-key-index</c>. <c>savedRoundTrips</c> is what remains after those
/// that the change would have added. For <c>follows</c>, it is an upper bound.
/// </summary>
internal sealed record AdviceItemView(
    string Kind, ImmutableArray<string> Tables, string Reason, string Statement, long SavedRoundTrips, long SavedRowsRead)
{
    /// <summary>Creates the view.</summary>
    public static AdviceItemView Of(TableAdvice advice) =>
        new(WordOf(advice.Kind), advice.Tables, advice.Reason, advice.Statement, advice.SavedRoundTrips, advice.SavedRowsRead);

    private static string WordOf(AdviceKind kind) => kind switch
    {
        AdviceKind.GlobalTable => "global-table",
        AdviceKind.HomeRegion => "home-region",
        AdviceKind.Follows => "follows",
        AdviceKind.TenantRegion => "tenant-region",
        _ => "foreign-key-index",
    };
}

/// <summary>
/// The advice for a database. The savings are those of the last <c>periodSeconds</c>. While a node is <c>missing</c>, there is no advice
/// about regions.
/// </summary>
internal sealed record AdviceView(ImmutableArray<AdviceItemView> Advice, long PeriodSeconds, ImmutableArray<MissingNodeView> Missing)
{
    /// <summary>Creates the view.</summary>
    public static AdviceView Of(AdviceList list) =>
        new([.. list.Advice.Select(AdviceItemView.Of)], (long)list.Period.TotalSeconds, [.. list.Missing.Select(MissingNodeView.Of)]);
}

/// <summary>
/// The approximate bytes of one copy of a table, with its old versions. <c>rowBytes</c> includes the primary key. A size is null if no node
/// with a replica of some range has answered.
/// </summary>
internal sealed record TableSizeView(string Name, long? TotalBytes, long? RowBytes, ImmutableArray<IndexSizeView> Indexes)
{
    /// <summary>Creates the view.</summary>
    public static TableSizeView Of(TableBytes table) => new(
        table.Table, table.Total(), table.RowBytes, [.. table.Indexes.Select(static index => new IndexSizeView(index.Index, index.Bytes))]);
}

/// <summary>The same for an index.</summary>
internal sealed record IndexSizeView(string Name, long? Bytes);

/// <summary>The sizes of the tables of a database, and their sum.</summary>
internal sealed record SizesView(long? TotalBytes, ImmutableArray<TableSizeView> Tables, ImmutableArray<MissingNodeView> Missing)
{
    /// <summary>Creates the view.</summary>
    public static SizesView Of(SizeList list) => new(
        list.Tables.Aggregate((long?)0, static (sum, table) => sum + table.Total()), [.. list.Tables.Select(TableSizeView.Of)],
        [.. list.Missing.Select(MissingNodeView.Of)]);
}
