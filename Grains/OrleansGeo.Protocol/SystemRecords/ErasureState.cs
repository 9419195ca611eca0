using System.Security.Cryptography;
using System.Text;
using OrleansGeo.Reports;

namespace OrleansGeo.Protocol;

/// <summary>The stages of an erasure, in their order.</summary>
internal enum ErasureStage : byte
{
    /// <summary>It deletes the rows, and then removes their versions from the ranges.</summary>
    Removing = 1,

    /// <summary>It waits until no replica has them, so that no snapshot can bring them back.</summary>
    Settling = 2,

    /// <summary>Each node removes them from its logs and files.</summary>
    Purging = 3,

    /// <summary>It finds the backups that have them.</summary>
    Marking = 4,
}

/// <summary>The primary keys of the erased rows. They are personal data too, so only their hashes are stored.</summary>
/// <param name="Table">The name that their table had.</param>
/// <param name="Instance">The installation of the cluster. It is also the salt of the hashes.</param>
/// <param name="Hashes">The hashes.</param>
[Encoded]
internal sealed record ErasedKeys(string Table, string Instance, ImmutableArray<string> Hashes)
{
    private const int HashBytes = 16;

    /// <summary>Returns the hash of the encoded values of a key.</summary>
    public string HashOf(Key name) =>
        Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes(Instance), .. name.Span]), 0, HashBytes);
}

/// <summary>A table in which an erasure seeks rows.</summary>
/// <param name="Id">The id of the table.</param>
/// <param name="Parent">The position of its parent among the tables; -1 if its columns have one of the <see cref="ErasedKeys"/>.</param>
/// <param name="ColumnIds">Its columns with the primary key of the parent, in the order of that key; none in the table of the keys.</param>
/// <param name="PaddedIds">Those of them in which trailing spaces do not count.</param>
[Encoded]
internal sealed record ErasedTable(long Id, int Parent, ImmutableArray<int> ColumnIds, ImmutableArray<int> PaddedIds);

/// <summary>Describes an <see cref="ErasedTable"/>, so that it can be found in backups, also after it was dropped.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Line">The table itself, and its origins.</param>
/// <param name="Shape">The ids and types of its key columns, and of the columns that name its parent.</param>
[Encoded]
internal sealed record ErasedSource(string Name, ImmutableArray<TableOrigin> Line, string Shape);

/// <summary>The hash of an erased key, and the timestamp from which a later row has that key.</summary>
[Encoded]
internal sealed record ReusedKey(string Hash, HlcTimestamp From);

/// <summary>A foreign key of a restored table that cannot hold without the erased rows.</summary>
/// <param name="Table">The id of its table.</param>
/// <param name="Name">Its name.</param>
[Encoded]
internal sealed record BrokenKey(long Table, string Name);

/// <summary>The state of an erasure, in <see cref="JobState.Data"/>. It has no value of any row. See docs/adr/0099.</summary>
/// <param name="Keys">The rows.</param>
/// <param name="Tables">Their table and its followers, each after its parent.</param>
[Encoded]
internal sealed record ErasureState(ErasedKeys Keys, ImmutableArray<ErasedTable> Tables)
{
    /// <summary>The <see cref="JobState.Kind"/>.</summary>
    public const string Kind = "erase";

    private static readonly RecordFormat<ErasureState> s_format =
        new("the state of an erasure", ProtocolCodec.Write, ProtocolCodec.ReadErasureState);

    public ErasureStage Stage { get; init; } = ErasureStage.Removing;

    /// <summary>One for each of the tables. Empty if a restore repeats the erasure, because no backup of its tables has the rows.</summary>
    public ImmutableArray<ErasedSource> Sources { get; init; } = [];

    /// <summary>The tables lose all their old versions up to this timestamp. No client has read those that a restore has written.</summary>
    public HlcTimestamp CollectsUpTo { get; init; }

    /// <summary>The keys that were in use again at <see cref="DeletedAt"/>.</summary>
    public ImmutableArray<ReusedKey> Reused { get; init; } = [];

    /// <summary>A timestamp at which none of the rows exists.</summary>
    public HlcTimestamp DeletedAt { get; init; }

    /// <summary>The <see cref="RangeDescriptor.ErasureSeal"/> that the ranges of the database have got.</summary>
    public HlcTimestamp Seal { get; init; }

    /// <summary>The last partition that has got it.</summary>
    public long PartitionMax { get; init; }

    /// <summary>The names of the nodes when the versions were removed.</summary>
    public ImmutableArray<string> Nodes { get; init; } = [];

    /// <summary>The names of the nodes that have completed the stage.</summary>
    public ImmutableArray<string> DoneNodes { get; init; } = [];

    /// <summary>The foreign keys that the deletion ignores. Only a restore has some, and it publishes them as not valid.</summary>
    public ImmutableArray<BrokenKey> BrokenKeys { get; init; } = [];

    public ErasureReport Report { get; init; } = new([], []);

    /// <summary>Returns the state of an operation; null if that is no erasure.</summary>
    public static ErasureState? Of(OperationRecord operation) => operation.Job is { Kind: Kind } job ? Decode(job.Data.AsSpan()) : null;

    public static ErasureState Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    public ImmutableArray<byte> Encode() => [.. s_format.Encode(this)];

    public ErasureState WithRemains(IEnumerable<string> remains) =>
        this with { Report = Report with { Remains = [.. Report.Remains.Union(remains, StringComparer.Ordinal)] } };
}
