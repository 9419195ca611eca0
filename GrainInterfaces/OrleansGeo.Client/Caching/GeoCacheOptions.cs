namespace OrleansGeo.Client;

/// <summary>The table of the distributed cache. It is created at its first use.</summary>
public sealed class GeoCacheOptions
{
    /// <summary>The database, which must exist; null for that of the connection string.</summary>
    public string? Database { get; set; }

    /// <summary>The name of the table.</summary>
    public string Table { get; set; } = "cache";

    /// <summary>The locality of a new table; null for the primary region. With a global table, every region reads by itself.</summary>
    public TableLocality? Locality { get; set; }
}
