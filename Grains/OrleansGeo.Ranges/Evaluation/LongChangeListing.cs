using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Answers a refresh that <see cref="RangeOperation.Refresh.ListsChanges"/>. Intents come first, and then the versions.</summary>
internal sealed class LongChangeListing : LongRead
{
    /// <summary>Test builds only: intents are not listed.</summary>
    public const string BugSkipsIntents = "foreign-keys.lists-no-intents";

    private static readonly MvccScanLimits s_limits = new(RowsMax: 500, BytesMax: GeoLimits.PageBytesMax / 2);

    private readonly RangeOperation.Refresh _refresh;
    private readonly List<FoundValue> _intents = [];
    private readonly ChangeListing _versions;

    private LongChangeListing(RangeId range, RangeData data, RangeOperation.Refresh refresh)
        : base(range)
    {
        _refresh = refresh;
        Span = ListIntents(data, refresh.Spans[0]);
        _versions = new([.. data.Rows.Deleted.Spans.Outside(Span, refresh.From, reverse: false)], refresh.From, refresh.To, s_limits);
    }

    /// <summary>The first part of the span, whose intents are all listed.</summary>
    public override KeySpan Span { get; }

    public override bool IsDone => _versions.IsDone;

    /// <summary>Records the read, and returns its answer. That may have a rest.</summary>
    public static RangeOutcome Begin(RangeDescriptor range, RangeData data, RangeOperation.Refresh refresh)
    {
        if (data.HasLostChanges(range, refresh.From))
        {
            return new RangeOutcome.ConditionChecked(false);
        }

        var listing = new LongChangeListing(range.Id, data, refresh);
        data.Reads.Record(listing.Span, refresh.To);
        using (var cursor = data.Rows.Mvcc.OpenCursor(data.Storage, listing.Span))
        {
            listing.Continue(data.Rows.Mvcc, cursor, data.Rows.Limits.FirstWork);
        }

        return listing.IsDone ? listing.Answer() : listing.Later();
    }

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax) => _versions.Continue(reader, cursor, workMax);

    public override RangeOutcome Answer()
    {
        var rest = _refresh.Spans[0] with { Start = _versions.Rest ?? Span.End };
        return new RangeOutcome.TransactionalRows(
            [.. _intents, .. _versions.Rows.Select(static row => new FoundValue(row.Key, row.Timestamp, row.Value))],
            rest.IsEmpty ? null : rest, _refresh.To, default);
    }

    // Returns the part of the span that it has covered.
    private KeySpan ListIntents(RangeData data, KeySpan span)
    {
        var bytes = 0L;
        foreach (var intent in PlantedBug.Is(BugSkipsIntents) ? [] : data.Intents.In(span))
        {
            if (_intents.Count == s_limits.RowsMax || bytes >= s_limits.BytesMax)
            {
                return span with { End = intent.Key };
            }

            if (intent.Value is { } value && intent.Timestamp <= _refresh.To)
            {
                _intents.Add(new(intent.Key, HlcTimestamp.Zero, value));
                bytes += intent.Key.Length + value.Length;
            }
        }

        return span;
    }
}
