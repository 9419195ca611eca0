namespace OrleansGeo.Protocol;

internal closed partial record RangeOperation
{
    /// <summary>
    /// Asks the gateway of a connection's node to execute an operation on a temporary table. A transaction that runs on another node sends
    /// it for the tables that it has created. It needs <see cref="ClusterVersion.Fourth"/>.
    /// </summary>
    /// <param name="Schema">A temporary schema of the connection.</param>
    /// <param name="Table">The id of the table.</param>
    /// <param name="Operation">The operation.</param>
    [Encoded(230)]
    public sealed record UseTemporaryTable(string Schema, long Table, RangeOperation Operation) : RangeOperation;
}
