using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>All that the attempts of this node at one transaction share.</summary>
/// <param name="Sql">The parts of SQL.</param>
/// <param name="Request">The request.</param>
/// <param name="Prepared">Its plans.</param>
/// <param name="Memory">Its share of the node's memory.</param>
internal sealed record PartRun(SqlServices Sql, PartRequest Request, PreparedPart Prepared, MemoryShare Memory)
{
    /// <summary>Whether an attempt may end with a <see cref="RowsElsewhereException"/>.</summary>
    public bool MayLeave { get; init; }

    /// <summary>
    /// Takes a piece of a large result on the gateway's thread, and returns the error that ends the query. Null to keep all rows.
    /// </summary>
    public Func<SqlResult, Task<GeoError?>>? Emit { get; init; }

    /// <summary>Null unless it is a statement of a block.</summary>
    public BlockRunner? Statement { get; init; }

    /// <summary>True if the code of an earlier attempt has used tables or written, which the plan did not predict.</summary>
    public bool NeedsTransaction { get; init; }

    /// <summary>The table beside which a named request records its outcome; null if it writes nothing.</summary>
    public TableDescriptor? Anchor =>
        Prepared.Plan.FirstWritten ?? (NeedsTransaction && Request.MayWrite ? Prepared.Plan.Routines?.Records[0] : null);

    public GatewayServices Core => Sql.Core;

    public RowServices Rows => Sql.Rows;

    public TakenValues Taken { get; } = new();

    public RequestState Scope => Request.Scope;
}
