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

    // An upsert of one column may change a large row. After this many bytes of such rows, the range takes no further rows.
    private const int ChangedBytesMax = 4 * RunRules.BytesMax;

    private readonly RangeOperation.Write _write;
    private readonly RunRules _rules;

    private readonly List<StoredRow> _stored = [];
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

    /// <summary>Decides about the rows at a timestamp. Returns the decision, also as the command of an ordinary write.</summary>
    public (RunResult Result, byte[] Command) Decide(HlcTimestamp at, CodecWriter buffer)
    {
        var isDeclined = _rules.Declined > 0 || (_rules.NeedsNewKeys && _stored.Count > 0);
        var values = new ReadOnlyMemory<byte>?[isDeclined ? 0 : _rows];
        var (kept, created, next) = (ImmutableArray.CreateBuilder<KeptRow>(), 0, 0);
        for (var position = 0; position < values.Length; position++)
        {
            var stored = next < _stored.Count && _stored[next].Position == position ? _stored[next++] : null;
            var exists = stored is { Row.Value: not null } && _write.Expiry?.IsExpired(stored.Row, at) != true;
            if (stored is null || stored.Row.Version <= _rules.KeepsAbove)
            {
                values[position] = exists ? stored!.After : NewRowOf(_write.Writes[position]);
            }

            if (values[position] is null)
            {
                kept.Add(new(position, stored?.Row.Version ?? HlcTimestamp.Zero));
            }
            else if (!exists)
            {
                created++;
            }
        }

        var result = new RunResult(at, _rows, isDeclined, created, kept.DrainToImmutable());
        return (result, CommandOf(result, values, buffer));
    }

    // Null if the write needs an existing row.
    private static ReadOnlyMemory<byte>? NewRowOf(KeyWrite write)
    {
        if (write.Kind == WriteKind.Merge)
        {
            return null;
        }

        return write.Kind == WriteKind.Upsert ? RowUpsert.NewRowOf(write.Value) : write.Value;
    }

    // Null if the existing row must stay as it is.
    private static ReadOnlyMemory<byte>? RowAfter(KeyWrite write, byte[]? existing)
    {
        if (write.Kind == WriteKind.Put)
        {
            return write.Value;
        }

        if (existing is null || write.Kind == WriteKind.Insert
            || WriteRules.Result(write, existing, RowLimit.BytesMax).Value is not { } changed)
        {
            return null;
        }

        return changed;
    }

    private byte[] CommandOf(RunResult result, ReadOnlyMemory<byte>?[] values, CodecWriter buffer)
    {
        var (at, record) = (result.Version, new RecordedOutcome.Run(result).Encode());
        var stamp = new RequestStamp(_write.Writes[0].Key, _write.RequestId, _write.BodyHash, at.AddMillis(_write.RetainMs), record);
        RangeCommand.BeginWrite(buffer, at, stamp, values.Length - result.Kept.Length);
        for (var position = 0; position < values.Length; position++)
        {
            if (values[position] is { } value)
            {
                RangeCommand.AddRow(buffer, _write.Writes[position].Key, value.Span);
            }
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
        for (int position = 0, seeks = 0, changedBytes = 0; position < count && cursor.IsValid; position++)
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
                var (write, version) = (writes[position], MvccKey.TimestampOf(cursor.Key));
                var keepsColumns = write.Kind is WriteKind.Upsert or WriteKind.Merge;
                var value = MvccValue.IsStoredTombstone(cursor.Value) ? null
                    : _write.Expiry is null && !keepsColumns ? [] : MvccValue.StoredBytes(cursor.Value).ToArray();
                _stored.Add(new(position, new(write.Key, version, value), RowAfter(write, value)));
                Newest = HlcTimestamp.Later(Newest, version);
                if (keepsColumns && (changedBytes += value?.Length ?? 0) >= ChangedBytesMax)
                {
                    return position + 1;
                }
            }
        }

        return count;
    }

    /// <summary>The newest version of a key, which may be a deletion.</summary>
    /// <param name="Position">The position of the key in the run.</param>
    /// <param name="Row">The version. Its value is copied only if the write or the expiry needs it.</param>
    /// <param name="After">The row after the write, unless it is expired; null if the write cannot change it.</param>
    private sealed record StoredRow(int Position, FoundValue Row, ReadOnlyMemory<byte>? After);
}
