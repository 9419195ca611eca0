using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Protocol;

/// <summary>A node, as the system range describes it.</summary>
[Encoded]
public sealed record NodeRecord(NodeId Id, string Name, string Region, string Zone, string? HttpAddress)
{
    /// <summary>The format of names and labels, for messages.</summary>
    public const string LabelRule = "1 to 63 letters, digits, '-', '_' and '.'";

    private const int LabelCharsMax = 63;

    /// <summary>True for a text that can be a node's name, region or zone.</summary>
    public static bool IsLabel([NotNullWhen(true)] string? text) =>
        text is { Length: > 0 and <= LabelCharsMax } && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
}

/// <summary>The lifecycle change that an operator requested for a node.</summary>
/// <param name="Action">The change.</param>
/// <param name="For">The incarnation of the node to which it applies. A request to drain ends with that incarnation.</param>
[Encoded]
internal sealed record NodeLifecycleRecord(NodeLifecycleAction Action, Incarnation For);

/// <summary>A database with the version of its record, for conditional changes.</summary>
internal sealed record DatabaseRecord(long Id, DatabaseSpec Spec, HlcTimestamp Version);

/// <summary>A table with the version of its record, for conditional changes.</summary>
internal sealed record TableRecord(TableDescriptor Info, HlcTimestamp Version)
{
    /// <summary>From this timestamp on, the table and its columns are known to have their present names. It is not stored.</summary>
    public HlcTimestamp NamedSince { get; init; } = Version;

    /// <summary>From this timestamp on, the table is known to have its rows in its present partitions. It is not stored.</summary>
    public HlcTimestamp PlacedSince { get; init; } = Version;

    /// <summary>Returns this record as the successor of the one that had its key.</summary>
    public TableRecord After(TableRecord? before) => before is null || before.Info.Id != Info.Id ? this : this with
    {
        NamedSince = HasNamesOf(before.Info) ? before.NamedSince : NamedSince,
        PlacedSince = HasPlacesOf(before.Info) ? before.PlacedSince : PlacedSince,
    };

    private bool HasNamesOf(TableDescriptor other) => other.ColumnIds.SequenceEqual(Info.ColumnIds)
        && (Info.Spec.View is null || other.SchemaVersion == Info.SchemaVersion)
        && other.Spec.Columns.Zip(Info.Spec.Columns).All(static pair => pair.First.Name == pair.Second.Name);

    private bool HasPlacesOf(TableDescriptor other) => other.Partitions.SequenceEqual(Info.Partitions)
        && other.Spec.Locality == Info.Spec.Locality && other.Becomes == Info.Becomes;
}

/// <summary>
/// The decoded system range, as this node's own replica has applied it: the nodes, databases, tables and ranges. Immutable: every applied
/// change publishes a new view. Reading it needs no network, so it works in a region that is cut off. Outdated entries are corrected by
/// <see cref="RangeOutcome.Moved"/> and by strong reads of the system range.
/// </summary>
internal sealed record SystemView(
    LogIndex Applied,
    string ClusterId,
    ImmutableSortedDictionary<NodeId, NodeRecord> Nodes,
    ImmutableSortedDictionary<string, DatabaseRecord> Databases,
    ImmutableSortedDictionary<(string Database, string Table), TableRecord> Tables,
    ImmutableSortedDictionary<Key, RangeDescriptor> RangesByStart)
{
    /// <summary>The requested lifecycle changes of nodes that are not simply to serve.</summary>
    public ImmutableSortedDictionary<NodeId, NodeLifecycleRecord> NodeLifecycles { get; init; } =
        ImmutableSortedDictionary<NodeId, NodeLifecycleRecord>.Empty;

    /// <summary>The formats that every node reads.</summary>
    public ClusterVersion Version { get; init; } = ClusterVersions.Minimum;

    /// <summary>
    /// A random id that the running cluster draws once; null until then. A cluster that is installed again from the same cluster file has
    /// the same <see cref="ClusterId"/>, and assigns the same ids to other tables, but has another instance id.
    /// </summary>
    public string? InstanceId { get; init; }

    /// <summary>True on a node that has just joined, and has no system data yet.</summary>
    public bool IsEmpty => Applied == Empty.Applied;

    /// <summary>True while a node is being decommissioned.</summary>
    public bool IsLeaving(NodeId node) => NodeLifecycles.GetValueOrDefault(node)?.Action == NodeLifecycleAction.Leave;

    /// <summary>True if a range still needs a node. Every node follows the system range, so there it counts only as a voter.</summary>
    public bool HoldsReplicas(NodeId node) => RangesByStart.Values.Any(range => Needs(range, node));

    /// <summary>Returns the members of a range, without decommissioned nodes that follow it only until their records are removed.</summary>
    public IEnumerable<NodeId> StayingMembers(RangeDescriptor range) =>
        range.Configuration.Members().Where(node => Needs(range, node) || !IsLeaving(node));

    /// <summary>Every table, under each of its partitions.</summary>
    public ImmutableSortedDictionary<long, TableRecord> TablesByPartition { get; init; } =
        ImmutableSortedDictionary<long, TableRecord>.Empty;

    /// <summary>The index of <see cref="Tables"/> that an <see cref="ObjectGraph"/> needs.</summary>
    public DependencyIndex Dependencies { get; init; } = DependencyIndex.Empty;

    /// <summary>Operations that are running, and those that ended recently, by id.</summary>
    public ImmutableSortedDictionary<string, OperationRecord> Operations { get; init; } =
        ImmutableSortedDictionary<string, OperationRecord>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>The encoded schedules of backups, by name.</summary>
    public ImmutableSortedDictionary<string, FoundValue> BackupSchedules { get; init; } =
        ImmutableSortedDictionary<string, FoundValue>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>Ranges that lost their quorum permanently and were recovered, by the id of the lost range.</summary>
    public ImmutableSortedDictionary<RangeId, QuorumRecoveryRecord> QuorumRecoveries { get; init; } =
        ImmutableSortedDictionary<RangeId, QuorumRecoveryRecord>.Empty;

    /// <summary>The writes that returning nodes have of such ranges, and that the new ranges lack.</summary>
    public ImmutableSortedDictionary<(RangeId Range, NodeId Node), UnrecoveredWrites> LeftBehind { get; init; } =
        ImmutableSortedDictionary<(RangeId, NodeId), UnrecoveredWrites>.Empty;

    /// <summary>Ranges that were merged into their left neighbours.</summary>
    public ImmutableHashSet<RangeId> MergedRanges { get; init; } = [];

    /// <summary>Dropped tables that still have ranges, by id. See <see cref="DroppedTables"/>.</summary>
    public ImmutableSortedDictionary<long, TableRecord> Dropped { get; init; } = ImmutableSortedDictionary<long, TableRecord>.Empty;

    /// <summary>Dropped databases that can be brought back, by id. See <see cref="Protocol.DroppedDatabases"/>.</summary>
    public ImmutableSortedDictionary<long, DatabaseRecord> DroppedDatabases { get; init; } =
        ImmutableSortedDictionary<long, DatabaseRecord>.Empty;

    /// <summary>Returns the database that the record of a table names, also if it is dropped; null if it was removed.</summary>
    public DatabaseRecord? DatabaseOrDropped(string name) =>
        Databases.GetValueOrDefault(name) ?? Protocol.DroppedDatabases.Find(this, name);

    /// <summary>The traces of tables that are being removed or are gone, by id.</summary>
    public ImmutableSortedDictionary<long, RemovedTable> Removed { get; init; } = ImmutableSortedDictionary<long, RemovedTable>.Empty;

    /// <summary>The ids of renamed tables, by their former names.</summary>
    public ImmutableSortedDictionary<(string Database, string Table), long> FormerTableNames { get; init; } =
        ImmutableSortedDictionary<(string, string), long>.Empty.WithComparers(TableNameComparer.Instance);

    /// <summary>Returns a table by its name or a former name; null if it is not known here.</summary>
    public TableRecord? FindTable(TableRef name) =>
        Tables.TryGetValue((name.Database, name.Table), out var table) ? table
        : FormerTableNames.TryGetValue((name.Database, name.Table), out var id) && !Dropped.ContainsKey(id) ? TableOf(id)
        : null;

    /// <summary>Returns the tables of a database that users see in its list.</summary>
    public IEnumerable<TableRecord> ListedTablesOf(string database) =>
        Tables.Values.Where(table => table.Info.Database == database && !AdvisoryTable.IsName(table.Info.Spec.Name)
            && !TemporaryNames.IsTable(table.Info.Spec.Name) && table.Info.Spec.Kind == RecordKind.Table);

    /// <summary>The open transactions that hold tables, by the ids of their drafts.</summary>
    public ImmutableSortedDictionary<string, DraftRecord> Drafts { get; init; } =
        ImmutableSortedDictionary<string, DraftRecord>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>The recent drafts that have committed rows, by their ids.</summary>
    public ImmutableSortedDictionary<string, DraftCommit> DraftCommits { get; init; } =
        ImmutableSortedDictionary<string, DraftCommit>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>Returns a draft of a database whose rows may have committed without its definitions; null if there is none.</summary>
    public DraftRecord? AnnouncedDraftIn(string database) =>
        Drafts.IsEmpty ? null : Drafts.Values.FirstOrDefault(draft => draft.IsAnnounced && draft.Database == database);

    /// <summary>The last recovery of the system range; null if it never lost its majority.</summary>
    internal SystemRecoveryRecord? Recovery { get; init; }

    /// <summary>Returns the table of a partition; null for system data, and for a table that is not known here or is gone.</summary>
    public TableRecord? TableOf(long partition) => TablesByPartition.GetValueOrDefault(partition);

    /// <summary>The name of a node; its id if this view does not have the node.</summary>
    public string NameOf(NodeId node) => Nodes.TryGetValue(node, out var record) ? record.Name : node.ToString();

    /// <summary>Returns the node with the latest disk on the silo that has this name, or that runs this node; null if none.</summary>
    public NodeRecord? NewestNodeOf(string name) => Nodes.Values.LastOrDefault(node => NodeNames.HaveSameSilo(node.Name, name));

    /// <summary>The view before anything was applied.</summary>
    public static SystemView Empty { get; } = new(
        default,
        string.Empty,
        ImmutableSortedDictionary<NodeId, NodeRecord>.Empty,
        ImmutableSortedDictionary<string, DatabaseRecord>.Empty.WithComparers(StringComparer.Ordinal),
        ImmutableSortedDictionary<(string, string), TableRecord>.Empty.WithComparers(TableNameComparer.Instance),
        ImmutableSortedDictionary<Key, RangeDescriptor>.Empty);

    private static bool Needs(RangeDescriptor range, NodeId node) =>
        range.Id == SystemKeys.RangeId ? range.Configuration.IsVoter(node) : range.Configuration.IsMember(node);

    private sealed class TableNameComparer : IComparer<(string Database, string Table)>
    {
        public static TableNameComparer Instance { get; } = new();

        public int Compare((string Database, string Table) x, (string Database, string Table) y)
        {
            var order = string.CompareOrdinal(x.Database, y.Database);
            return order != 0 ? order : string.CompareOrdinal(x.Table, y.Table);
        }
    }
}

/// <summary>
/// Keys of the system range, which is range 1 and spans [0x10, 0x11). Values are written by <c>SystemRecords</c>. Layout, all after 0x10:
/// 'c' cluster id · 'n' node id (8 bytes big endian) · 'd' database name · 't' database name 0x00 table name · 'r' range id (8 bytes) · 'i'
/// the next id to assign · 'o' operation id · 'w' node id: its requested lifecycle change · 'm' node name: the node that joined under it ·
/// 'l' the highest node id assigned by a join · 'x' id of a lost range: its recovery · 'y' id of a lost range, node id: the writes that the
/// node still has of it · 'z' table id: a dropped table · 'v' the last recovery of the system range.
/// 'a' database name 0x00 former name of a table: the id of the table · 'b' name: a schedule of backups · 'e' the cluster version ·
/// 'u' the instance id · 'g' table id: the trace of a removed table · 'p' the restart permit · 's' the latest DDL of SQL ·
/// 'k' table id: the holder of LOCK TABLE · 'q' database id: a dropped database · 'h' id: a draft · 'j' id: its commit.
/// </summary>
internal static class SystemKeys
{
    /// <summary>The range that holds all system data.</summary>
    public static RangeId RangeId { get; } = new(1);

    /// <summary>Its span.</summary>
    public static KeySpan Span { get; } = new(new([0x10]), new([0x11]));

    /// <summary>The cluster's id.</summary>
    public static Key Cluster { get; } = new([0x10, (byte)'c']);

    /// <summary>The version of the cluster; a missing record stands for <see cref="ClusterVersions.Minimum"/>.</summary>
    public static Key Version { get; } = new([0x10, (byte)'e']);

    /// <summary>The id of this installation of the cluster.</summary>
    public static Key InstanceId { get; } = new([0x10, (byte)'u']);

    /// <summary>The counter for ids of databases, tables and ranges.</summary>
    public static Key NextId { get; } = new([0x10, (byte)'i']);

    /// <summary>A node's record.</summary>
    public static Key Node(NodeId node) => WithNumber('n', node.Value);

    /// <summary>Every node's record.</summary>
    public static KeySpan Nodes { get; } = new(new([0x10, (byte)'n']), new([0x10, (byte)'n' + 1]));

    /// <summary>The requested lifecycle change of a node.</summary>
    public static Key NodeLifecycle(NodeId node) => WithNumber('w', node.Value);

    /// <summary>The node that joined under a name: its id, and the token that proves that it is the same node.</summary>
    public static Key NodeName(string name) => WithText('m', name);

    /// <summary>The records of <see cref="NodeName"/> for all names that begin with a text.</summary>
    public static KeySpan NodeNamesFrom(string prefix) => new(NodeName(prefix), NodeName(prefix).PrefixEnd);

    /// <summary>The name in a key of <see cref="NodeName"/>.</summary>
    public static string NameOf(Key key) => global::System.Text.Encoding.UTF8.GetString(key.Span[2..]);

    /// <summary>The permit of the one node that may restart now.</summary>
    public static Key RestartPermit { get; } = new([0x10, (byte)'p']);

    /// <summary>The region in which DDL with an idempotency key last began. Only the request records of its writes are read.</summary>
    public static Key Definition { get; } = new([0x10, (byte)'s']);

    /// <summary>The lock of a table.</summary>
    public static Key TableLock(long table) => WithNumber('k', table);

    /// <summary>The record of a draft.</summary>
    public static Key Draft(string id) => WithText('h', id);

    /// <summary>The trace of a draft whose rows have committed.</summary>
    public static Key DraftCommit(string id) => WithText('j', id);

    /// <summary>The highest node id ever assigned by a join. Ids are never reused.</summary>
    public static Key LastNode { get; } = new([0x10, (byte)'l']);

    /// <summary>The last recovery of the system range.</summary>
    public static Key Recovery { get; } = new([0x10, (byte)'v']);

    /// <summary>A range's directory entry.</summary>
    public static Key Range(RangeId range) => WithNumber('r', range.Value);

    /// <summary>A database's record.</summary>
    public static Key Database(string name) => WithText('d', name);

    /// <summary>A table's record.</summary>
    public static Key Table(string database, string table) => WithText('t', database + "\0" + table);

    /// <summary>True for a key of <see cref="Table"/>.</summary>
    public static bool IsOfTable(Key key) => key.Span is [0x10, (byte)'t', ..];

    /// <summary>The id of the table that has a former name.</summary>
    public static Key FormerTableName(string database, string table) => WithText('a', database + "\0" + table);

    /// <summary>Every table record of a database.</summary>
    public static KeySpan TablesOf(string database)
    {
        var prefix = WithText('t', database + "\0");
        return new(prefix, prefix.PrefixEnd);
    }

    /// <summary>An operation's record.</summary>
    public static Key Operation(string operation) => WithText('o', operation);

    /// <summary>A schedule of backups.</summary>
    public static Key BackupSchedule(string name) => WithText('b', name);

    /// <summary>Every entry of the range directory.</summary>
    public static KeySpan Ranges { get; } = new(new([0x10, (byte)'r']), new([0x10, (byte)'r' + 1]));

    /// <summary>The recovery of a lost range.</summary>
    public static Key QuorumRecovery(RangeId lost) => WithNumber('x', lost.Value);

    /// <summary>The writes that a returning node still has of a recovered range.</summary>
    public static Key LeftBehind(RangeId lost, NodeId node) =>
        new([.. WithNumber('y', lost.Value).Span, .. WithNumber('y', node.Value).Span[2..]]);

    /// <summary>A dropped table that still has ranges.</summary>
    public static Key Dropped(long table) => WithNumber('z', table);

    /// <summary>Every record of <see cref="Dropped"/>.</summary>
    public static KeySpan DroppedTables { get; } = new(new([0x10, (byte)'z']), new([0x10, (byte)'z' + 1]));

    /// <summary>A dropped database that can be brought back.</summary>
    public static Key DroppedDatabase(long database) => WithNumber('q', database);

    /// <summary>The trace of a table that is being removed or is gone.</summary>
    public static Key Removed(long table) => WithNumber('g', table);

    /// <summary>The number in the key of a node or range.</summary>
    public static long NumberOf(Key key) => global::System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(key.Span[2..]);

    /// <summary>The second number in a key that has two.</summary>
    public static long SecondNumberOf(Key key) => global::System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(key.Span[10..]);

    private static Key WithNumber(char kind, long number)
    {
        var bytes = new byte[10];
        bytes[0] = 0x10;
        bytes[1] = (byte)kind;
        global::System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(2), number);
        return new(bytes);
    }

    private static Key WithText(char kind, string text) => new([0x10, (byte)kind, .. global::System.Text.Encoding.UTF8.GetBytes(text)]);
}
