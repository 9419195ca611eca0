namespace OrleansGeo.Protocol;

/// <summary>Encodes fields that several messages have, in addition to those of <see cref="CodecFields"/>.</summary>
internal static class EnvelopeCodecFields
{
    /// <summary>Writes both ends of a span.</summary>
    public static void WriteSpan(this CodecWriter writer, KeySpan span)
    {
        writer.WriteKey(span.Start);
        writer.WriteKey(span.End);
    }

    /// <summary>Reads both ends of a span.</summary>
    public static KeySpan ReadSpan(this ref CodecReader reader) => new(reader.ReadKey(), reader.ReadKey());

    /// <summary>Estimates the size of an engine message on the network.</summary>
    public static int EstimateBytes(this NodeMessage message) => message switch
    {
        RangeRequest { Operation.Unwrapped: RangeOperation.Write write } => EstimateBytes(write),
        RangeReply { Outcome: RangeOutcome.Found found } => EstimateBytes(found.Values),
        RangeReply { Outcome: RangeOutcome.Scanned scanned } => EstimateBytes(scanned.Rows),
        RangeReply { Outcome: RangeOutcome.TransactionalRows read } => EstimateBytes(read.Rows),
        RangeReply { Outcome: RangeOutcome.Frozen frozen } => 64 + frozen.Bytes,
        _ => 64,
    };

    private static int EstimateBytes(RangeOperation.Write write)
    {
        var bytes = 96;
        foreach (var one in write.Writes)
        {
            bytes += 8 + one.Key.Length + one.Value.Length;
        }

        return bytes;
    }

    private static int EstimateBytes(ImmutableArray<FoundValue> values)
    {
        var bytes = 64;
        foreach (var value in values)
        {
            bytes += 16 + value.Key.Length + (value.Value?.Length ?? 0);
        }

        return bytes;
    }
}
