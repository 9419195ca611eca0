namespace OrleansGeo.Ranges;

/// <summary>Answers the requests for the timestamps of several ranges of this node.</summary>
internal static class NodeTimestamps
{
    /// <inheritdoc cref="RangeOperation.ConfirmLeases"/>
    public static RangeOutcome.TimestampsFound Confirm(Node node, RangeOperation.ConfirmLeases ask)
    {
        var lacking = ImmutableArray.CreateBuilder<UnansweredPart>();
        foreach (var (position, part) in ask.Parts.Index())
        {
            var replica = node.Replicas.GetValueOrDefault(part.Range);
            if (replica is not { Stopped: false, MergeState.IsFrozen: false, Descriptor: { } range }
                || !range.Span.Contains(part.Span) || !replica.MayServe())
            {
                lacking.Add(new(position, replica?.Core.Leader ?? NodeId.None));
            }
            else if (ask.SkipsIntents && replica.Data.Intents.Count > 0)
            {
                lacking.Add(new(position, node.Id));
            }
        }

        return new(node.Clock.Now(), lacking.DrainToImmutable());
    }

    /// <summary>Answers <see cref="RangeOperation.LatestTimestamps"/> by asking each replica of this node as the caller would.</summary>
    public static async Task AnswerAsync(Node node, Caller caller, ImmutableArray<RangePart> parts)
    {
        // Answer in time, also if some ranges still wait for transactions.
        var now = node.Clock.Mono();
        var until = now.AddMicros(caller.MicrosLeft(now) / 4 * 3);
        var calls = new Task<CallResult>[parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            if (i > 0 && i % OperationWeights.LightMax == 0)
            {
                await Task.Yield();
            }

            var timeout = TimeSpan.FromMicroseconds(Math.Max(1_000, until.Micros - node.Clock.Mono().Micros));
            calls[i] = node.Calls.CallDirectlyAsync(
                caller.From, parts[i].Range, OperationOf(parts[i]), timeout, null, CancellationToken.None);
        }

        var results = await Task.WhenAll(calls);
        var latest = results.Max(static result => (result.Outcome as RangeOutcome.Found)?.ReadAt) ?? HlcTimestamp.Zero;
        var unanswered = results.Index().Where(static one => one.Item.Outcome is not RangeOutcome.Found).Select(static one =>
            new UnansweredPart(one.Index, (one.Item.Outcome as RangeOutcome.NotLeaseholder)?.Hint ?? NodeId.None));
        node.Reply(caller, new RangeOutcome.TimestampsFound(latest, [.. unanswered]));
    }

    private static RangeOperation.Versioned OperationOf(RangePart part) =>
        new(part.SchemaVersion, new RangeOperation.Routed(part.Generation, new RangeOperation.LatestTimestamp(part.Span)));
}
