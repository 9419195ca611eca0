namespace OrleansGeo.Sql.Reading;

/// <summary>Charges the rows that a query reads to its share of the node's memory. Used on the gateway's thread.</summary>
internal interface IReadMeter
{
    void BeginRead();

    /// <summary>Charges the rows that have arrived since <see cref="BeginRead"/>.</summary>
    /// <exception cref="StoreFailedException">The node has no memory for the rows.</exception>
    void EndRead();
}
