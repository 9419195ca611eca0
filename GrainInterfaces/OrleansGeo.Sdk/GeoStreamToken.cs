using System.Globalization;
using Orleans.Streams;

namespace OrleansGeo.Sdk;

/// <summary>
/// The position of an event in its stream. An event that is delivered again has the same token. So a consumer can store the last token
/// with its state, and ignore events whose token is not newer.
/// </summary>
/// <param name="sequenceNumber">The version of the row of the event.</param>
/// <param name="batch">The id of that row, because several rows can have one version.</param>
/// <param name="eventIndex">The position among the events that were published together.</param>
[GenerateSerializer]
[Immutable]
[Alias("geo.StreamToken")]
#pragma warning disable CA1036, MA0097 // Orleans compares tokens with Newer and Older, not with operators.
public sealed class GeoStreamToken(long sequenceNumber, Guid batch, int eventIndex) : StreamSequenceToken
#pragma warning restore CA1036, MA0097
{
    /// <inheritdoc />
    [Id(0)]
    public override long SequenceNumber { get; protected set; } = sequenceNumber;

    /// <summary>The id of the events that were published together.</summary>
    [Id(1)]
    public Guid Batch { get; } = batch;

    /// <inheritdoc />
    [Id(2)]
    public override int EventIndex { get; protected set; } = eventIndex;

    /// <inheritdoc />
    public override int CompareTo(StreamSequenceToken? other) => other switch
    {
        null => 1,
        GeoStreamToken token => (SequenceNumber, Batch, EventIndex).CompareTo((token.SequenceNumber, token.Batch, token.EventIndex)),
        _ => throw new ArgumentOutOfRangeException(nameof(other), "The token belongs to another stream provider."),
    };

    /// <inheritdoc />
    public override bool Equals(StreamSequenceToken? other) => other is GeoStreamToken && CompareTo(other) == 0;

    /// <inheritdoc />
    public override bool Equals(object? obj) => Equals(obj as StreamSequenceToken);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(SequenceNumber, Batch, EventIndex);

    /// <inheritdoc />
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{SequenceNumber}/{Batch:N}/{EventIndex}");
}
