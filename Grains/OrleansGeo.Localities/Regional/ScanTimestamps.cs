namespace OrleansGeo.Localities;

/// <summary>The timestamp of a scan, or the error that prevents it.</summary>
/// <param name="Pin">The timestamp.</param>
/// <param name="Error">The error.</param>
/// <param name="First">The first rows, if they were read at that timestamp on the way.</param>
internal readonly record struct ScanStart(FixedReadTimestamp Pin, GeoError? Error, RangeOutcome.Scanned? First = null);

/// <summary>
/// Chooses the one timestamp at which a scan or a count reads all its ranges.
/// <para>
/// <b>The first page of a strong scan</b> must see every write that was acknowledged before, in every range of the span, although later
/// pages read most of them. So every leaseholder of the span is asked at once for a timestamp at or above all acknowledged writes to its
/// part. This also shows whether a range has split. The first leaseholder is asked for its rows too. With one range, this first answer is
/// the page. With several, the highest timestamp is that of the scan, and a first page that was read below it is read again. This takes one
/// or two round trips to the farthest leaseholder. As for reads by key over several ranges (<see cref="RowReads"/>), the scan shows one
/// moment that is not older than the request, which is less than strict serializability.
/// </para>
/// </summary>
internal sealed class ScanTimestamps(GatewayServices core, FixedTimestampReads fixedReads)
{
    private static readonly CallEnd s_none = new(new RangeOutcome.Scanned([], null, HlcTimestamp.Zero, true, NodeId.None), null);

    private readonly LatestTimestamps _latest = new(core);

    /// <summary>Chooses the timestamp of the first page. With <paramref name="withRows"/>, a strong scan also asks for rows.</summary>
    public async Task<ScanStart> ChooseAsync(RequestState scope, ScanPageBuilder page, KeySpan span, ReadBound bound, bool withRows)
    {
        if (bound is ReadBound.StrongRead)
        {
            return await ChooseStrongAsync(scope, page, span, withRows);
        }

        FixedReadTimestamp pin;
        GeoError? error;
        if (bound is ReadBound.Bounded bounded)
        {
            (var ranges, error) = await CoverAsync(scope, page, span, bounded.LocalOnly);
            pin = default;
            if (error is null)
            {
                (pin, error) = await fixedReads.BoundedAsync(bounded, ranges, scope);
            }
        }
        else
        {
            (pin, error) = fixedReads.Named(bound, scope);
        }

        // An index has no entries for a time before it was built. A bounded read moves up to the first timestamp that the index has.
        if (error is null && pin.At < page.ReadableFrom)
        {
            (pin, error) = bound is not ReadBound.Bounded ? (pin, page.TooYoung())
                : pin.LocalOnly ? (pin, fixedReads.TooFresh(pin.At))
                : (pin with { At = page.ReadableFrom, AtLeaseholder = true }, null);
        }

        return new(pin, error);
    }

    /// <summary>
    /// Returns the timestamp of a later page. It takes precedence over that of the session: all pages are one read, and the session has
    /// seen later timestamps in other reads.
    /// </summary>
    public ScanStart Continue(ScanPageBuilder page, HlcTimestamp at, ReadBound bound)
    {
        var isLocalOnly = FixedTimestampReads.IsLocalOnly(bound);
        var consistency = $"at;ts={at}{(isLocalOnly ? ";local-only" : string.Empty)}";
        return new(new(at, isLocalOnly, consistency, 0, core.Host.Clock.WallMillis), at < page.ReadableFrom ? page.TooYoung() : null);
    }

    /// <summary>Makes the answer of a read at a timestamp.</summary>
    public GeoResult<T> Ok<T>(RequestState scope, T value, FixedReadTimestamp pin)
        where T : class
    {
        scope.AddTimestamp(pin.At);
        return scope.Ok(value, pin.Consistency, pin.At, pin.Consistency == "strong" ? 0 : fixedReads.StalenessMs(pin));
    }

    private async Task<ScanStart> ChooseStrongAsync(RequestState scope, ScanPageBuilder page, KeySpan span, bool withRows)
    {
        while (!scope.IsOver)
        {
            var (ranges, missing) = await CoverAsync(scope, page, span, localOnly: false);
            if (missing is not null)
            {
                return new(default, missing);
            }

            // With several partitions, the rows would be from different timestamps. They are read once there is one timestamp for all.
            withRows &= page.Partitions.IsEmpty;
            KeySpan[] places = [.. page.PlacesOf(span)];
            RequestState[] parts = [scope.Fork(), scope.Fork()];
            Task<CallEnd>[] calls =
            [
                withRows ? parts[0].FinishAsync(AskRows(parts[0], page, span)) : Task.FromResult(s_none),
                parts[1].FinishAsync(_latest.AskAsync(parts[1], [.. ranges.Select(range => (range, PartIn(range)))])),
            ];
            var ends = await Task.WhenAll(calls);
            scope.Join(parts);
            if (Failure(ends) is { } failed)
            {
                if (failed.Outcome is RangeOutcome.Moved)
                {
                    continue;
                }

                return new(default, failed.Error ?? CatalogReader.Unexpected(failed.Outcome));
            }

            var first = (RangeOutcome.Scanned)ends[0].Outcome!;

            // The rows may be from one half of a range that was split, and merged again before it answered about the time.
            var isOneRange = ranges is [var only] && !(core.Router.Find(core.View, only.Span.Start)?.MergeGeneration > only.Generation);
            var at = isOneRange && withRows ? first.ReadAt : Latest(ends);
            core.Host.TryObserve(at);
            var pin = new FixedReadTimestamp(at, false, "strong", 0, at.WallMillis, AtLeaseholder: true);
            return new(pin, null, first.ReadAt == at ? first : null);

            KeySpan PartIn(RangeDescriptor range) => Array.Find(places, place => place.Overlaps(range.Span)).Intersect(range.Span);
        }

        return new(default, GatewayServices.Deadline("the ranges of the scan kept changing until the deadline"));
    }

    private Task<CallEnd> AskRows(RequestState scope, ScanPageBuilder page, KeySpan span)
    {
        var scan = page.ScanOf(span, null);
        return page.Descending ? core.AskBeforeAsync(scope, span.End, scan) : core.AskAsync(scope, span.Start, scan);
    }

    private async Task<(List<RangeDescriptor> Ranges, GeoError? Error)> CoverAsync(
        RequestState scope, ScanPageBuilder page, KeySpan span, bool localOnly)
    {
        var all = new List<RangeDescriptor>();
        foreach (var place in page.PlacesOf(span))
        {
            List<RangeDescriptor> covering;
            GeoError? missing = null;
            if (!localOnly)
            {
                (covering, missing) = await SpansByRange.CoverAsync(core, scope, place);
            }
            else if (!core.Router.TryCover(core.View, place, out covering))
            {
                missing = fixedReads.TooFresh(HlcTimestamp.Zero);
            }

            if (missing is not null)
            {
                return (all, missing);
            }

            all.AddRange(covering);
        }

        return (all, null);
    }

    /// <summary>Returns the end of a call that has no rows and no timestamp, preferably one with an error; else null.</summary>
    public static CallEnd? Failure(CallEnd[] ends)
    {
        CallEnd? failed = null;
        foreach (var end in ends)
        {
            if (end.Outcome is not (RangeOutcome.Found or RangeOutcome.Scanned) && (failed is null || end.Error is not null))
            {
                failed = end;
            }
        }

        return failed;
    }

    private static HlcTimestamp Latest(CallEnd[] ends) => ends.Max(static end => end.Outcome switch
    {
        RangeOutcome.Found found => found.ReadAt,
        RangeOutcome.Scanned scanned => scanned.ReadAt,
        _ => HlcTimestamp.Zero,
    });
}
