using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Tables;

/// <summary>The result of a read.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <param name="Value">The row; null if it does not exist.</param>
/// <param name="Version">
/// The version of the row, which can be used in conditions of writes; zero if there is no row. Its text is the ETag in REST.
/// </param>
/// <param name="Meta">The cost and the timestamp of the read.</param>
public sealed record RowRead<TRow>(TRow? Value, HlcTimestamp Version, ResponseMeta Meta)
    where TRow : class
{
    /// <summary>True if the row exists.</summary>
    [MemberNotNullWhen(true, nameof(Value))]
    public bool Found => Value is not null;

    /// <summary>The timestamp of the read.</summary>
    public HlcTimestamp? ReadTimestamp => Meta.ReadTimestamp;

    /// <summary>The number of round trips between regions, over all attempts.</summary>
    public int RoundTrips => Meta.RoundTrips;
}

/// <summary>The result of a write.</summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
/// <param name="Value">The row after the write, with default values filled in; null after a delete.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="Created">True if the row did not exist before.</param>
/// <param name="Version">The new version of the row; after a delete, that of the deletion.</param>
/// <param name="Meta">The cost of the write.</param>
public sealed record RowWritten<TRow>(TRow? Value, RowKey Key, bool Created, HlcTimestamp Version, ResponseMeta Meta)
    where TRow : class
{
    /// <summary>The number of round trips between regions, over all attempts.</summary>
    public int RoundTrips => Meta.RoundTrips;
}

/// <summary>The options of a write.</summary>
public sealed record WriteOptions
{
    /// <summary>The precondition of the write.</summary>
    public Precondition Condition { get; init; } = Precondition.None;

    /// <summary>
    /// The id of the write. Of all calls in a database with the same id within 24 hours, only one writes, and all get its response. Null
    /// for a new id. Set one to ensure that a write is executed only once even if the caller restarts. At most 128 characters.
    /// </summary>
    public string? RequestId { get; init; }

    /// <summary>Converts a precondition to options.</summary>
    public static implicit operator WriteOptions(Precondition condition) => new() { Condition = condition };

    /// <summary>Converts a precondition to options, for languages without conversion operators.</summary>
    public static WriteOptions FromPrecondition(Precondition condition) => condition;
}
