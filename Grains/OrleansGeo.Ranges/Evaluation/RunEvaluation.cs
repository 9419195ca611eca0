using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The evaluation of one run. A cursor passes over the stored keys beside those of the run, so a run into an empty span costs one seek.
/// </summary>
internal sealed class RunEvaluation
{
    /// <summary>Test builds only: a run writes rows beyond the end of its range.</summary>
    public const string BugIgnoresRangeEnd = "runs.ignores-range-end";

    // A seek takes up to some tens of microseconds. After this many, the range takes no further rows.
    private const int SeeksMax = 256;

    private readonly RangeOperation.Write _write;
    private readonly RunRules _rules;

    // The newest versions, including deletions. A value is copied only if it tells when its row expires.
    private readonly List<(int Position, FoundValue Row)> _stored = [];
    private readonly int _rows;

    /// <summary>Reads what is stored under the first keys of a run.</summary>
    public RunEvaluation(RangeOperation.Write write, Key rangeEnd, RowStorage storage)
    {
        (_write, _rules) = (write, write.Run!);
        _rows = _rules.Declined > 0
            ? _rules.Declined
            : FindStored(RunRules.CountFitting(write.Writes.AsSpan(), PlantedBug.Is(BugIgnoresRangeEnd) ? Key.Max : rangeEnd), storage);
    }

    /// <summary>The newest version of the keys that the range takes.</summary>
    public HlcTimestamp Newest { get; private set; }

    /// <summary>Decides about the rows at a timestamp.</summary>
    public RunResult Decide(HlcTimestamp at)
    {
        if (_rules.Declined > 0 || (_rules.NeedsNewKeys && _stored.Count > 0))
        {
            return new(at, _rows, true, 0, []);
        }

        var (kept, created) = (ImmutableArray.CreateBuilder<KeptRow>(), _rows);
        foreach (var (position, row) in _stored)
        {
            var exists = row.Value is not null && _write.Expiry?.IsExpired(row, at) != true;
            var isKept = (exists && _write.Writes[position].Kind == WriteKind.Insert) || row.Version > _rules.KeepsAbove;
            created -= exists || isKept ? 1 : 0;
            if (isKept)
            {
                kept.Add(new(position, row.Version));
            }
        }

        return new(at, _rows, false, created, kept.DrainToImmutable());
    }

    /// <summary>Encodes a decision as the command of an ordinary write.</summary>
    public byte[] CommandOf(RunResult result, CodecWriter buffer)
    {
        var (at, rows, record) = (result.Version, result.IsDeclined ? 0 : result.Rows, new RecordedOutcome.Run(result).Encode());
        var stamp = new RequestStamp(_write.Writes[0].Key, _write.RequestId, _write.BodyHash, at.AddMillis(_write.RetainMs), record);
        RangeCommand.BeginWrite(buffer, at, stamp, rows - result.Kept.Length);
        for (int position = 0, kept = 0; position < rows; position++)
        {
            if (kept < result.Kept.Length && result.Kept[kept].Position == position)
            {
                kept++;
                continue;
            }

            RangeCommand.AddOperation(buffer, _write.Writes[position]);
        }

        return buffer.ToArray();
    }

    // Returns the number of keys that were looked up. The cursor never stands behind the newest version of the next key.
    private int FindStored(int count, RowStorage storage)
    {
        var (writes, prefix) = (_write.Writes, storage.Scratch);
        var bounds = MvccKey.SpanBounds(new(writes[0].Key, writes[count - 1].Key.Successor));
        using var cursor = storage.Storage.OpenCursor(bounds.Start, bounds.End);
        cursor.SeekAtOrAfter(bounds.Start);
        for (int position = 0, seeks = 0; position < count && cursor.IsValid; position++)
        {
            MvccKey.EncodePrefix(prefix, writes[position].Key);
            if (cursor.Key.SequenceCompareTo(prefix.Written) < 0 && cursor.MoveNext() && cursor.Key.SequenceCompareTo(prefix.Written) < 0)
            {
                if (++seeks > SeeksMax)
                {
                    return position;
                }

                cursor.SeekAtOrAfter(prefix.Written);
            }

            if (cursor.IsValid && MvccKey.PrefixOf(cursor.Key).SequenceEqual(prefix.Written))
            {
                var version = MvccKey.TimestampOf(cursor.Key);
                var value = MvccValue.IsStoredTombstone(cursor.Value) ? null
                    : _write.Expiry is null ? [] : MvccValue.StoredBytes(cursor.Value).ToArray();
                _stored.Add((position, new(writes[position].Key, version, value)));
                Newest = HlcTimestamp.Later(Newest, version);
            }
        }

        return count;
    }
}
