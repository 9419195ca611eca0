using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Verification;

/// <summary>
/// Compares the replicas of the ranges that this node leads, once in each period. It also returns to the ranges in which it has found a
/// difference, so that its alert ends with the difference. The order is random, so that a node that restarts often reaches all ranges too.
/// </summary>
internal sealed class BackgroundVerification(GatewayServices core, KnownDifferences known) : IPeriodicTask
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    private long _roundBegan = core.Host.Time.GetTimestamp();
    private long _waitMicros = VerificationPace.FirstRoundMicros(core.Host.Verification.PeriodMicros);
    private Queue<RangeId> _ranges = [];
    private long _roundBytes;

    public bool RunsOnEveryNode => true;

    private long PeriodMicros => core.Host.Verification.PeriodMicros;

    public Task StartStep()
    {
        if (PeriodMicros == 0)
        {
            return Task.CompletedTask;
        }

        if (_ranges.Count == 0 && core.Host.Time.GetElapsedTime(_roundBegan).TotalMicroseconds >= _waitMicros)
        {
            BeginRound();
        }

        return _ranges.TryDequeue(out var id) && core.Router.ById(core.View, id) is { } range ? CompareAsync(range) : Task.CompletedTask;
    }

    private void BeginRound()
    {
        RangeId[] ranges =
        [
            .. core.View.RangesByStart.Values.Select(static range => range.Id).Where(id => core.Host.LeaderHint(id) == core.Host.Self.Id)
                .Union(known.All().Select(static replica => replica.Range)),
        ];
        core.Host.Prng.Shuffle<RangeId>(ranges);
        (_ranges, _roundBytes) = (new(ranges), ranges.Length * Math.Min(core.Host.Verification.RangeBytes, int.MaxValue));
        (_roundBegan, _waitMicros) = (core.Host.Time.GetTimestamp(), PeriodMicros);
    }

    private async Task CompareAsync(RangeDescriptor range)
    {
        var comparison = new RangeComparison(core, known, range, VersionPosition.Before(range.Span.Start));
        while (!comparison.IsDone)
        {
            var before = comparison.Bytes;
            await comparison.StepAsync(new(core.Host, s_options, HlcTimestamp.Zero, CancellationToken.None));
            var restMicros = VerificationPace.RestMicros(PeriodMicros, comparison.Bytes - before, _roundBytes);
            await Task.Delay(TimeSpan.FromMilliseconds(1 + (restMicros / 1_000)), core.Host.Time);
        }
    }
}
