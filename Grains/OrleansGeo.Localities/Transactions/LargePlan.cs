namespace OrleansGeo.Localities;

/// <summary>
/// Divides the writes of a large transaction into parts, each of which becomes one log entry. To the protocol, the parts of one range are
/// like the parts of ranges that were merged meanwhile. Pure.
/// </summary>
internal sealed class LargePlan
{
    /// <summary>Test builds only: a large transaction is one log entry in each range.</summary>
    public const string BugWritesWhole = "transactions.writes-whole";

    // A transaction of up to so many parts is not divided, because intents double what is written to the disk.
    private const int WholeParts = 4;

    // In a large store, a range takes 40 to 100 microseconds to evaluate a key.
    private const int PartKeys = 100;
    private const int WholeKeys = 2 * PartKeys;

    // More parts would only wait at their range, until they are sent again.
    private const int FullPartsAtOnce = 8;

    // A node refuses large writes when about 130,000 keys wait, also those of other transactions.
    private const int PartsAtOnceMax = 64;

    private readonly WritePlan _plan;
    private readonly long _partBytes;
    private readonly long _bytes;

    private LargePlan(WritePlan plan, long partBytes, Range positions, long bytes) =>
        (_plan, _partBytes, Positions, _bytes) = (plan, partBytes, positions, bytes);

    /// <summary>The positions of its writes in the plan.</summary>
    public Range Positions { get; }

    /// <summary>Returns null if the plan is small enough to be written whole.</summary>
    public static LargePlan? Of(WritePlan plan, long partBytes) =>
        ((plan.Bytes > WholeParts * partBytes && plan.Writes.Length > 1) || plan.KeyCount > WholeKeys) && !PlantedBug.Is(BugWritesWhole)
            ? new(plan, partBytes, ..plan.Writes.Length, plan.Bytes)
            : null;

    /// <summary>Returns the writes in groups that are sent one after the other, so that no turn of the node handles all of them.</summary>
    public IEnumerable<LargePlan> Waves(int keys)
    {
        for (var first = 0; first < _plan.Writes.Length; first += keys)
        {
            var positions = first..Math.Min(first + keys, _plan.Writes.Length);
            yield return new(_plan, _partBytes, positions, _plan.Writes[positions].Sum(static write => (long)write.Bytes));
        }
    }

    /// <summary>Divides the writes of one range. A write above the size of a part is a part of its own.</summary>
    public IEnumerable<KeyPart> Divide(KeyPart whole)
    {
        var (part, bytes) = (whole with { Positions = [] }, 0L);
        foreach (var position in whole.Positions)
        {
            var size = _plan.Writes[position].Bytes;
            if (part.Positions.Count == PartKeys || (part.Positions.Count > 0 && bytes + size > _partBytes))
            {
                yield return part;
                (part, bytes) = (whole with { Positions = [] }, 0);
            }

            part.Positions.Add(position);
            bytes += size;
        }

        yield return part;
    }

    /// <summary>Returns how many of the parts are sent at a time: more if they are small.</summary>
    public int CallsAtOnce(int parts) =>
        (int)Math.Clamp(FullPartsAtOnce * _partBytes * parts / Math.Max(1, _bytes), FullPartsAtOnce, PartsAtOnceMax);
}
