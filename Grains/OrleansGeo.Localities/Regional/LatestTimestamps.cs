namespace OrleansGeo.Localities;

/// <summary>
/// Finds a timestamp at or above all acknowledged writes to some parts of ranges. Each node gets one request for all ranges that it is
/// thought to serve. A range for which it has no answer is then asked on its own, with the usual retries.
/// <para>
/// A range is asked about every key of its part. A transaction may have committed at a later time than the range knows, and only a request
/// that waits for the transaction's intents learns of that.
/// </para>
/// </summary>
internal sealed class LatestTimestamps(GatewayServices core)
{
    /// <summary>Test builds only: ranges for which a node has no answer are left out.</summary>
    public const string BugSkipsUnanswered = "scans.skips-unanswered-ranges";

    // The node answers after three quarters of this time with what it has.
    private const long WorkMicros = 2_000_000;

    /// <summary>Returns a <see cref="RangeOutcome.Found"/> with the timestamp, or the end of a call that has none.</summary>
    public async Task<CallEnd> AskAsync(RequestState scope, IReadOnlyList<(RangeDescriptor Range, KeySpan Span)> parts)
    {
        var groups = parts.GroupBy(part => NodeOf(part.Range)).Select(static group => (Node: group.Key, Parts: group.ToArray())).ToArray();
        return Latest(await scope.InParallelAsync(groups, (fork, group) => group.Node.IsSome && group.Parts.Length > 1
            ? AskNodeAsync(fork, group.Node, group.Parts)
            : AskEachAsync(fork, group.Parts)));
    }

    private static CallEnd Latest(CallEnd[] ends) =>
        ScanTimestamps.Failure(ends) ?? ends.MaxBy(static end => ((RangeOutcome.Found)end.Outcome!).ReadAt);

    private static RangePart PartOf(RequestState scope, RangeDescriptor range, KeySpan span)
    {
        var asked = scope.Schema.Tables?.WithVersion(
            range, new RangeOperation.LatestTimestamp(span), scope.Schema.IsReliedOn, isStale: false);
        return new(range.Id, span, range.Generation, (asked as RangeOperation.Versioned)?.SchemaVersion ?? 0);
    }

    // The node that the first attempt of a read of the range would go to; none if it cannot be asked about several.
    private NodeId NodeOf(RangeDescriptor range)
    {
        var node = core.ReadReplicas.Of(range) is { IsSome: true } regional ? regional
            : core.Router.TryGetLeaseholder(range.Id, out var cached) ? cached
            : core.Host.LeaderHint(range.Id) is { IsSome: true } known ? known
            : LeaseholderGuess.Of(core, range);
        return core.Host.IsLive(node) ? node : NodeId.None;
    }

    private async Task<CallEnd> AskEachAsync(RequestState scope, (RangeDescriptor Range, KeySpan Span)[] parts) =>
        Latest(await scope.InParallelAsync(
            parts, (fork, part) => core.AskAsync(fork, part.Span.Start, new RangeOperation.LatestTimestamp(part.Span))));

    private async Task<CallEnd> AskNodeAsync(RequestState scope, NodeId node, (RangeDescriptor Range, KeySpan Span)[] parts)
    {
        var ask = new RangeOperation.LatestTimestamps([.. parts.Select(part => PartOf(scope, part.Range, part.Span))]);
        var patience = TimeSpan.FromMicroseconds(WorkMicros + (3 * core.RttMicros(node)));
        CallResult result;
        using (scope.Whole.TimeCall(ask, parts[0].Range.Id, node))
        {
            var timeout = patience < scope.Remaining / 2 ? patience : scope.Remaining / 2;
            result = await core.Host.CallAsync(node, parts[0].Range.Id, ask, timeout, scope.Cancellation);
        }

        if (result.Outcome is not RangeOutcome.TimestampsFound found)
        {
            return await AskEachAsync(scope, parts);
        }

        scope.Cost.AddHops(result.Path);
        scope.Cost.SetServer(node, core.ReadReplicas.Of(parts[0].Range) == node ? core.Host.LeaderHint(parts[0].Range.Id) : node);
        var answered = new CallEnd(new RangeOutcome.Found([], found.Latest, true, node), null);
        if (found.Unanswered.IsEmpty || PlantedBug.Is(BugSkipsUnanswered))
        {
            return answered;
        }

        foreach (var (position, hint) in found.Unanswered.Where(static part => part.Hint.IsSome))
        {
            core.Router.NoteLeaseholder(parts[position].Range.Id, hint);
        }

        return Latest([answered, await AskEachAsync(scope, [.. found.Unanswered.Select(part => parts[part.Position])])]);
    }
}
