namespace OrleansGeo;

/// <summary>
/// What one statement, transaction or connection holds of the <see cref="NodeMemory"/>. One thread uses it at a time.
/// <para>
/// It counts whole units. So less than a unit takes no lock and is never refused; the limits on the numbers of statements, transactions
/// and connections bound that memory.
/// </para>
/// </summary>
internal sealed class MemoryShare(NodeMemory node, object? caller, bool isKept) : IDisposable
{
    public const int UnitBytes = 64 << 10;

    /// <summary>A node has ten times as many connections and open transactions as running statements.</summary>
    public const int KeptUnitBytes = 16 << 10;

    private readonly long _unitBytes = isKept ? KeptUnitBytes : UnitBytes;

    // The node has agreed to this much. Record may have counted more.
    private long _grantedBytes;
    private bool _isLasting = isKept;

    /// <summary>The last amount, before it was rounded to units.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc cref="NodeMemory.IsScarce"/>
    public bool IsScarce => node.IsScarce(caller);

    /// <summary>Changes the amount. Returns an error if it grows and does not fit; then nothing has changed.</summary>
    /// <param name="bytes">The new amount.</param>
    /// <param name="isLasting">True if the owner will not end soon. From then on, it must fit without the reserve for brief work.</param>
    public GeoError? Set(long bytes, bool isLasting = false)
    {
        var counted = Round(bytes);
        var size = NodeMemory.ClassOf(counted, isLasting || _isLasting);
        if (counted <= _grantedBytes && size == NodeMemory.ClassOf(counted, _isLasting))
        {
            Record(bytes);
        }
        else if (node.TryAdd(caller, counted - Round(Bytes), size) is { } refusal)
        {
            return refusal;
        }

        (Bytes, _grantedBytes, _isLasting) = (bytes, counted, isLasting || _isLasting);
        return null;
    }

    /// <summary>Changes the amount for memory that can no longer be refused. The next <see cref="Set"/> checks it.</summary>
    public void Record(long bytes)
    {
        var counted = Round(bytes);
        if (counted != Round(Bytes))
        {
            node.Add(caller, counted - Round(Bytes));
        }

        (Bytes, _grantedBytes) = (bytes, Math.Min(_grantedBytes, counted));
    }

    /// <summary>Adds to the amount, as <see cref="Set"/> does.</summary>
    public GeoError? Grow(long bytes) => Set(Bytes + bytes);

    public void Dispose() => Record(0);

    private long Round(long bytes) => bytes & -_unitBytes;
}
