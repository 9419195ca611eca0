namespace OrleansGeo.Protocol;

/// <summary>All engine messages with the bytes that identify them. A new message gets a new byte; a byte is never reused.</summary>
internal static class EnvelopeCodecFormats
{
    /// <summary>The formats.</summary>
    public static ImmutableArray<NodeMessageFormat> All { get; } =
    [
        NodeMessageFormat.Of<RangeRequest>(1, ProtocolCodec.Write, ProtocolCodec.ReadRangeRequest),
        NodeMessageFormat.Of<RangeReply>(2, ProtocolCodec.Write, ProtocolCodec.ReadRangeReply),
        NodeMessageFormat.Of<ClosedUpdate>(3, ProtocolCodec.Write, ProtocolCodec.ReadClosedUpdate),
        NodeMessageFormat.Of<ClosedResync>(4, ProtocolCodec.Write, ProtocolCodec.ReadClosedResync),
        NodeMessageFormat.Of<SnapshotFetch>(5, ProtocolCodec.Write, ProtocolCodec.ReadSnapshotFetch),
        NodeMessageFormat.Of<SnapshotPart>(6, SnapshotPart.Write, SnapshotPart.Read),
        NodeMessageFormat.Of<GlobalReadLeaseRequest>(7, ProtocolCodec.Write, ProtocolCodec.ReadGlobalReadLeaseRequest),
        NodeMessageFormat.Of<GlobalReadLeaseUpdate>(8, ProtocolCodec.Write, ProtocolCodec.ReadGlobalReadLeaseUpdate),
        NodeMessageFormat.Of<VersionReport>(9, ProtocolCodec.Write, ProtocolCodec.ReadVersionReport),
        NodeMessageFormat.Of<ClockReport>(10, ProtocolCodec.Write, ProtocolCodec.ReadClockReport),
        NodeMessageFormat.Of<SeedAdmissionMessage>(11, ProtocolCodec.Write, ProtocolCodec.ReadSeedAdmissionMessage),
        NodeMessageFormat.Of<UnfitReplicas>(12, ProtocolCodec.Write, ProtocolCodec.ReadUnfitReplicas),
        NodeMessageFormat.Of<SnapshotCancel>(13, ProtocolCodec.Write, ProtocolCodec.ReadSnapshotCancel),
    ];
}
