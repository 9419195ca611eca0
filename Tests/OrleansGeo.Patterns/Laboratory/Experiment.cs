using OrleansGeo.Hosting;

namespace OrleansGeo.Patterns;

/// <summary>The result of one pattern under the workload and the faults.</summary>
/// <param name="FinalRows">The rows after the run, which the users of all regions read alike.</param>
/// <param name="LagMicros">The longest replication lag before the first fault.</param>
internal sealed record Run(
    Pattern Pattern, History History, IReadOnlyDictionary<string, ImmutableSortedSet<string>> FinalRows, long LagMicros);

/// <summary>Runs a pattern under the load of <see cref="Shop"/> through <see cref="Fault.Series"/>.</summary>
internal static class Experiment
{
    /// <summary>The time that a person needs to react to a fault or a return. Real people need minutes.</summary>
    public const int ReactionSeconds = 10;

    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(6);

    /// <summary>The duration of the load.</summary>
    public static int Seconds => Fault.Series[^1].UntilSeconds;

    /// <summary>Runs patterns side by side, each on a thread of its own.</summary>
    public static async Task<ImmutableArray<Run>> RunAsync(IEnumerable<Pattern> patterns, ulong seed) =>
    [
        .. await Task.WhenAll(patterns.Select(pattern => Task.Factory.StartNew(
            () => Run(pattern, seed), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))),
    ];

    public static Run Run(Pattern pattern, ulong seed)
    {
        var lab = new Lab(pattern, seed);
        for (var region = 0; region < Places.Regions.Length; region++)
        {
            foreach (var (at, request) in Shop.Requests(seed, region, Seconds))
            {
                var balancer = lab.Balancers[region];
                lab.World.After(at, "a user", () => balancer.Machine.Begin(() => CallAsync(lab, balancer, request)));
            }
        }

        var lag = pattern.MeasureLag(lab, TimeSpan.FromSeconds(Fault.Series[0].FromSeconds));

        // A fault begins at a random moment of its first second. At a fixed moment it would always meet the same phase of a shipment.
        var prng = new Prng(seed);
        foreach (var fault in Fault.Series)
        {
            Play(lab, fault, prng.Below(1_000_000L));
        }

        lab.RunFor(s_settleTime);
        return new(pattern, lab.History, ReadFinalRows(lab), lag);
    }

    private static void Play(Lab lab, Fault fault, long lateMicros)
    {
        RunUntil(fault.FromSeconds);
        var victims = fault.Victims(lab.Pattern);
        lab.Crash(victims);
        if (fault.Kind == FaultKind.Cut)
        {
            lab.Network.Partition(WanSide.Regions(Places.Home), CutDirection.Both);
        }

        RunUntil(fault.FromSeconds + ReactionSeconds);
        lab.Pattern.Repair(lab, fault);
        RunUntil(fault.UntilSeconds);
        if (fault.Kind != FaultKind.Disk)
        {
            lab.Network.HealAll();
            lab.Start(victims);
            RunUntil(fault.UntilSeconds + ReactionSeconds);
            lab.Pattern.FailBack(lab);
        }

        void RunUntil(int seconds) => lab.World.RunFor((seconds * 1_000_000L) + lateMicros - lab.NowMicros);
    }

    private static async Task CallAsync(Lab lab, LoadBalancer balancer, Request request)
    {
        var sent = lab.NowMicros;
        var (answer, server) = await balancer.SendAsync(request);
        lab.History.Calls.Add(new(Places.Of(balancer.Machine.Id).Region, request, sent, lab.NowMicros, answer, server));
    }

    // Losses are counted from what users can read at the end, not from what servers report.
    private static SortedDictionary<string, ImmutableSortedSet<string>> ReadFinalRows(Lab lab)
    {
        var rows = new SortedDictionary<string, ImmutableSortedSet<string>>(StringComparer.Ordinal);
        var keys = lab.History.Calls.Select(static call => call.Request.Key).Distinct().Order(StringComparer.Ordinal);
        foreach (var some in keys.Chunk(200))
        {
            foreach (var balancer in lab.Balancers)
            {
                var reads = some.Select(key => balancer.SendAsync(new(RequestKind.Read, key)));
                var answers = lab.Run(balancer.Machine, () => Task.WhenAll(reads));
                foreach (var (key, (answer, server)) in some.Zip(answers))
                {
                    if (answer.Outcome != Outcome.Done || (!rows.TryAdd(key, answer.Row) && !rows[key].SetEquals(answer.Row)))
                    {
                        throw new SimFailureException($"{lab.Pattern.Name}: {server} disagrees about {key} at the end");
                    }
                }
            }
        }

        return rows;
    }
}
