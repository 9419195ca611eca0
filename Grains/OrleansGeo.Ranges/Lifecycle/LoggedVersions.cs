using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The versions of keys that a log creates, computed from its entries alone. For a replica that keeps no applied data. Pure.
/// </summary>
/// <param name="behind">Only writes of entries after this index count. Earlier entries only provide the values of intents.</param>
internal sealed class LoggedVersions(LogIndex behind)
{
    private readonly SortedDictionary<(Key Key, HlcTimestamp At), byte[]?> _versions = [];
    private readonly SortedDictionary<Key, (Intent Intent, LogIndex WrittenAt)> _open = [];
    private readonly HashSet<(Key Key, TransactionId Id)> _receipts = [];
    private readonly TransactCommand _command = new();
    private readonly CodecWriter _buffer = new();

    /// <summary>
    /// All versions by key, in their stored form. The value is null if the log begins too late to contain it. Intents that the log does not
    /// decide are included: their transactions may have been acknowledged.
    /// </summary>
    public IEnumerable<(Key Key, HlcTimestamp At, byte[]? Value)> All()
    {
        foreach (var (intent, _) in _open.Values.Where(open => open.WrittenAt > behind && !open.Intent.IsSharedLock))
        {
            _versions[(intent.Key, intent.Timestamp)] = ValueOf(intent);
        }

        return _versions.Select(static pair => (pair.Key.Key, pair.Key.At, pair.Value));
    }

    /// <summary>Processes the next entry.</summary>
    public void Add(in LogEntry entry)
    {
        var kind = entry.Kind == EntryKind.Command ? RangeCommand.KindOf(entry.Payload.Span) : default;
        if (kind == CommandKind.Write && entry.Index > behind)
        {
            var write = RangeCommand.ReadWrite(entry.Payload.Span);
            foreach (var (key, value) in write.Operations)
            {
                _versions[(key, write.Timestamp)] = Stored(value);
            }
        }
        else if (kind == CommandKind.Switch && entry.Index > behind)
        {
            var command = RangeCommand.ReadSwitch(entry.Payload.Span);
            foreach (var write in command.Unfolded)
            {
                _versions[(write.Key, command.UnfoldedAt)] = Stored(write.Value.IsEmpty ? null : write.Value.ToArray());
            }
        }
        else if (kind == CommandKind.Transact)
        {
            _command.Decode(entry.Payload.Span);
            foreach (var resolution in _command.EarlyResolutions)
            {
                Resolve(resolution, entry.Index);
                _receipts.Add((resolution.Key, resolution.Id));
            }

            foreach (var intent in _command.Intents)
            {
                _open[intent.Key] = (intent, entry.Index);
            }

            foreach (var resolution in _command.Resolutions)
            {
                Resolve(resolution, entry.Index);
            }
        }
    }

    private void Resolve(Resolution resolution, LogIndex index)
    {
        if (_receipts.Contains((resolution.Key, resolution.Id)))
        {
            return;
        }

        var isKnown = _open.TryGetValue(resolution.Key, out var open) && open.Intent.By.Id == resolution.Id;
        if (isKnown)
        {
            _open.Remove(resolution.Key);
        }

        if (index > behind && resolution.Commit is { } at && !(isKnown && open.Intent.IsSharedLock))
        {
            // A resolution may come twice. The second one changes nothing.
            _versions.TryAdd((resolution.Key, at), isKnown ? ValueOf(open.Intent) : null);
        }
    }

    private byte[] Stored(byte[]? value)
    {
        if (value is null)
        {
            return MvccValue.EncodedTombstone.ToArray();
        }

        MvccValue.Encode(_buffer, value);
        return _buffer.ToArray();
    }

    /// <summary>The stored form of the value of an intent. It counts: its transaction may have been acknowledged.</summary>
    public static byte[] ValueOf(Intent intent)
    {
        var buffer = new CodecWriter();
        MvccValue.Encode(buffer, intent.By.Id, intent.Value);
        return buffer.ToArray();
    }
}
