using System.Runtime.InteropServices;
using OrleansGeo.Sql;

namespace OrleansGeo;

/// <summary>The class of a <see cref="MemoryShare"/>. It decides how much of the budget the share may fill.</summary>
internal enum MemoryClass
{
    Small,

    /// <summary>A statement or a message that will probably release its memory soon.</summary>
    Brief,
    Large,
}

/// <summary>
/// The memory budget of a node for all that its clients make it hold: statements, open transactions, messages, results, and the prepared
/// statements and cursors of connections. Each of these has a <see cref="MemoryShare"/>. Any thread may use it.
/// <para>
/// Large shares are refused first, and small ones last. One caller is always refused before the node is full. So a small statement still
/// finds room when large ones have taken all that they can. See docs/adr/0085-one-memory-budget.md.
/// </para>
/// </summary>
/// <param name="bytesMax">The budget.</param>
/// <param name="isHeapFull">Tells if the real heap is nearly full, whatever the shares say; null to rely on the shares alone.</param>
internal sealed class NodeMemory(long bytesMax, Func<bool>? isHeapFull = null)
{
    /// <summary>The heap that the chart gives a node by default.</summary>
    public const long DefaultHeapBytes = 2L << 30;

    public const long SmallBytesMax = 2L << 20;

    public const long BriefBytesMax = 16L << 20;

    private const string OutOfMemoryState = "53200";

    // Limits are counted in sixteenths of the budget.
    private const int Parts = 16;
    private const int PartsOfOtherCallers = 3;

    private static readonly GeoError s_heapIsFull = Refusal("overloaded", "the heap of this node is nearly full");

    private readonly Lock _lock = new();
    private readonly Dictionary<object, long> _byCaller = [];
    private long _usedBytes;

    /// <summary>The error for work in which an allocation has failed, and which has committed nothing.</summary>
    public static GeoError AllocationFailed { get; } = Refusal("overloaded", "this node could not allocate a value");

    /// <summary>The error for a read that the node of a replica has refused.</summary>
    public static GeoError ReplicaIsFull { get; } = Refusal("overloaded", "the node that has the rows is holding too many for others");

    /// <summary>The error for a failed allocation that may have interrupted a commit, or come after one.</summary>
    public static GeoError OutcomeUnknown { get; } = new(
        GeoErrorKind.OutcomeUnknown, "outcome-unknown", "the node ran out of memory; the last changes may have committed");

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    public long BytesMax => bytesMax;

    /// <summary>True if an error says that a node had no memory for a request, and did nothing.</summary>
    public static bool IsRefusal(GeoError error) => error.Facts?.GetValueOrDefault(SqlFacts.State) == OutOfMemoryState;

    /// <summary>Returns the budget for a heap. The rest is for caches, for replication, and for garbage.</summary>
    public static NodeMemory ForHeap(long heapBytes = DefaultHeapBytes, Func<bool>? isHeapFull = null) =>
        new(heapBytes / 8 * 3, isHeapFull);

    public static MemoryClass ClassOf(long bytes, bool isLasting) => bytes switch
    {
        <= SmallBytesMax => MemoryClass.Small,
        <= BriefBytesMax when !isLasting => MemoryClass.Brief,
        _ => MemoryClass.Large,
    };

    /// <summary>Opens a share for a statement or a message. Callers without a name, such as other nodes, count as one.</summary>
    public MemoryShare OpenBrief(object? caller) => new(this, caller, isKept: false);

    /// <summary>Opens a share for what a client keeps for as long as it likes, such as an open transaction.</summary>
    public MemoryShare OpenKept(object? caller) => new(this, caller, isKept: true);

    /// <summary>Returns an error if the real heap is nearly full.</summary>
    public GeoError? CheckHeap() => isHeapFull?.Invoke() == true ? s_heapIsFull : null;

    /// <summary>Adds bytes if they fit, and else returns an error.</summary>
    public GeoError? TryAdd(object? caller, long bytes, MemoryClass size)
    {
        if (size != MemoryClass.Small && CheckHeap() is { } full)
        {
            return full;
        }

        var (nodeMax, callerMax) = LimitsOf(size);
        lock (_lock)
        {
            if (_byCaller.GetValueOrDefault(caller ?? this) + bytes > callerMax)
            {
                return Refusal(caller is null ? "overloaded" : "caller-limit", Describe("one caller", callerMax));
            }

            if (_usedBytes + bytes > nodeMax)
            {
                return Refusal("overloaded", Describe("all callers", nodeMax));
            }

            AddLocked(caller, bytes);
            return null;
        }
    }

    /// <summary>Adds bytes that cannot be refused, or releases them if the number is negative.</summary>
    public void Add(object? caller, long bytes)
    {
        lock (_lock)
        {
            AddLocked(caller, bytes);
        }
    }

    /// <summary>True if the node or the caller has used more than half of what large shares may fill.</summary>
    public bool IsScarce(object? caller)
    {
        var (nodeMax, callerMax) = LimitsOf(MemoryClass.Large);
        lock (_lock)
        {
            return _usedBytes > nodeMax / 2 || _byCaller.GetValueOrDefault(caller ?? this) > callerMax / 2;
        }
    }

    private static string Describe(string callers, long limit) =>
        $"this node gives {callers} {limit >> 20} MiB for statements, transactions and messages of this size";

    private static GeoError Refusal(string code, string reason) => new(
        GeoErrorKind.Overloaded, code, $"out of memory: {reason}; retry when others have ended, or use smaller values", RetryAfterMs: 200,
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, OutOfMemoryState));

    private (long Node, long Caller) LimitsOf(MemoryClass size)
    {
        var parts = size switch
        {
            MemoryClass.Small => Parts,
            MemoryClass.Brief => 14,
            _ => 11,
        };
        return (bytesMax / Parts * parts, bytesMax / Parts * (parts - PartsOfOtherCallers));
    }

    private void AddLocked(object? caller, long bytes)
    {
        ref var held = ref CollectionsMarshal.GetValueRefOrAddDefault(_byCaller, caller ?? this, out _);
        held += bytes;
        _usedBytes += bytes;
        if (held == 0)
        {
            _byCaller.Remove(caller ?? this);
        }
    }
}
