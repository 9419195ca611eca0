using System.Diagnostics;
using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Silos;

namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>Runs a mix of requests on three silos for a long time. On the way, one silo is killed, and a new one replaces it.</summary>
internal sealed class SoakBench(SiloBenchOptions options, SiloCluster cluster, SoakLoad load)
{
    // After the second sixth, with which the last one is compared.
    private const double KillShare = 0.35;
    private const int SamplesMax = 360;

    // Three replicas, their new versions, and room for compactions.
    private const long DiskFactor = 5;

    private static readonly TimeSpan s_fillInterval = TimeSpan.FromSeconds(5);

    private readonly Stopwatch _clock = new();
    private readonly Dictionary<BenchSilo, long> _elections = [];
    private double _killedAt;
    private double? _replacedAt;

    private double Now => _clock.Elapsed.TotalSeconds;

    /// <summary>Returns false if a criterion is not met.</summary>
    public static async Task<bool> RunAsync(SiloBenchOptions options, CancellationToken cancellation)
    {
        var rows = new SoakRows(options.DataMb * (1_000_000 / SoakRows.ValueBytes));
        Print($"## bench soak\n\nThree silos with {options.MemoryMb} MiB each on {Environment.ProcessorCount} cores.");
        Print($"{rows.Count:N0} rows of 1 kB, and {options.Clients} clients over REST for {options.Seconds} s: {SoakLoad.Mix}.\n");
        using var folder = new BenchFolder(options.Dir);
        var freeMb = new DriveInfo(Directory.CreateDirectory(folder.Path).FullName).AvailableFreeSpace / 1_000_000;
        if (freeMb < DiskFactor * options.DataMb)
        {
            throw new BenchFailedException(
                $"The run needs {DiskFactor * options.DataMb} MB in {folder.Path}, but {freeMb} are free. Change --dir or --data-mb.");
        }

        using var cluster = new SiloCluster(folder.Path, options.Silo, options.MemoryMb) { SiloOptions = TurnProfile.SiloOptions };
        await cluster.StartAsync(cancellation);
        var load = new SoakLoad(cluster, rows, options.Clients);
        var bench = new SoakBench(options, cluster, load);
        await bench.FillAsync(cancellation);
        var record = await bench.MeasureAsync(cancellation);
        SoakChart.Create(record).Save(options.Plot);
        Print($"The plot is in {options.Plot}. Verifying all rows at {load.Targets[^1].Name}.\n");
        await load.VerifyAsync(load.Targets[^1], cancellation);
        var criteria = SoakCriteria.Judge(record with { Rows = rows.Count, WrongRows = load.WrongRows });
        Print($"| criterion | measured | |\n|---|---|---|");
        foreach (var criterion in criteria)
        {
            Print($"| {criterion.What} | {criterion.Measured} | {(criterion.IsMet ? "met" : "NOT MET")} |");
        }

        TurnProfile.Print(cluster.Silos);
        return criteria.All(static criterion => criterion.IsMet);
    }

    private static void Print(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private async Task FillAsync(CancellationToken cancellation)
    {
        _clock.Start();
        var (fill, samples) = (load.FillAsync(cancellation), new List<SoakSample>());
        do
        {
            await fill.WaitAsync(s_fillInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            samples.Add(await SampleAsync(samples.Count == 0 ? 0 : samples[^1].To, cancellation));
        }
        while (!fill.IsCompleted);
        await fill;
        var (failures, elections) = (samples.Sum(static sample => sample.Failures), samples.Sum(static sample => sample.Elections));
        Print($"Loaded in {Now:F0} s, with {failures} failed requests and {elections} elections.");
    }

    private async Task<SoakRecord> MeasureAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _clock.Restart();
        var (mix, fault) = (load.RunAsync(() => Now < options.Seconds, ended.Token), ReplaceNodeAsync(ended.Token));
        var samples = new List<SoakSample>();
        try
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(Math.Max(1, options.Seconds / SamplesMax)));
            while (Now < options.Seconds && !mix.IsFaulted && !fault.IsFaulted && await timer.WaitForNextTickAsync(cancellation))
            {
                samples.Add(await SampleAsync(samples.Count == 0 ? 0 : samples[^1].To, cancellation));
            }

            await (fault.IsFaulted ? fault : mix);
        }
        catch (BenchFailedException) when (samples.Count > 0)
        {
            SoakChart.Create(RecordOf(samples)).Save(options.Plot);
            throw;
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(mix, fault).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return RecordOf(samples);
    }

    private SoakRecord RecordOf(List<SoakSample> samples) =>
        new(options.Seconds, (long)options.MemoryMb << 20, [.. samples]) { KilledAt = _killedAt, ReplacedAt = _replacedAt };

    private async Task<SoakSample> SampleAsync(double from, CancellationToken cancellation)
    {
        var elections = await TakeElectionsAsync(cancellation);
        var (to, (latencies, failures)) = (Now, load.TakeResults());
        if (failures.Count > 0)
        {
            Print($"At {to:F0} s: {failures.Count} failed requests. The first: {failures[0]}");
        }

        if (elections > 0)
        {
            Print($"At {to:F0} s: {elections} elections.");
        }

        var silos = ImmutableArray.CreateBuilder<SiloSample>();
        foreach (var silo in cluster.Silos)
        {
            if (silo.ResidentBytes() is { } memory)
            {
                silos.Add(new(silo.Name, memory, silo.DiskBytes()));
            }
            else if (silo.IsStarted)
            {
                throw new BenchFailedException($"{silo.Name} has ended by itself after {to:F0} s:\n{silo.LogTail}");
            }
        }

        return new(from, to, latencies, failures.Count, elections, silos.ToImmutable());
    }

    // The elections since the last call. If a silo does not answer, they are unknown, and the next call counts them.
    private async Task<long?> TakeElectionsAsync(CancellationToken cancellation)
    {
        var silos = cluster.Silos.Where(static silo => silo.IsStarted).ToList();
        var totals = await Task.WhenAll(silos.Select(silo => silo.MetricAsync("orleansgeo_replication_elections_total", "", cancellation)));
        if (totals.Contains(null))
        {
            return null;
        }

        var before = _elections.Values.Sum();
        foreach (var (silo, total) in silos.Zip(totals))
        {
            _elections[silo] = (long)total!.Value;
        }

        return _elections.Values.Sum() - before;
    }

    // As an operator would: the lost node is decommissioned, so that its replicas are rebuilt at once.
    private async Task ReplaceNodeAsync(CancellationToken cancellation)
    {
        _killedAt = options.Seconds * KillShare;
        await Task.Delay(TimeSpan.FromSeconds(_killedAt), cancellation);
        var (first, lost) = (cluster.Silos[0], cluster.Silos[^1]);
        _killedAt = Now;
        lost.Kill();
        load.Targets = load.Targets.Remove(lost);
        Directory.Delete(lost.Data, recursive: true);
        var joined = await cluster.JoinAsync(lost.Zone, cancellation);
        load.Targets = load.Targets.Add(joined);
        while (!await first.PostAsync($"v1/nodes/{lost.Name}/decommission", cancellation))
        {
            await Task.Delay(500, cancellation);
        }

        while (!await IsReplacedAsync(first.Client.Store, lost, cancellation))
        {
            await Task.Delay(1_000, cancellation);
        }

        _replacedAt = Now;
    }

    private static async Task<bool> IsReplacedAsync(IGeoStore store, BenchSilo lost, CancellationToken cancellation) =>
        (await store.ListNodesAsync(SiloCluster.Patient, cancellation)).Value is { } nodes
        && nodes.Items.All(node => node.Name != lost.Name || node.Standing == "left")
        && (await store.ListRangesAsync(null, SiloCluster.Patient, cancellation)).Value is { } ranges
        && ranges.Items.All(static range => range.GoalMet);
}
