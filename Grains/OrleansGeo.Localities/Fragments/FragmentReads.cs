namespace OrleansGeo.Localities;

/// <summary>
/// Makes the calls of a <see cref="FragmentScan"/>.
/// <para>
/// <b>A strong scan of several partitions</b> saves the round trip for its timestamp. Each leaseholder reads at a timestamp of its own,
/// which is at or above its acknowledged writes. It also tells since when its answer has been the same. So the lowest of these timestamps
/// serves for all, unless a range has changed after it, or has not read all its part. Then the scan moves up, and asks those ranges again
/// that have answered below it.
/// </para>
/// </summary>
internal sealed class FragmentReads(GatewayServices core, FixedTimestampReads fixedReads, ScanTimestamps timestamps)
{
    /// <summary>Test builds only: answers of different timestamps are combined although rows have changed between them.</summary>
    public const string BugMixesTimestamps = "fragments.mixes-timestamps";

    // Bounds the work that is lost if an answer cannot be used.
    private const int TrialRowsMax = 100_000;

    // A query may end without waiting for the calls that it has made ahead.
    private static readonly TimeSpan s_aheadTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>Chooses the timestamp, and makes the first calls. Returns null, or the error that ends the scan.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="scan">The scan. Unless the bound names the timestamp, it has one span in each partition.</param>
    /// <param name="page">The plan of that span.</param>
    /// <param name="span">The span, without a partition.</param>
    /// <param name="bound">The consistency.</param>
    public async Task<GeoError?> BeginAsync(RequestState scope, FragmentScan scan, ScanPageBuilder page, KeySpan span, ReadBound bound)
    {
        Divide(scan);

        // The ranges of one partition are near to each other, so it costs little to ask them for the timestamp first.
        var parts = scan.Partitions.Sum(static partition => partition.Parts.Count);
        if (bound is ReadBound.StrongRead
            && (parts == 1 || (scan is { ReadsAll: true, Partitions.Count: > 1 } && parts <= FragmentScan.PartsAtOnce))
            && await TryBeginStrongAsync(scope, scan) is var (isBegun, failed) && (isBegun || failed is not null))
        {
            return failed;
        }

        (scan.Pin, var error, _) = await timestamps.ChooseAsync(scope, page, span, bound, withRows: false);
        return error ?? await ContinueAsync(scope, scan);
    }

    /// <summary>Divides the partitions of a new scan by the ranges that this node knows.</summary>
    public void Divide(FragmentScan scan)
    {
        foreach (var partition in scan.Partitions)
        {
            partition.Divide(core.Router.TryCover(core.View, partition.Hull, out var ranges)
                ? ranges.Select(static range => range.Span)
                : [partition.Hull]);
        }
    }

    /// <summary>Makes the next calls. Returns null, or the error that ends the scan.</summary>
    public async Task<GeoError?> ContinueAsync(RequestState scope, FragmentScan scan)
    {
        if (scope.IsOver)
        {
            return GatewayServices.Deadline("the deadline passed during a scan; give it more time, or let it read fewer rows");
        }

        var calls = scan.Ahead ?? Ask(scope.Fork(), scan, isEarly: false);
        var (answers, error) = await calls.Answers;
        scope.Join([calls.Scope]);
        scan.Ahead = null;
        if (error is not null)
        {
            // Early calls have less time than the request, so they are repeated.
            return calls.Scope.IsAhead ? null : error;
        }

        for (var i = 0; i < answers.Length; i++)
        {
            calls.Calls[i].Part.Accept(calls.Calls[i].Operation, answers[i]);
            scope.Whole.Answers.AddRowsRead(calls.Scope.IsAhead ? answers[i] : null);
        }

        // A node that runs too many scans answers a costly one without beginning it.
        if (answers.Index().All(answer => answer.Item.Resume == calls.Calls[answer.Index].Operation.Span))
        {
            await core.BackOffAsync(scope, round: 1);
        }

        ReadAhead(scope, scan);
        return null;
    }

    // The replicas read the next rows while the query works on the last ones.
    private void ReadAhead(RequestState scope, FragmentScan scan)
    {
        if (scan.ReadsAll && scan.HasRest && Ask(scope.Fork(s_aheadTimeMax), scan, isEarly: true) is { Calls.Length: > 0 } calls)
        {
            scan.Ahead = calls;
        }
    }

    private FragmentCalls Ask(RequestState part, FragmentScan scan, bool isEarly)
    {
        part.IsAhead = isEarly;
        fixedReads.RequireSchemaAt(part, scan.Table, scan.Pin.At);
        var calls = scan.NextCalls(scan.Pin.At, isEarly);
        return new(part, calls, part.FinishAsync(AskAsync(part, calls, scan.Pin)));
    }

    private async Task<(bool IsBegun, GeoError? Error)> TryBeginStrongAsync(RequestState scope, FragmentScan scan)
    {
        var calls = scan.StrongCalls();
        for (var i = 0; i < calls.Length && calls.Length > 1; i++)
        {
            calls[i].Operation = calls[i].Operation with { Fragment = calls[i].Operation.Fragment! with { SkippedMax = TrialRowsMax } };
        }

        // After a split that this node does not know, no answer speaks for the writes to the other half.
        var (answers, error) = await AskAsync(scope, calls, pin: null);
        if (error is not null || !Array.TrueForAll(answers, static answer => answer.Result is { HasWholeSpan: true }))
        {
            return (false, error);
        }

        var at = HlcTimestamp.Later(
            answers.Min(static answer => answer.ReadAt),
            answers.Max(static answer => answer.Resume is null ? answer.Result!.UnchangedSince : answer.ReadAt));
        core.Host.TryObserve(at);
        scan.Pin = new(at, false, "strong", 0, at.WallMillis, AtLeaseholder: true);
        for (var i = 0; i < answers.Length; i++)
        {
            if (answers[i].ReadAt >= at || PlantedBug.Is(BugMixesTimestamps))
            {
                calls[i].Part.Accept(calls[i].Operation, answers[i]);
            }
        }

        ReadAhead(scope, scan);
        return (true, null);
    }

    // There are no answers if a call has failed.
    private async Task<(RangeOutcome.Scanned[] Answers, GeoError? Error)> AskAsync(
        RequestState scope, (ScanPart Part, RangeOperation.Scan Operation)[] calls, FixedReadTimestamp? pin)
    {
        var ends = await scope.InParallelAsync(calls, (fork, call) => AskAsync(fork, call.Operation, pin));
        return ScanTimestamps.Failure(ends) is { } failed
            ? ([], failed.Error ?? CatalogReader.Unexpected(failed.Outcome))
            : (Array.ConvertAll(ends, static end => (RangeOutcome.Scanned)end.Outcome!), null);
    }

    private async Task<CallEnd> AskAsync(RequestState scope, RangeOperation.Scan scan, FixedReadTimestamp? pin)
    {
        var route = scan.Descending ? scan.Span.End : scan.Span.Start;
        CallEnd end;
        do
        {
            if (pin is { } known)
            {
                end = await fixedReads.AskAsync(scope, route, scan.Descending, known, scan);
            }
            else if (scan.Descending)
            {
                end = await core.AskBeforeAsync(scope, route, scan);
            }
            else
            {
                end = await core.AskAsync(scope, route, scan);
            }
        }
        while (end.Outcome is RangeOutcome.Moved && !scope.IsOver);
        return end;
    }
}

/// <summary>One round of calls of a <see cref="FragmentScan"/>. They change nothing in the scan until it accepts their answers.</summary>
internal sealed record FragmentCalls(
    RequestState Scope,
    (ScanPart Part, RangeOperation.Scan Operation)[] Calls,
    Task<(RangeOutcome.Scanned[] Answers, GeoError? Error)> Answers);
