using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>Measures the puts in each second of three silos that have just started, and so still compile their code.</summary>
internal static class WarmBench
{
    /// <summary>The first argument of the program.</summary>
    public const string Command = "warm";

    private const string Usage = """
        usage: bench warm [options]
          puts in each second of three silos that have just started; their steady speed is that of the last quarter
          --silo A,B,...       folders with a published geo-silo, one column each (the build of the benchmark, which is not precompiled)
          --through WORD       orleans or rest (orleans)
          --seconds N          length of the load, at least 12 (60)
          --warmup N           seconds for which the clients use other silos first, to compile their own code (15)
          --clients N          closed-loop clients (64)
          --dir DIR            where the silos keep their data; emptied folders are deleted at the end (artifacts/bench)
        """;

    private const int SecondsMin = 12;
    private const int Rows = 10_000;

    /// <summary>Runs the benchmark with the arguments after its name, and returns the exit code.</summary>
    public static async Task<int> MainAsync(string[] args)
    {
        var pairs = args.Chunk(2).ToLookup(static pair => pair is ["--silo" or "--through", _] ? pair[0] : null);
        string?[] silos = pairs["--silo"].LastOrDefault()?[1].Split(',').Select(Path.GetFullPath).ToArray() ?? new string?[1];
        var word = pairs["--through"].LastOrDefault()?[1] ?? "orleans";
        string[] shared = ["kv", "--seconds", "60", "--warmup", "15", "--clients", "64", .. pairs[null].SelectMany(static pair => pair)];
        if (word is not ("orleans" or "rest") || BenchOptions.Parse(shared, TextWriter.Null) is not { Seconds: >= SecondsMin } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }

        using var interrupted = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);
        try
        {
            await RunAsync(silos, PeerInterface.All.Single(one => one.Word == word), options, interrupted.Token);
            return 0;
        }
        catch (Exception failure) when (failure is BenchFailedException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync(failure.Message);
            return 1;
        }

        void Interrupt(PosixSignalContext signal)
        {
            signal.Cancel = true; // The program must first end its silos.
            interrupted.Cancel();
        }
    }

    private static async Task RunAsync(string?[] silos, PeerInterface through, BenchOptions options, CancellationToken cancellation)
    {
        if (Array.Find(silos, static silo => silo is not null && !GeoServers.IsPublishedIn(silo)) is { } missing)
        {
            throw new BenchFailedException($"{missing} has no OrleansGeo.Silo: publish Silo/OrleansGeo.Silo into it");
        }

        await MeasureAsync(silos[0], through, options with { Seconds = options.WarmupSeconds }, cancellation);
        var runs = new List<Run>();
        foreach (var silo in silos)
        {
            runs.Add(await MeasureAsync(silo, through, options, cancellation));
        }

        Report.Title(Command, options, $"Puts of {options.Clients[0]} clients through {through.Protocol} on three new silos.");
        Console.WriteLine($"\n| | {string.Join(" | ", silos.Select(static silo => Path.GetFileName(silo) ?? "built"))} |");
        Console.WriteLine($"|---|{string.Concat(silos.Select(static _ => "---:|"))}");
        for (var second = 0; second < options.Seconds; second++)
        {
            Line($"second {second + 1}", run => run.Puts[second]);
        }

        Line("steady, per second", static run => run.Steady);
        Line("seconds 6 to 8, percent of steady", static run => 100 * run.Puts[5..8].Average() / run.Steady);
        Line("CPU us of the silos for a steady put", static run => run.SteadyCpuMicros);
        Line("ms from the start until a table is ready", static run => run.ReadyMs);

        void Line(string what, Func<Run, double> value) => Console.WriteLine(
            $"| {what} | {string.Join(" | ", runs.Select(run => value(run).ToString("N0", CultureInfo.InvariantCulture)))} |");
    }

    private static async Task<Run> MeasureAsync(string? silo, PeerInterface through, BenchOptions options, CancellationToken cancellation)
    {
        using var folder = new BenchFolder(options.Folder);
        Directory.CreateDirectory(folder.Path);
        var starting = Stopwatch.StartNew();
        using var servers = await PeerServers.StartAsync(
            new GeoServers(hasTls: false, silo) { HasSqlPort = false }, folder.Path, cancellation);
        var readyMs = starting.Elapsed.TotalMilliseconds;
        await using var client = await through.ConnectAsync(new(through.Word, servers.AddressesOf(through), [], [], options));
        var (puts, cpu, clock) = (new int[options.Seconds], new ProcessTimes(servers.Processes), Stopwatch.StartNew());
        var steadySeconds = options.Seconds / 4;

        // The loop measures only its last part, and all parts are counted here.
        var loop = new ClosedLoop(
            options.Clients[0], TimeSpan.FromSeconds(options.Seconds - steadySeconds), TimeSpan.FromSeconds(steadySeconds), cpu.Total);
        var steady = await loop.RunAsync(async (number, prng) =>
        {
            cancellation.ThrowIfCancellationRequested();
            var key = prng.Below((long)Rows);
            await client.PutAsync(number, key, new(PeerValue.Of(key, 1), null));
            if ((int)clock.Elapsed.TotalSeconds is var second && second < puts.Length)
            {
                Interlocked.Increment(ref puts[second]);
            }
        });
        return new(puts, steady.PerSecond, steady.ServerCpuSeconds * 1e6 / steady.Operations, readyMs);
    }

    private sealed record Run(int[] Puts, double Steady, double SteadyCpuMicros, double ReadyMs);
}
