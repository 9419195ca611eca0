namespace OrleansGeo.Consensus;

/// <summary>
/// The stored part of a range's log, and the configurations in it. A configuration is in effect from when its entry is appended until that
/// entry is truncated (Raft §6), so this class keeps both. The oldest entries may be unloaded: they are then only in storage.
/// </summary>
internal sealed class ReplicaLog
{
    /// <summary>The overhead of an entry beyond its payload, as counted in <see cref="Bytes"/>.</summary>
    public const int EntryOverheadBytes = 48;

    private readonly List<LogEntry> _entries = [];
    private readonly List<(LogIndex Index, Configuration Configuration)> _configurations = [];
    private readonly Func<LogIndex, LogEntry>? _readStored;

    // The term of the entry at Unloaded.
    private Term _unloadedTerm;

    /// <summary>Starts from the durable log.</summary>
    public ReplicaLog(RestoredReplica restored)
    {
        Truncated = restored.Truncated;
        TruncatedTerm = restored.TruncatedTerm;
        (_readStored, UnloadedBytes) = (restored.ReadStored, restored.Unloaded?.Bytes ?? 0);
        (Unloaded, _unloadedTerm) = (restored.Unloaded?.Last ?? Truncated, restored.Unloaded?.LastTerm ?? TruncatedTerm);
        if (restored.Base is not null)
        {
            _configurations.Add((Truncated, restored.Base));
        }

        foreach (var entry in restored.Unloaded?.Configurations ?? [])
        {
            _configurations.Add((entry.Index, DecodeConfiguration(entry)));
        }

        foreach (var entry in restored.Entries)
        {
            Append(entry);
        }
    }

    /// <summary>The index of the last removed entry.</summary>
    public LogIndex Truncated { get; private set; }

    /// <summary>The term of the entry at <see cref="Truncated"/>.</summary>
    public Term TruncatedTerm { get; private set; }

    /// <summary>The index of the last entry that is not in memory; at least <see cref="Truncated"/>.</summary>
    public LogIndex Unloaded { get; private set; }

    /// <summary>The index of the first stored entry, if there is one.</summary>
    public LogIndex FirstIndex => Truncated.Next;

    /// <summary>The index of the last entry.</summary>
    public LogIndex LastIndex => new(Unloaded.Value + _entries.Count);

    /// <summary>The term of the last entry.</summary>
    public Term LastTerm => _entries.Count == 0 ? _unloadedTerm : _entries[^1].Term;

    /// <summary>The size of the entries that are in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The approximate size of the entries that are only in storage.</summary>
    public long UnloadedBytes { get; private set; }

    /// <summary>The newest configuration, or null before the first snapshot.</summary>
    public Configuration? Configuration => _configurations.Count == 0 ? null : _configurations[^1].Configuration;

    /// <summary>The index of the entry with the newest configuration.</summary>
    public LogIndex ConfigurationIndex => _configurations.Count == 0 ? default : _configurations[^1].Index;

    /// <summary>The configuration in effect at an index, from <see cref="Truncated"/> on.</summary>
    public Configuration? ConfigurationAt(LogIndex index) => _configurations.FindLast(known => known.Index <= index).Configuration;

    /// <summary>The entry at an index that is still stored.</summary>
    public LogEntry this[LogIndex index]
    {
        get
        {
            Invariant.Holds(index > Truncated && index <= LastIndex);
            return index > Unloaded ? _entries[Offset(index)] : _readStored!(index);
        }
    }

    /// <summary>Gets the term at an index, if it is known.</summary>
    public bool TryTermAt(LogIndex index, out Term term)
    {
        term = default;
        if (index < Truncated || index > LastIndex)
        {
            return false;
        }

        term = index == Unloaded ? _unloadedTerm : index == Truncated ? TruncatedTerm : this[index].Term;
        return true;
    }

    /// <summary>True if the entry at the index has the term.</summary>
    public bool Matches(LogIndex index, Term term) => TryTermAt(index, out var own) && own == term;

    /// <summary>Appends the next entry.</summary>
    public void Append(in LogEntry entry)
    {
        Invariant.Holds(entry.Index == LastIndex.Next);
        Invariant.Holds(entry.Term >= LastTerm);
        _entries.Add(entry);
        Bytes += SizeOf(entry);
        if (entry.Kind == EntryKind.Configuration)
        {
            _configurations.Add((entry.Index, DecodeConfiguration(entry)));
        }
    }

    /// <summary>True if the node votes in the configuration in effect at an index, or in a later one.</summary>
    public bool IsVoterSince(LogIndex index, NodeId node)
    {
        for (var i = _configurations.Count - 1; i >= 0; i--)
        {
            if (_configurations[i].Configuration.IsVoter(node))
            {
                return true;
            }

            if (_configurations[i].Index <= index)
            {
                break;
            }
        }

        return false;
    }

    /// <summary>Removes all entries from an index on.</summary>
    public void TruncateFrom(LogIndex from)
    {
        Invariant.Holds(from > Unloaded && from <= LastIndex);
        for (var i = Offset(from); i < _entries.Count; i++)
        {
            Bytes -= SizeOf(_entries[i]);
        }

        _entries.RemoveRange(Offset(from), _entries.Count - Offset(from));
        while (_configurations.Count > 0 && _configurations[^1].Index >= from)
        {
            _configurations.RemoveAt(_configurations.Count - 1);
        }
    }

    /// <summary>Removes all entries up to an index.</summary>
    public void Compact(LogIndex upTo)
    {
        if (upTo <= Truncated)
        {
            return;
        }

        Invariant.Holds(TryTermAt(upTo, out var term));
        Unload(upTo);
        UnloadedBytes -= UnloadedBytesUpTo(upTo);
        (Truncated, TruncatedTerm) = (upTo, term);
        while (_configurations.Count > 1 && _configurations[1].Index <= upTo)
        {
            _configurations.RemoveAt(0);
        }
    }

    /// <summary>Releases the memory of all entries up to an index. They must be committed, and stay in storage.</summary>
    public void Unload(LogIndex upTo)
    {
        if (upTo <= Unloaded)
        {
            return;
        }

        var count = Offset(upTo) + 1;
        for (var i = 0; i < count; i++)
        {
            Bytes -= SizeOf(_entries[i]);
            UnloadedBytes += SizeOf(_entries[i]);
        }

        (Unloaded, _unloadedTerm) = (upTo, _entries[count - 1].Term);
        _entries.RemoveRange(0, count);
    }

    /// <summary>Estimates the part of <see cref="UnloadedBytes"/> that belongs to the entries up to an index.</summary>
    public long UnloadedBytesUpTo(LogIndex upTo) =>
        upTo >= Unloaded ? UnloadedBytes : UnloadedBytes / (Unloaded.Value - Truncated.Value) * (upTo.Value - Truncated.Value);

    /// <summary>Replaces the whole log by the point of a snapshot.</summary>
    public void Reset(SnapshotPoint point)
    {
        _entries.Clear();
        (Bytes, UnloadedBytes) = (0, 0);
        (Truncated, TruncatedTerm) = (Unloaded, _unloadedTerm) = (point.Index, point.Term);
        _configurations.Clear();
        _configurations.Add((point.Index, point.Configuration));
    }

    /// <summary>The entries from an index on, within both limits. Returns at least one entry if there is one.</summary>
    public LogEntry[] Slice(LogIndex from, int entriesMax, long bytesMax)
    {
        Invariant.Holds(from > Truncated);
        if (from <= Unloaded)
        {
            return SliceOfStored(from, entriesMax, bytesMax);
        }

        var count = 0;
        long bytes = 0;
        for (var i = Offset(from); i < _entries.Count && count < entriesMax; i++)
        {
            bytes += _entries[i].Payload.Length;
            if (count > 0 && bytes > bytesMax)
            {
                break;
            }

            count++;
        }

        return count == 0 ? [] : [.. _entries.GetRange(Offset(from), count)];
    }

    /// <summary>
    /// The last index, at or below the given one, whose term is at or below the given one: up to there the two logs may agree. If no stored
    /// entry qualifies, it is the index before <see cref="Truncated"/>, whose term is unknown.
    /// </summary>
    public LogIndex LastAtOrBelow(LogIndex index, Term term)
    {
        var at = LogIndex.Min(index, LastIndex);
        while (at > Truncated && this[at].Term > term)
        {
            at = at.Previous;
        }

        return at == Truncated && TruncatedTerm > term ? at.Previous : at;
    }

    /// <summary>The size of an entry, as counted in <see cref="Bytes"/>.</summary>
    public static long SizeOf(in LogEntry entry) => entry.Payload.Length + EntryOverheadBytes;

    /// <summary>Decodes the configuration in an entry of kind <see cref="EntryKind.Configuration"/>.</summary>
    public static Configuration DecodeConfiguration(in LogEntry entry)
    {
        var reader = new CodecReader(entry.Payload.Span);
        var configuration = Configuration.Read(ref reader);
        reader.ExpectEnd("a configuration entry");
        return configuration;
    }

    private LogEntry[] SliceOfStored(LogIndex from, int entriesMax, long bytesMax)
    {
        var (slice, bytes) = (new List<LogEntry>(), 0L);
        for (var index = from; index <= Unloaded && slice.Count < entriesMax; index = index.Next)
        {
            var entry = this[index];
            bytes += entry.Payload.Length;
            if (slice.Count > 0 && bytes > bytesMax)
            {
                break;
            }

            slice.Add(entry);
        }

        return [.. slice];
    }

    private int Offset(LogIndex index) => (int)(index.Value - Unloaded.Value - 1);
}
