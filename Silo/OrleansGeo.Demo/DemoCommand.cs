using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using OrleansGeo.Hosting;

namespace OrleansGeo.Demo;

/// <summary>The command that runs the demo in the foreground until a signal stops it.</summary>
public static class DemoCommand
{
    private const int Done = 0;
    private const int Failed = 1;
    private const int Refused = 2;
    private const int PortMax = 65_526;

    private static readonly TimeSpan s_readyTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var port = Ports(
            "--http-port", "P", $"first port: the load balancer listens on P, node k on P+k (default {DemoOptions.DefaultPort})");
        var sql = Ports("--sql-port", "P", $"the same for SQL (default {DemoOptions.DefaultSqlPort}, or free ports if these are taken)");
        var gateway = Ports("--gateway-port", "G", "node k accepts Orleans clients on G+k");
        var data = Folder("--data", "keep the data in RocksDB in DIR; the default is in memory");
        var backups = Folder("--backups", "keep backups in DIR; by default they end with the demo");
        var keep = Seconds(
            "--keep-versions-seconds",
            "seconds for which old versions of rows are kept and can be read (default 25 hours)");
        var dead = Seconds(
            "--time-until-dead-seconds", "seconds without contact before a node's replicas are rebuilt elsewhere (default 30)");
        var load = new Option<string?>("--load") { Description = "load all ISO 3166 countries and subdivisions, and verify each row" };
        load.AcceptOnlyFromAmong("iso");
        var script = new Option<string?>("--script") { Description = "inject a fault under load, report its effect, and exit" };
        script.AcceptOnlyFromAmong([.. Scripts.Names]);
        var region = new Option<string>("--front-region")
        {
            Description = "region of the load balancer",
            DefaultValueFactory = static _ => new DemoOptions().FrontRegion,
        };
        region.AcceptOnlyFromAmong([.. WanTopology.Demo.Nodes.Select(static node => node.Region).Distinct(StringComparer.Ordinal)]);
        var bind = new Option<string>("--bind") { Description = "the address to listen on", DefaultValueFactory = static _ => "127.0.0.1" };
        bind.Validators.Add(static result =>
        {
            if (!IPAddress.TryParse(result.GetValueOrDefault<string>(), out _))
            {
                result.AddError("--bind must be an IP address.");
            }
        });
        var insecure = new Option<bool>("--insecure") { Description = "allow access from other machines" };
        var otlp = OtlpEndpoint();
        var command = new Command("demo", "an Orleans cluster of nine silos in three regions in one process, with REST")
        {
            port, sql, gateway, data, backups, keep, dead, load, script, region, bind, insecure, otlp,
        };
        command.Validators.Add(result =>
        {
            if (IPAddress.TryParse(result.GetValue(bind), out var address) && !IPAddress.IsLoopback(address) && !result.GetValue(insecure))
            {
                result.AddError($"--bind {address} requires --insecure: the demo has no API keys, and every client could inject faults.");
            }
        });
        command.SetAction((parsed, _) => RunAsync(new()
        {
            HttpPort = parsed.GetValue(port) ?? DemoOptions.DefaultPort,
            SqlPort = parsed.GetValue(sql),
            GatewayPort = parsed.GetValue(gateway),
            Data = parsed.GetValue(data),
            Backups = parsed.GetValue(backups),
            KeepVersions = parsed.GetValue(keep) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            TimeUntilDead = parsed.GetValue(dead) is { } silent ? TimeSpan.FromSeconds(silent) : new DemoOptions().TimeUntilDead,
            Load = parsed.GetValue(load),
            Script = parsed.GetValue(script),
            OtlpEndpoint = parsed.GetValue(otlp),
            FrontRegion = parsed.GetValue(region)!,
            Bind = IPAddress.Parse(parsed.GetValue(bind)!),
        }));
        return command;
    }

    private static Option<int?> Ports(string name, string helpName, string description)
    {
        var port = new Option<int?>(name) { Description = description, HelpName = helpName };
        port.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && int.TryParse(text, out var first) && (first < 1 || first > PortMax))
            {
                result.AddError($"{name} must be between 1 and {PortMax}, because the demo uses ten consecutive ports.");
            }
        });
        return port;
    }

    private static Option<string?> Folder(string name, string description) => new(name) { Description = description, HelpName = "DIR" };

    private static Option<int?> Seconds(string name, string description)
    {
        var seconds = new Option<int?>(name) { Description = description, HelpName = "N" };
        seconds.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1)
            {
                result.AddError($"{name} must be at least 1.");
            }
        });
        return seconds;
    }

    private static Option<Uri?> OtlpEndpoint() => new("--otlp-endpoint")
    {
        Description = "send metrics and spans to this collector by OTLP over HTTP; OTEL_EXPORTER_OTLP_ENDPOINT works too",
        HelpName = "URL",
        CustomParser = static result =>
        {
            if (Uri.TryCreate(result.Tokens[0].Value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https")
            {
                return url;
            }

            result.AddError("--otlp-endpoint must be an http or https address.");
            return null;
        },
    };

    private static async Task<int> RunAsync(DemoOptions options)
    {
        using var stop = new CancellationTokenSource();
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        try
        {
            return await RunAsync(options, DemoOutput.ForConsole(), stop.Token);
        }
        catch (Exception failure) when (failure is DemoRefusedException or DemoFailedException)
        {
            await Console.Error.WriteLineAsync($"demo: {failure.Message}");
            return failure is DemoRefusedException ? Refused : Failed;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return Done;
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private static async Task<int> RunAsync(DemoOptions options, DemoOutput output, CancellationToken stop)
    {
        var began = Stopwatch.GetTimestamp();
        await using var host = await DemoHost.StartAsync(options, text => Console.Error.WriteLine($"demo: {text}"));
        if (await host.ReadyAsync(s_readyTimeout, stop))
        {
            output.Line($"All nodes are ready after {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s.");
        }
        else
        {
            output.Line(
                $"Some nodes are not ready after {s_readyTimeout.TotalSeconds:F0} s; {host.UrlText}/v1/cluster/health shows why.");
        }

        // The printed commands use this database.
        await CreateMovrAsync(host, output, stop);
        DemoBanner.Print(output, host, options);
        if (options.Load is not null && !await IsoLoad.RunAsync(host, output, stop))
        {
            return Failed;
        }

        if (options.Script is not null)
        {
            var hasPassed = await Scripts.RunAsync(options.Script, host, output, stop);
            return hasPassed ? Done : Failed;
        }

        await Task.Delay(Timeout.Infinite, stop);
        return Done;
    }

    // Runs after the cluster is ready, so that it does not delay readiness, and before any measurement, so that it does not disturb it.
    private static async Task CreateMovrAsync(DemoHost host, DemoOutput output, CancellationToken stop)
    {
        using var client = new DemoClient();
        try
        {
            var began = Stopwatch.GetTimestamp();
            var isCreated = await Movr.EnsureAsync(host, client, stop);
            output.Line(isCreated
                ? $"The example database movr was created and filled in {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s."
                : "The example database movr exists already.");
        }
        catch (DemoFailedException failed)
        {
            output.Line($"The example database movr is incomplete: {failed.Message}");
        }
    }
}
