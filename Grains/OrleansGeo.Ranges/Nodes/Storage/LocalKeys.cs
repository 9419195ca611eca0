using System.Buffers.Binary;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Storage keys of the records that belong to this node alone. 0x01: the node. 0x02, range id (8 bytes), kind: the consensus state of one
/// replica. The request records and versions of the replicated keyspace follow at 0x03 and 0x04 (see <c>OrleansGeo.Transactions</c>).
/// </summary>
internal static class LocalKeys
{
    public const int LogKeyLength = 18;

    private const int ReplicaKeyLength = 10;
    public const byte HardStateKind = 1;
    public const byte StateKind = 2;
    public const byte AppliedKind = 3;
    public const byte LogKind = 4;
    public const byte RemovedKind = 5;
    public const byte SweptKind = 6;

    /// <summary>Keys of log entries. They differ from the other records of a replica by their length.</summary>
    public static LogKeySpace LogEntries { get; } = new(ReplicasStart, ReplicasEnd, LogKeyLength);

    /// <summary>
    /// Keys of short-lived values: the other records of a replica, above all its applied index, which changes with every batch; and intents
    /// and transaction records, most of which are removed some milliseconds after they were written.
    /// </summary>
    public static IReadOnlyList<ShortLivedKeySpace> ShortLived { get; } =
        [new(ReplicasStart, ReplicasEnd, ReplicaKeyLength), new([IntentKey.Prefix], [TransactionRecordKey.Prefix + 1])];

    public static ReadOnlySpan<byte> Identity => [0x01, (byte)'i'];

    public static ReadOnlySpan<byte> JoinToken => [0x01, (byte)'j'];

    /// <summary>The id of the disk of a seed node that is not admitted yet; see <see cref="SeedAdmission"/>.</summary>
    public static ReadOnlySpan<byte> PendingDisk => [0x01, (byte)'a'];

    /// <summary>Exists if this disk must join as a new node, although its silo has the name of a seed.</summary>
    public static ReadOnlySpan<byte> NoSeed => [0x01, (byte)'r'];

    public static ReadOnlySpan<byte> Incarnation => [0x01, (byte)'n'];

    public static ReadOnlySpan<byte> ClockLimit => [0x01, (byte)'h'];

    public static ReadOnlySpan<byte> SystemRecovery => [0x01, (byte)'v'];

    public static ReadOnlySpan<byte> SupportStart => [0x01, (byte)'s'];

    public static ReadOnlySpan<byte> SupportEnd => [0x01, (byte)'s' + 1];

    public static ReadOnlySpan<byte> ReplicasStart => [0x02];

    public static ReadOnlySpan<byte> ReplicasEnd => [0x03];

    public static byte[] Support(NodeId node) => OfNode('s', node);

    /// <summary>Key of the id of the disk with which this node has admitted a seed node.</summary>
    public static byte[] DiskOf(NodeId seed) => OfNode('d', seed);

    /// <summary>Prefix of the keys of writes that a lost range had and that quorum recovery did not take over.</summary>
    public static byte[] LeftBehind(RangeId lost) => OfRange('q', lost);

    /// <summary>
    /// Key of the newest timestamp that a replica can serve without contacting another node. It is not among the replica's other records
    /// because earlier versions do not expect it there.
    /// </summary>
    public static byte[] Resolved(RangeId range) => OfRange('r', range);

    public static byte[] Replica(RangeId range, byte kind)
    {
        var key = new byte[ReplicaKeyLength];
        key[0] = 0x02;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), range.Value);
        key[9] = kind;
        return key;
    }

    /// <summary>Fills a buffer of <see cref="LogKeyLength"/> with the key of a log entry.</summary>
    public static void Log(Span<byte> key, RangeId range, LogIndex index)
    {
        key[0] = 0x02;
        BinaryPrimitives.WriteInt64BigEndian(key[1..], range.Value);
        key[9] = LogKind;
        BinaryPrimitives.WriteInt64BigEndian(key[10..], index.Value);
    }

    public static RangeId RangeOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadInt64BigEndian(key[1..]));

    public static byte KindOf(ReadOnlySpan<byte> key) => key[9];

    public static LogIndex IndexOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadInt64BigEndian(key[10..]));

    private static byte[] OfRange(char kind, RangeId range)
    {
        var key = new byte[10];
        key[0] = 0x01;
        key[1] = (byte)kind;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), range.Value);
        return key;
    }

    private static byte[] OfNode(char kind, NodeId node)
    {
        var key = new byte[6];
        key[0] = 0x01;
        key[1] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(2), node.Value);
        return key;
    }
}
