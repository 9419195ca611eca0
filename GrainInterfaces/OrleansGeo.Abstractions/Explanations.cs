namespace OrleansGeo;

/// <summary>A request whose cost is to be predicted. It is not executed. Closed.</summary>
[Encoded]
public abstract record ExplainRequest
{
    private ExplainRequest()
    {
    }

    /// <summary>See <see cref="IGeoStore.ReadRowAsync"/>; with several keys <see cref="IGeoStore.ReadRowsAsync"/>.</summary>
    [Encoded(1)]
    public sealed record Read(TableRef Table, ImmutableArray<ImmutableArray<Datum>> Keys, ReadBound Bound) : ExplainRequest;

    /// <summary>See <see cref="IGeoStore.ScanAsync"/>. The explanation is for the first page.</summary>
    [Encoded(2)]
    public sealed record Scan(TableRef Table, ScanRequest Query, ReadBound Bound) : ExplainRequest;

    /// <summary>See <see cref="IGeoStore.WriteRowAsync"/>; with several writes <see cref="IGeoStore.WriteRowsAsync"/>.</summary>
    [Encoded(3)]
    public sealed record Write(TableRef Table, ImmutableArray<RowWrite> Writes) : ExplainRequest;

    /// <summary>See <see cref="IGeoStore.TransactAsync"/>.</summary>
    [Encoded(4)]
    public sealed record Transact(string Database, TransactionRequest Transaction) : ExplainRequest;

    /// <summary>A write that is planned as if no row had its key. So the insert of a stored row shows what a new one costs.</summary>
    [Encoded(5)]
    internal sealed record NewRow(TableRef Table, RowWrite Row) : ExplainRequest;
}

/// <summary>
/// The predicted steps and cost of a request, based on the state that the called node knows. The actual cost is in the response to the
/// request itself. It is higher if the request conflicts with others, or if rows have moved.
/// </summary>
/// <param name="What">A description of what the request would do.</param>
/// <param name="Why">One sentence that explains the cost.</param>
/// <param name="Node">The node that made the prediction.</param>
/// <param name="Region">The region of that node, from which the request would be sent.</param>
/// <param name="RoundTrips">The number of consecutive round trips between regions that the request would wait for.</param>
/// <param name="Ms">The total time of these round trips in milliseconds, as measured; null if one was never measured.</param>
/// <param name="Steps">The steps that the request would wait for, in order. Of concurrent steps, only the slowest one is listed.</param>
/// <param name="Ranges">All ranges that the request would use, by id.</param>
/// <param name="Obstacle">Why the request would be rejected now; null if no reason is known.</param>
[Encoded]
public sealed record Explanation(
    string What, string Why, string Node, string Region, int RoundTrips, double? Ms, ImmutableArray<ExplainedStep> Steps,
    ImmutableArray<ExplainedRange> Ranges, string? Obstacle);

/// <summary>A step that a request would wait for: a round trip between two regions or within one.</summary>
/// <param name="What">A description of the step.</param>
/// <param name="Range">The range that is called.</param>
/// <param name="From">The region of the caller.</param>
/// <param name="To">The region that responds.</param>
/// <param name="RoundTrips">1 between regions, 0 within one.</param>
/// <param name="Ms">The measured round-trip time in milliseconds; null if it was never measured, 0 within a region.</param>
[Encoded]
public sealed record ExplainedStep(string What, long Range, string From, string To, int RoundTrips, double? Ms);

/// <summary>A range that a request would use.</summary>
/// <param name="Id">The id of the range.</param>
/// <param name="Table">The table as <c>db.table</c>.</param>
/// <param name="Leaseholder">The node that handles writes and strong reads; null if it is not known.</param>
/// <param name="LeaseholderRegion">The region of the leaseholder.</param>
/// <param name="Nearest">The nearest node that can serve stale reads of the range; null if there is none.</param>
/// <param name="NearestRegion">The region of the nearest node.</param>
[Encoded]
public sealed record ExplainedRange(
    long Id, string Table, string? Leaseholder, string? LeaseholderRegion, string? Nearest, string? NearestRegion);
