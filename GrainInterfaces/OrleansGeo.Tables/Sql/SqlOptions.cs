namespace OrleansGeo.Tables;

/// <summary>The options of a call of SQL.</summary>
public sealed record SqlOptions
{
    /// <summary>The consistency of queries; null for strong. With any other, statements that write are refused.</summary>
    public ReadBound? Bound { get; init; }

    /// <summary>The id with which the statements write only once, as <see cref="WriteOptions.RequestId"/>. Null for a new id.</summary>
    public string? RequestId { get; init; }

    /// <summary>
    /// The timeout of the call. One attempt may use up to 60 s of it. Null for the timeouts of <see cref="GeoClientOptions"/>; but a text
    /// with <c>CREATE</c>, <c>ALTER</c> or <c>DROP</c> then has at least 60 s.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Converts a consistency to options.</summary>
    public static implicit operator SqlOptions(ReadBound? bound) => new() { Bound = bound };

    /// <summary>Converts a consistency to options, for languages without conversion operators.</summary>
    public static SqlOptions FromReadBound(ReadBound? bound) => bound;
}
