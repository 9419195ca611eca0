using System.Security.Cryptography;
using OrleansGeo.Consensus;

namespace OrleansGeo.Hosting;

/// <summary>The state of the system range on a stopped node, as of the end of its log. Operators copy it as one line of text.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Node">The node.</param>
/// <param name="Name">Its name.</param>
/// <param name="LogEnd">The last entry of its log.</param>
/// <param name="Configuration">The replicas of the system range.</param>
/// <param name="Nodes">The nodes of the cluster.</param>
/// <param name="HighestNode">The highest node id that was assigned.</param>
/// <param name="Clock">The highest timestamp that the node has stored or promised.</param>
/// <param name="Fences">Partitions whose ranges on this node need a schema version that its system data does not have.</param>
/// <param name="Recovery">The last recovery, or null.</param>
internal sealed record SurvivorReport(
    string ClusterId, NodeId Node, string Name, (Term Term, LogIndex Index) LogEnd, Configuration Configuration,
    ImmutableArray<NodeRecord> Nodes, NodeId HighestNode, HlcTimestamp Clock, ImmutableArray<(long Partition, int SchemaVersion)> Fences,
    SystemRecoveryRecord? Recovery)
{
    private const int ChecksumBytes = 8;

    /// <summary>Returns the name of the node, a space, and the encoded report with a checksum.</summary>
    public string ToLine()
    {
        var writer = new CodecWriter();
        writer.WriteByte(1);
        writer.WriteString(ClusterId);
        writer.WriteInt32(Node.Value);
        writer.WriteString(Name);
        writer.WriteInt64(LogEnd.Term.Value);
        writer.WriteInt64(LogEnd.Index.Value);
        Configuration.Write(writer);
        writer.WriteList(Nodes, static (w, node) => w.WriteBytes(SystemRecords.Encode(node)));
        writer.WriteInt32(HighestNode.Value);
        writer.WriteTimestamp(Clock);
        writer.WriteList(Fences, static (w, fence) =>
        {
            w.WriteInt64(fence.Partition);
            w.WriteInt32(fence.SchemaVersion);
        });
        writer.WriteOptional(Recovery?.Encode());
        return $"{Name} {Convert.ToBase64String([.. ChecksumOf(writer.Written), .. writer.Written])}";
    }

    /// <summary>Reads what <see cref="ToLine"/> returned.</summary>
    /// <exception cref="CodecException">The line is not a complete report.</exception>
    public static SurvivorReport Parse(string line)
    {
        var bytes = new byte[line.Length];
        if (line.Split(' ') is not [_, var text] || !Convert.TryFromBase64String(text, bytes, out var length) || length <= ChecksumBytes
            || !bytes.AsSpan().StartsWith(ChecksumOf(bytes.AsSpan(ChecksumBytes..length))))
        {
            throw new CodecException("it is not a complete line of 'geo-silo report'");
        }

        var reader = new CodecReader(bytes.AsSpan(ChecksumBytes..length));
        reader.ReadVersion("a report", 1);
        var report = new SurvivorReport(
            reader.ReadString(), new(reader.ReadInt32()), reader.ReadString(), (new(reader.ReadInt64()), new(reader.ReadInt64())),
            Configuration.Read(ref reader), reader.ReadList(static (ref r) => SystemRecords.DecodeNode(r.ReadBytes())),
            new(reader.ReadInt32()), reader.ReadTimestamp(), reader.ReadList(static (ref r) => (r.ReadInt64(), r.ReadInt32())),
            reader.ReadOptionalBytes() is { } recovery ? SystemRecoveryRecord.Decode(recovery) : null);
        reader.ExpectEnd("a report");
        return report;
    }

    private static byte[] ChecksumOf(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes)[..ChecksumBytes];
}
