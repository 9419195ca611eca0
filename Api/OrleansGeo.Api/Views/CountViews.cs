namespace OrleansGeo.Api.Views;

/// <summary>
/// The exact number of rows. If the count needs another request, <c>count</c> is null, <c>counted</c> is the number so far, and
/// <c>next</c> is the value of the parameter page for that request.
/// </summary>
internal sealed record CountView(long? Count, long Counted, string? Next)
{
    internal static CountView Of(RowCount count) => new(count.Next is null ? count.Rows : null, count.Rows, count.Next);
}

/// <summary>The approximate number of rows.</summary>
internal sealed record EstimateView(long Estimate);
