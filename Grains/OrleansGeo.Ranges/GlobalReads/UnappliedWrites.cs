using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// The writes of log entries that a replica has appended but not applied. Each of these entries may already be committed and acknowledged
/// without this replica knowing it. Entries that are truncated from the log are removed here, too.
/// </summary>
internal sealed class UnappliedWrites
{
    private readonly Queue<Entry> _entries = new();
    private readonly Dictionary<Key, LogIndex> _lastOf = [];
    private int _spans;

    private readonly record struct Entry(LogIndex Index, in TouchedKeys Touched);

    /// <summary>Adds an appended entry. Returns the latest timestamp in it, or zero.</summary>
    public HlcTimestamp Append(in LogEntry entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            return HlcTimestamp.Zero;
        }

        var touched = TouchedKeys.Of(entry.Payload.Span);
        if (touched.Span is not null || touched.Keys.Length > 0)
        {
            Add(new(entry.Index, touched));
        }

        return touched.Latest;
    }

    /// <summary>Removes the entries that were applied.</summary>
    public void Applied(LogIndex upTo)
    {
        while (_entries.TryPeek(out var first) && first.Index <= upTo)
        {
            _entries.Dequeue();
            _spans -= first.Touched.Span is null ? 0 : 1;
            foreach (var (key, _) in first.Touched.Keys)
            {
                if (_lastOf.TryGetValue(key, out var last) && last == first.Index)
                {
                    _lastOf.Remove(key);
                }
            }
        }
    }

    /// <summary>Removes the entries that were truncated from the log.</summary>
    public void TruncateFrom(LogIndex from)
    {
        var kept = _entries.Where(entry => entry.Index < from).ToArray();
        Clear();
        foreach (var entry in kept)
        {
            Add(entry);
        }
    }

    public void Clear()
    {
        _entries.Clear();
        _lastOf.Clear();
        _spans = 0;
    }

    /// <summary>The last entry that writes a key; null if there is none.</summary>
    public LogIndex? LastOn(Key key)
    {
        if (_spans > 0)
        {
            return LastOn(KeySpan.Of(key));
        }

        return _lastOf.TryGetValue(key, out var last) ? last : null;
    }

    /// <summary>The last entry that writes a key of a span; null if there is none.</summary>
    public LogIndex? LastOn(KeySpan span)
    {
        LogIndex? last = null;
        foreach (var entry in _entries)
        {
            last = Touches(entry, span) ? entry.Index : last;
        }

        return last;
    }

    /// <summary>The earliest timestamp at which a key of a span is about to change; <see cref="HlcTimestamp.Max"/> if none is.</summary>
    public HlcTimestamp EarliestOn(KeySpan span)
    {
        var earliest = HlcTimestamp.Max;
        foreach (var entry in _entries)
        {
            if (entry.Touched.Span?.Overlaps(span) == true)
            {
                return HlcTimestamp.Zero;
            }

            foreach (var (key, timestamp) in entry.Touched.Keys)
            {
                earliest = span.Contains(key) ? HlcTimestamp.Earlier(earliest, timestamp) : earliest;
            }
        }

        return earliest;
    }

    private void Add(in Entry entry)
    {
        _entries.Enqueue(entry);
        _spans += entry.Touched.Span is null ? 0 : 1;
        foreach (var (key, _) in entry.Touched.Keys)
        {
            _lastOf[key] = entry.Index;
        }
    }

    private static bool Touches(in Entry entry, KeySpan span) =>
        entry.Touched.Span?.Overlaps(span) == true || Array.Exists(entry.Touched.Keys, touched => span.Contains(touched.Key));
}

/// <summary>The keys that a command of the log changes for readers.</summary>
/// <param name="Keys">Keys that get or lose a version or an intent, each with the timestamp from which the change matters.</param>
/// <param name="Span">Keys that move to another range, or whose range changes; null if there are none.</param>
/// <param name="Latest">The latest timestamp of a version or an intent; zero if there is none.</param>
internal readonly record struct TouchedKeys((Key Key, HlcTimestamp Timestamp)[] Keys, KeySpan? Span, HlcTimestamp Latest = default)
{
    /// <summary>Reads the keys from an encoded command.</summary>
    public static TouchedKeys Of(ReadOnlySpan<byte> command)
    {
        switch (RangeCommand.KindOf(command))
        {
            case CommandKind.Write:
                var write = RangeCommand.ReadWrite(command);
                var written = Array.ConvertAll(write.Operations, operation => (operation.Key, write.Timestamp));
                return new(written, null, written.Length > 0 ? write.Timestamp : default);
            case CommandKind.Transact:
                return Of(new TransactCommand().Decode(command));
            case CommandKind.Split:
                return new([], RangeCommand.ReadSplit(command).Right.Span);
            case CommandKind.Declare or CommandKind.Fence or CommandKind.SetMergeState:
                return new([], new KeySpan(Key.Min, Key.Max));
            default:
                return new([], null);
        }
    }

    // A resolution matters from no timestamp of its own. Its intent, which lies at or below it, keeps readers off. Without that intent it
    // is a late copy and changes nothing, although the key may have versions at or above it.
    private static TouchedKeys Of(TransactCommand command)
    {
        var intents = command.Intents.Where(static intent => !intent.IsSharedLock).ToArray();
        return new(
            [
                .. intents.Select(static intent => (intent.Key, intent.Timestamp)),
                .. command.AllResolutions.Select(static resolution => (resolution.Key, HlcTimestamp.Max)),
            ],
            null,
            intents.Select(static intent => intent.Timestamp).Concat(command.AllResolutions.Select(static one => one.Commit ?? default))
                .Aggregate(HlcTimestamp.Zero, HlcTimestamp.Later));
    }
}
