namespace OrleansGeo.Protocol;

/// <summary>The newest cluster version that the sender reads. It travels in an envelope of its own, which older builds ignore.</summary>
internal sealed class VersionReport : NodeMessage
{
    public required ClusterVersion Newest { get; init; }

    /// <summary>True if the receiver must answer with its own report.</summary>
    public required bool IsQuery { get; init; }

    public static void Write(CodecWriter writer, VersionReport report)
    {
        writer.WriteInt32((int)report.Newest);
        writer.WriteBool(report.IsQuery);
    }

    public static VersionReport Read(ref CodecReader reader) =>
        new() { Newest = (ClusterVersion)reader.ReadInt32(), IsQuery = reader.ReadBool() };
}
