using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Orleans.Configuration;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>The command that runs a cluster of one node on loopback, for developing an application.</summary>
internal static class DevCommand
{
    // The first region of the demo, so that the examples of the documentation work.
    private const string DefaultRegion = "us-east1";

    // The usual port belongs to the silo of the application.
    private const int DefaultGatewayPort = 30_100;

    // As in the demo. The usual port belongs to a PostgreSQL on this machine.
    private const int DefaultSqlPort = 7_500;

    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var defaults = new SiloSettings();
        var data = RunCommand.Text("--data", "the folder of the cluster; created if it does not exist", "geo-data");
        var region = RunCommand.Text("--region", $"the region of a new cluster (default {DefaultRegion})");
        var http = RunCommand.Number("--http-port", "port of REST and the console", defaults.HttpPort);
        var gateway = RunCommand.Number("--gateway-port", "port for Orleans clients; 0 for none", DefaultGatewayPort);
        var sql = RunCommand.Number(
            "--sql-port", $"port for clients of PostgreSQL; 0 for none (default {DefaultSqlPort}, or any if that is taken)", null);
        var command = new Command("dev", "runs one node with its data in a folder, for developing an application")
        {
            data, region, http, gateway, sql,
        };
        command.SetAction(async (parsed, _) =>
        {
            var ports = defaults with
            {
                HttpPort = parsed.GetValue(http)!.Value,
                GatewayPort = parsed.GetValue(gateway)!.Value,
                SqlPort = parsed.GetValue(sql) ?? FreePort(DefaultSqlPort),
            };
            SiloSettings settings;
            try
            {
                settings = Prepare(ports, parsed.GetValue(data)!, parsed.GetValue(region));
            }
            catch (NodeRefusedException refused)
            {
                await Console.Error.WriteLineAsync(ExitCodes.LinesOf(refused), CancellationToken.None);
                return ExitCodes.Usage;
            }

            return await SiloProcess.RunAsync(settings, stopping => AnnounceAsync(settings, stopping));
        });
        return command;
    }

    /// <summary>Returns the settings of the node in a folder. Creates the cluster if the folder is empty or missing.</summary>
    /// <exception cref="NodeRefusedException">The folder or a value cannot be used; nothing was written.</exception>
    internal static SiloSettings Prepare(SiloSettings ports, string folder, string? region)
    {
        if (string.IsNullOrWhiteSpace(folder))
        {
            throw new SiloRefusedException("--data must name a folder.");
        }

        folder = Path.GetFullPath(folder);
        var file = Path.Combine(folder, "dev.cluster");
        var isNew = !File.Exists(file);

        // With the default ids of Orleans, a client needs no ClusterOptions.
        var cluster = isNew
            ? ClusterFile.New(ClusterOptions.DefaultClusterId, [new(1, "n1", region ?? DefaultRegion, "a", null)])
            : ClusterFile.Read(file);
        var node = cluster.Seeds[0];
        var settings = ports with
        {
            Name = node.Name,
            Region = node.Region,
            Zone = node.Zone,
            ClusterFile = file,
            Data = Path.Combine(folder, "node"),
            AuditLog = Path.Combine(folder, "audit.log"),
            FirstStart = true,
            ServiceId = ClusterOptions.DefaultServiceId,
            SiloPort = FreePort(), // No other silo calls this one.
            LogLevel = "warning",
        };
        if (region is not null && region != node.Region)
        {
            throw new SiloRefusedException(
                $"The cluster in {folder} has the region {node.Region}; leave out --region, or use another --data.");
        }

        SiloRefusedException.ThrowIfAny(settings.Wrong());
        if (isNew)
        {
            CreateEmpty(folder);
            cluster.Write(file);
        }

        return settings;
    }

    // A folder with other files is probably a mistake, such as the data of a real node.
    private static void CreateEmpty(string folder)
    {
        try
        {
            if (Directory.CreateDirectory(folder).EnumerateFileSystemInfos().Any())
            {
                throw new SiloRefusedException($"{folder} has files that are not from 'geo-silo dev'; give --data a new or empty folder.");
            }

            // The folder is often in the repository of an application.
            File.WriteAllText(Path.Combine(folder, ".gitignore"), "*\n");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SiloRefusedException($"The folder {folder} cannot be used: {failure.Message}");
        }
    }

    private static int FreePort(int preferred = 0)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, preferred));
        }
        catch (SocketException) when (preferred != 0)
        {
            return FreePort();
        }

        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private static async Task AnnounceAsync(SiloSettings settings, CancellationToken stopping)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var ready = new Uri($"http://{settings.HttpAddress}:{settings.HttpPort}/readyz");
        while (!stopping.IsCancellationRequested)
        {
            using var answer = await http.GetAsync(ready, stopping);
            if (answer.IsSuccessStatusCode)
            {
                Console.WriteLine(Banner(settings));
                return;
            }

            await Task.Delay(s_pollPeriod, stopping);
        }
    }

    private static string Banner(SiloSettings settings)
    {
        var url = $"http://localhost:{settings.HttpPort}";
        var orleans = settings.GatewayPort == 0 ? "none" : $"client.UseLocalhostClustering({settings.GatewayPort}).AddOrleansGeo()";
        var psql = settings.SqlPort == 0 ? "none" : $"psql -h localhost -p {settings.SqlPort} app";
        return $$"""
            OrleansGeo is ready: one node in the region {{settings.Region}}, with its data in {{Path.GetDirectoryName(settings.Data)}}.

              Console and REST   {{url}}
              Connection string  Endpoints={{url}};Region={{settings.Region}};Database=app
              Orleans client     {{orleans}}
              SQL                {{psql}}

            # Create a database:
            curl {{url}}/v1/databases -H 'content-type: application/json' \
              -d '{"name": "app", "primaryRegion": "{{settings.Region}}", "regions": ["{{settings.Region}}"]}'

            Only this machine can connect, and it needs no key. Ctrl-C stops the node; the data stays.
            """;
    }
}
