using System.Diagnostics;
using OrleansGeo.Benchmarks.Application;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>The workloads on one silo. Each runs once to warm up, and then with new numbers to be measured.</summary>
internal sealed class ProviderWorkloads(
    ProviderBenchOptions options, ProviderStore store, ApplicationSilo silo, CancellationToken cancellation)
{
    public const int WarmUpMax = 20_000;

    private const int Grains = 20_000;
    private const int Messages = 50_000;
    private const int SampleRegistrations = 3_000;

    // Silo and store count as quiet below this share of one core.
    private const double QuietShare = 0.25;

    // The reminders of OrleansGeo are read ahead of their time. That work belongs to the ticks.
    private static readonly TimeSpan s_beforeDue = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_quietPeriod = TimeSpan.FromSeconds(1);

    private readonly ProcessTimes _silo = new([silo.Id]);
    private readonly ProcessTimes _store = new(store.Processes);
    private int _nextNumber;

    private TimeSpan QuietLimit => TimeSpan.FromSeconds(Math.Max(2, options.Scaled(20)));

    // A silo of OrleansGeo would repeat a tick whose claim has expired.
    private TimeSpan RepeatLimit => TimeSpan.FromSeconds(Math.Max(1, options.Reduced(30)));

    /// <summary>Measures one kind of calls. Registrations are followed by their ticks.</summary>
    public async Task<IReadOnlyList<ProviderResult>> RunAsync(CallKind kind)
    {
        var count = options.Scaled(kind is CallKind.Publish or CallKind.Write ? Messages : Grains);
        if (kind == CallKind.Register)
        {
            return await RunTicksAsync(count);
        }

        (await MeasureAsync(kind, Math.Min(count, WarmUpMax))).RequireSuccess();
        return [await MeasureAsync(kind, count)];
    }

    /// <summary>Measures the silo and the store for a time in which they get no calls.</summary>
    public async Task<IdleResult> MeasureIdleAsync(int reminders, TimeSpan duration)
    {
        await WaitForQuietAsync(TimeSpan.FromSeconds(Math.Max(2, options.Reduced(120))));
        var start = Sample();
        await Task.Delay(duration, cancellation);
        var end = Sample();
        return new(store.Name, reminders, end.At - start.At, end.Silo - start.Silo, end.Store - start.Store, silo.Memory, silo.PeakMemory);
    }

    /// <summary>Makes calls that are not measured, and fails if one of them does.</summary>
    public async Task PrepareAsync(Calls calls)
    {
        if (await silo.CallAsync(calls, cancellation) is { Failed: > 0 } outcome)
        {
            throw new BenchFailedException($"{store.Name}: {outcome.Failed} calls of the kind {calls.Kind} failed: {outcome.FirstFailure}");
        }
    }

    private async Task<ProviderResult> MeasureAsync(CallKind kind, int count)
    {
        var calls = Next(kind, count);
        if (kind == CallKind.Load)
        {
            await PrepareAsync(calls with { Kind = CallKind.Store });
        }

        await WaitForQuietAsync(QuietLimit);
        var start = Sample();
        await silo.CallAsync(calls, cancellation);
        var answered = DateTimeOffset.UtcNow;
        await silo.WaitForArrivalsAsync(count, cancellation);
        await WaitForQuietAsync(QuietLimit);
        var outcome = await silo.ReadOutcomeAsync(cancellation);
        return ResultOf(ProviderResult.NameOf(kind), count, start, outcome.LastAt > answered ? outcome.LastAt : answered) with
        {
            Outcome = outcome,
            MayRepeat = kind == CallKind.Publish,
        };
    }

    // The due time must be chosen before the registrations, so their speed is measured first, with reminders that never tick.
    private async Task<IReadOnlyList<ProviderResult>> RunTicksAsync(int count)
    {
        var (sample, tomorrow) = (Math.Min(count, SampleRegistrations), DateTimeOffset.UtcNow.AddDays(1));
        await PrepareAsync(Next(CallKind.Register, sample) with { Due = tomorrow });
        var clock = Stopwatch.StartNew();
        await PrepareAsync(Next(CallKind.Register, sample) with { Due = tomorrow });
        var (registrations, ticks) = await MeasureTicksAsync(Math.Min(count, WarmUpMax), clock.Elapsed / sample);
        ticks.RequireSuccess();
        (registrations, ticks) = await MeasureTicksAsync(count, registrations.Duration / registrations.Count);
        return [registrations, ticks];
    }

    private async Task<(ProviderResult Registrations, ProviderResult Ticks)> MeasureTicksAsync(int count, TimeSpan registration)
    {
        await WaitForQuietAsync(QuietLimit);
        var start = Sample();
        var due = start.At + (registration * count * 2) + s_beforeDue + TimeSpan.FromSeconds(Math.Max(5, options.Reduced(10)));
        var (measuredFrom, calls) = (due - s_beforeDue, Next(CallKind.Register, count) with { Due = due });
        await PrepareAsync(calls);
        var registered = DateTimeOffset.UtcNow;
        if (registered > measuredFrom)
        {
            throw new BenchFailedException(
                $"{store.Name}: the registrations took more than twice the expected time, and ended too late. Run it on an idle machine.");
        }

        await WaitForQuietAsync(measuredFrom - registered - s_quietPeriod);
        var registrations = ResultOf("registrations of reminders", count, start, registered);
        await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (measuredFrom - DateTimeOffset.UtcNow).Ticks)), cancellation);
        start = Sample() with { At = due };
        await silo.WaitForArrivalsAsync(count, cancellation);
        await WaitForQuietAsync(QuietLimit);
        var last = (await silo.ReadOutcomeAsync(cancellation)).LastAt;
        var ticks = ResultOf("ticks", count, start, last > due ? last : DateTimeOffset.UtcNow);
        await Task.Delay(RepeatLimit, cancellation);
        return (registrations, ticks with { Outcome = await silo.ReadOutcomeAsync(cancellation) });
    }

    // Providers and stores leave work for later, such as deleting events that were delivered. It counts for the calls that caused it.
    private async Task WaitForQuietAsync(TimeSpan limit)
    {
        var (clock, used) = (Stopwatch.StartNew(), _silo.Total() + _store.Total());
        while (clock.Elapsed < limit)
        {
            await Task.Delay(s_quietPeriod, cancellation);
            (var before, used) = (used, _silo.Total() + _store.Total());
            if (used - before < s_quietPeriod * QuietShare)
            {
                return;
            }
        }
    }

    private Calls Next(CallKind kind, int count)
    {
        _nextNumber += count;
        return new(kind, _nextNumber - count, count);
    }

    private ProviderResult ResultOf(string workload, int count, Usage start, DateTimeOffset end)
    {
        var now = Sample();
        return new(workload, store.Name, count, end - start.At, now.Silo - start.Silo, now.Store - start.Store, silo.PeakMemory);
    }

    private Usage Sample() => new(_silo.Total(), _store.Total(), DateTimeOffset.UtcNow);

    private sealed record Usage(TimeSpan Silo, TimeSpan Store, DateTimeOffset At);
}
