using Orleans.EventSourcing.Common;

namespace OrleansGeo.Sdk.Providers;

/// <summary>An event that a grain has raised, until it is confirmed.</summary>
/// <param name="row">Its row, without a number.</param>
/// <param name="beginsGroup">True for the first of the events that were raised together.</param>
internal sealed class RaisedEvent<TEvent>(EventRow row, bool beginsGroup) : SubmissionEntry<TEvent>
{
    // Orleans marks an event without a condition in this way.
    private const int Unconditional = -1;

    // A transaction can have 16 MiB, which includes the rest of each row.
    private const int AppendBytesMax = 12 << 20;

    public EventRow Row => row;

    public bool BeginsGroup => beginsGroup;

    public bool IsStored { get; private set; }

    /// <summary>Returns the first whole groups of events that fit into one transaction.</summary>
    public static List<RaisedEvent<TEvent>> FirstAppendOf(IEnumerable<RaisedEvent<TEvent>> events)
    {
        var (append, groupStart, bytes) = (new List<RaisedEvent<TEvent>>(), 0, 0L);
        foreach (var one in events)
        {
            groupStart = one.BeginsGroup ? append.Count : groupStart;
            bytes += one.Row.Data.Length + one.Row.GrainKey.Length;
            if (append.Count == GeoLimits.TransactionStepsMax || bytes > AppendBytesMax)
            {
                return append[..groupStart];
            }

            append.Add(one);
        }

        return append;
    }

    /// <summary>Notes that the event is in the log, so its condition has held.</summary>
    public void MarkStored() => (IsStored, ConditionalPosition) = (true, Unconditional);
}
