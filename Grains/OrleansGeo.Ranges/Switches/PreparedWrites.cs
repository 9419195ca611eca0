using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The switch of a range as of the last applied entry. Its state is in memory, and its writes are only in storage.</summary>
internal sealed class PreparedWrites(RowStorage rows, IntentTable intents)
{
    /// <summary>Test builds only: a scan reads past the first prepared key.</summary>
    public const string BugScansPast = "switches.scans-past";

    public SwitchState? State { get; set; }

    /// <summary>The timestamp of a lock that this leader has proposed and not yet applied; null if there is none.</summary>
    public HlcTimestamp? ProposedLock { get; set; }

    public bool IsCommitted => State?.CommittedAt is not null;

    /// <summary>The prepared writes may be versions from this timestamp on. The maximum while they concern no request.</summary>
    public HlcTimestamp From => State?.CommittedAt ?? intents.SwitchLock?.Timestamp ?? ProposedLock ?? HlcTimestamp.Max;

    public bool AreInTheWay => From != HlcTimestamp.Max;

    /// <summary>Loads the state of the range with a span.</summary>
    public void Load(KeySpan range)
    {
        var bounds = SwitchKeys.StateBounds(range);
        using var cursor = rows.Storage.OpenCursor(bounds.Start, bounds.End);
        State = cursor.SeekAtOrAfter(bounds.Start) ? SwitchState.Decode(cursor.Value) : null;
    }

    /// <summary>Returns the prepared write of a key of the range; null if there is none.</summary>
    public KeyWrite? Find(Key key)
    {
        SwitchKeys.EncodeWrite(rows.Scratch, key);
        return key >= State?.Next && rows.Storage.TryGet(rows.Scratch.Written, out var stored) ? WriteOf(key, stored) : null;
    }

    /// <summary>Returns the prepared writes in a part of the range.</summary>
    public IEnumerable<KeyWrite> In(KeySpan span, bool isDescending = false)
    {
        // A search would step over all keys that were removed.
        var rest = span.Intersect(new(State!.Next, Key.Max));
        if (rest.IsEmpty)
        {
            yield break;
        }

        var bounds = SwitchKeys.WriteBounds(rest);
        using var cursor = rows.Storage.OpenCursor(bounds.Start, bounds.End);
        for (var isValid = isDescending ? cursor.SeekBefore(bounds.End) : cursor.SeekAtOrAfter(bounds.Start);
            isValid;
            isValid = isDescending ? cursor.MovePrevious() : cursor.MoveNext())
        {
            yield return WriteOf(SwitchKeys.DecodeWrite(cursor.Key), cursor.Value);
        }
    }

    /// <summary>Returns the prepared writes that a scan must not pass, in its order.</summary>
    public IEnumerable<KeyWrite> InTheWayOf(RangeOperation.Scan scan, KeySpan range)
    {
        if (!AreInTheWay || scan.At < From || (scan.PassesSwitch && !IsCommitted))
        {
            return [];
        }

        var spans = scan.Fragment?.Within is [_, ..] within ? within : [scan.Span];
        return (scan.Descending ? spans.Reverse() : spans)
            .SelectMany(span => In(span.Intersect(scan.Span).Intersect(range), scan.Descending));
    }

    /// <summary>Returns the part of the range that a scan can read now. Its caller asks again for the rest.</summary>
    public KeySpan ReadablePart(RangeOperation.Scan scan, KeySpan range)
    {
        var span = scan.Span.Intersect(range);
        return InTheWayOf(scan, range).FirstOrDefault() is not { Key: var first } || (PlantedBug.Is(BugScansPast) && first != span.Start)
            ? span
            : scan.Descending ? span with { Start = first.Successor } : span with { End = first };
    }

    private static KeyWrite WriteOf(Key key, ReadOnlySpan<byte> stored) => MvccValue.IsStoredTombstone(stored)
        ? KeyWrite.Nothing(key)
        : new(WriteKind.Put, key, MvccValue.StoredBytes(stored).ToArray(), Precondition.None);
}
