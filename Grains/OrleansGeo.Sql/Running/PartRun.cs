namespace OrleansGeo.Sql;

/// <summary>All that the attempts of this node at one transaction share.</summary>
/// <param name="Core">The services of the gateway.</param>
/// <param name="Rows">Its parts for rows.</param>
/// <param name="Request">The request.</param>
/// <param name="Prepared">Its plans.</param>
/// <param name="Memory">Its share of the node's memory.</param>
internal sealed record PartRun(
    GatewayServices Core, RowServices Rows, PartRequest Request, PreparedPart Prepared, SharedLimit.Share Memory)
{
    /// <summary>Whether an attempt may end with a <see cref="RowsElsewhereException"/>.</summary>
    public bool MayLeave { get; init; }

    /// <summary>
    /// Takes a piece of a large result on the node's thread, and returns the error that ends the query. Null to keep all rows.
    /// </summary>
    public Func<SqlResult, Task<GeoError?>>? Emit { get; init; }

    public TakenValues Taken { get; } = new();

    public RequestState Scope => Request.Scope;
}
