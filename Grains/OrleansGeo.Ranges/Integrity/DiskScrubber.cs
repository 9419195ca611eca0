using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Verifies the data files of the node once in each period, so that damage is found while the other replicas are intact. Damage stops the
/// node. The order is random, so that a node that restarts often reaches all files too.
/// </summary>
internal sealed class DiskScrubber(Node node)
{
    private long PeriodMicros => node.Options.VerifyMicros;

    public void Start()
    {
        if (PeriodMicros > 0)
        {
            node.Timers.At(node.Clock.Mono().AddMicros(VerificationPace.FirstRoundMicros(PeriodMicros)), BeginRound);
        }
    }

    private void BeginRound()
    {
        StoragePart[] parts = [.. node.Storage.ListParts()];
        node.Prng.Shuffle<StoragePart>(parts);
        _ = StepAsync(new(parts), parts.Sum(static part => part.Bytes), node.Clock.Mono().AddMicros(PeriodMicros));
    }

    private async Task StepAsync(Queue<StoragePart> parts, long roundBytes, MonoTime nextRound)
    {
        if (!parts.TryDequeue(out var part))
        {
            node.Timers.At(nextRound, BeginRound);
            return;
        }

        try
        {
            var isVerified = await node.Storage.VerifyAsync(part);
            var bytes = isVerified ? part.Bytes : 0;
            node.Counters.StorageBytesVerified += bytes;
            node.Timers.At(
                node.Clock.Mono().AddMicros(VerificationPace.RestMicros(PeriodMicros, bytes, roundBytes)),
                () => _ = StepAsync(parts, roundBytes, nextRound));
        }
        catch (Exception failure)
        {
            node.Fail(failure);
        }
    }
}
