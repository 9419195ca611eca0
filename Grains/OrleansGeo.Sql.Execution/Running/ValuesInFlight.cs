using System.Runtime.InteropServices;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Estimates the large values on their way from one operator to the next, which no operator has reserved. No code reports when a value
/// is dropped. So each expression and aggregate is charged for its largest result until the statement ends.
/// </summary>
internal sealed class ValuesInFlight
{
    /// <summary>Smaller values are covered by the slice of work that ends their batch.</summary>
    public const long SmallBytesMax = 16 << 10;

    // Expressions that run one after the other, as in a UNION ALL, must not add up to more than a statement can have.
    private const long BytesMax = 128L << 20;

    private readonly Dictionary<object, long> _largest = new(ReferenceEqualityComparer.Instance);
    private long _sum;

    public long Bytes => Math.Min(_sum, BytesMax);

    public void Add(object source, long bytes)
    {
        ref var largest = ref CollectionsMarshal.GetValueRefOrAddDefault(_largest, source, out _);
        _sum += Math.Max(0, bytes - largest);
        largest = Math.Max(largest, bytes);
    }
}
