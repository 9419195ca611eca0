namespace OrleansGeo.Protocol;

/// <summary>All engine messages with the bytes that identify them. A new message gets a new byte; a byte is never reused.</summary>
public static class EnvelopeCodecFormats
{
    /// <summary>The formats.</summary>
    public static ImmutableArray<NodeMessageFormat> All { get; } =
    [
        NodeMessageFormat.Of<RangeRequest>(1, WriteRequest, ReadRequest),
        NodeMessageFormat.Of<RangeReply>(2, WriteReply, ReadReply),
        NodeMessageFormat.Of<ClosedUpdate>(3, ClosedUpdate.Write, ClosedUpdate.Read),
        NodeMessageFormat.Of<ClosedResync>(4, static (_, _) => { }, static (ref _) => new ClosedResync()),
        NodeMessageFormat.Of<SnapshotFetch>(5, WriteFetch, ReadFetch),
        NodeMessageFormat.Of<SnapshotPart>(6, SnapshotPart.Write, SnapshotPart.Read),
        NodeMessageFormat.Of<GlobalReadLeaseRequest>(7, GlobalReadLeaseRequest.Write, GlobalReadLeaseRequest.Read),
        NodeMessageFormat.Of<GlobalReadLeaseUpdate>(8, GlobalReadLeaseUpdate.Write, GlobalReadLeaseUpdate.Read),
        NodeMessageFormat.Of<VersionReport>(9, VersionReport.Write, VersionReport.Read),
        NodeMessageFormat.Of<ClockReport>(10, ClockReport.Write, ClockReport.Read),
        NodeMessageFormat.Of<SeedAdmissionMessage>(11, SeedAdmissionMessage.Write, SeedAdmissionMessage.Read),
        NodeMessageFormat.Of<UnfitReplicas>(12, UnfitReplicas.Write, UnfitReplicas.Read),
        NodeMessageFormat.Of<SnapshotCancel>(13, SnapshotCancel.Write, SnapshotCancel.Read),
    ];

    private static void WriteFetch(CodecWriter writer, SnapshotFetch fetch)
    {
        writer.WriteInt64(fetch.Range.Value);
        writer.WriteInt64(fetch.Snapshot);
        writer.WriteInt64(fetch.AtLeast.Value);
        writer.WriteBytes(fetch.After);
    }

    private static SnapshotFetch ReadFetch(ref CodecReader reader) => new()
    {
        Range = new(reader.ReadInt64()),
        Snapshot = reader.ReadInt64(),
        AtLeast = new(reader.ReadInt64()),
        After = reader.ReadBytes().ToArray(),
    };

    private static void WriteRequest(CodecWriter writer, RangeRequest request)
    {
        writer.WriteInt64(request.CallId);
        writer.WriteInt64(request.Range.Value);
        writer.WriteInt64(request.TimeoutMicros);
        writer.WriteTimestamp(request.Observed);
        EnvelopeCodecOperations.Write(writer, request.Operation);
    }

    private static RangeRequest ReadRequest(ref CodecReader reader) => new()
    {
        CallId = reader.ReadInt64(),
        Range = new(reader.ReadInt64()),
        TimeoutMicros = reader.ReadInt64(),
        Observed = reader.ReadTimestamp(),
        Operation = EnvelopeCodecOperations.Read(ref reader),
    };

    private static void WriteReply(CodecWriter writer, RangeReply reply)
    {
        writer.WriteInt64(reply.CallId);
        writer.WriteInt32(reply.ServedBy.Value);
        writer.WriteTimestamp(reply.Clock);
        EnvelopeCodecOutcomes.Write(writer, reply.Outcome);
    }

    private static RangeReply ReadReply(ref CodecReader reader) => new()
    {
        CallId = reader.ReadInt64(),
        ServedBy = new(reader.ReadInt32()),
        Clock = reader.ReadTimestamp(),
        Outcome = EnvelopeCodecOutcomes.Read(ref reader),
    };
}
