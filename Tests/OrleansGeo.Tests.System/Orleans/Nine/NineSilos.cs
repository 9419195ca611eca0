using System.Globalization;
using OrleansGeo.Clustering;
using OrleansGeo.Demo;
using OrleansGeo.Grains;
using OrleansGeo.Membership;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Nine silo processes, one in each zone of three regions, and a PostgreSQL server in every region for the membership. A supervisor
/// restarts silos that end by themselves. If the user may create network namespaces, each region has its own and can be cut off.
/// </summary>
internal sealed class NineSilos : IOutageStage, IAsyncDisposable
{
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-nine-");
    private readonly RegionNetwork? _network = RegionNetwork.Missing is null ? new() : null;
    private readonly List<PostgresServer> _servers = [];
    private readonly List<GeoSiloProcess> _ended = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Action> _mends = [];
    private Task _supervision = Task.CompletedTask;

    private NineSilos(SiloVersion version, int regions)
    {
        try
        {
            for (var region = 0; region < s_regions.Length; region++)
            {
                _servers.Add(PostgresServer.Start(
                    _network is null ? null : new(_network.WanAddress(region), "*", _network.Prefix, _network.Inside(region))));
            }
        }
        catch
        {
            _servers.ForEach(static server => server.Dispose());
            _network?.Dispose();
            throw;
        }

        Silos = [.. Enumerable.Range(0, 3 * regions).Select(i => new Slot(Settings(i), i / 3, version))];
        Nodes =
        [
            .. Silos.Select(slot => slot.Settings).Select(settings => new OutageNode(
                settings.Name!, settings.Region!, settings.Zone!, new($"http://{settings.HttpAddress}:{settings.HttpPort}"))),
        ];
    }

    public ImmutableArray<Slot> Silos { get; }

    public ImmutableArray<OutageNode> Nodes { get; }

    /// <summary>A node outside the home region, so that it runs whatever happens to the home region.</summary>
    public Uri Url => Nodes[^1].Address;

    /// <summary>Nine processes restart on a busy machine.</summary>
    public TimeSpan RecoveryTimeout { get; } = TimeSpan.FromMinutes(2);

    /// <summary>The number of times that a silo ended by itself and was restarted.</summary>
    public int Revived => Silos.Sum(static slot => slot.Ends.Count);

    private string ClusterPath => Path.Combine(_folder.FullName, "cluster.json");

    private string Output =>
        string.Concat(Silos.Select(static slot => $"--- {slot.Settings.Name}\n{string.Join('\n', [.. slot.Ends, slot.Process!.Output])}"));

    /// <summary>Creates a cluster and starts all its processes.</summary>
    /// <param name="version">The version of all silos; null for the current one.</param>
    /// <param name="regions">The number of regions that have silos.</param>
    public static async Task<NineSilos> StartAsync(SiloVersion? version = null, int regions = 3)
    {
        var silos = new NineSilos(version ?? SiloVersion.Current, regions);
        try
        {
            silos.Found();
            await silos.ReadyAsync();
            silos._supervision = silos.SuperviseAsync();
            return silos;
        }
        catch
        {
            await silos.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until every node is ready.</summary>
    public async Task ReadyAsync()
    {
        foreach (var slot in Silos)
        {
            // The supervisor restarts an evicted silo as a new process. It begins after the first start.
            var reason = await Eventually.GetAsync(
                $"{slot.Settings.Name} is ready",
                () => slot.Process!.ReasonNotReadyAsync(),
                reason => reason is null || (_supervision.IsCompleted && Silos.Any(static other => other.Process!.HasEnded)),
                reason => $"{reason}\n{Output}");
            Assert.True(reason is null, $"a silo ended at its first start:\n{Output}");
        }
    }

    public async Task BreakAsync(OutageFault fault, CancellationToken stop)
    {
        var lost = Silos.Where((_, i) => fault.IsOf(Nodes[i])).ToArray();
        switch (fault.Kind)
        {
            case OutageFaultKind.CrashZone or OutageFaultKind.CrashRegion:
                await Task.WhenAll(lost.Select(slot => slot.KillAsync()));
                break;
            case OutageFaultKind.PauseZone or OutageFaultKind.PauseRegion:
                Pause(lost);
                break;
            default:
                Cut(fault);
                break;
        }

        // A region fails together with its database.
        if (fault.Kind == OutageFaultKind.CrashRegion)
        {
            _servers[RegionOf(fault.Name)].Kill();
        }
        else if (fault.Kind == OutageFaultKind.PauseRegion)
        {
            _servers[RegionOf(fault.Name)].Pause();
            _mends.Add(_servers[RegionOf(fault.Name)].Resume);
        }
    }

    /// <summary>Resets the records of silos that ended by themselves.</summary>
    public void Forget()
    {
        foreach (var slot in Silos)
        {
            slot.Ends.Clear();
        }
    }

    /// <summary>Pauses processes until all faults are healed.</summary>
    public void Pause(params IReadOnlyList<Slot> slots)
    {
        foreach (var process in slots.Select(static slot => slot.Process!.Id))
        {
            Posix.Signal(process, "STOP");
            _mends.Add(() => Posix.Signal(process, "CONT"));
        }
    }

    public Task RepairAsync(CancellationToken stop)
    {
        Undo();
        foreach (var slot in Silos.Where(slot => !slot.IsWanted))
        {
            if (!_servers[slot.Region].IsRunning)
            {
                _servers[slot.Region].Launch();
            }

            Launch(slot);
        }

        return Task.CompletedTask;
    }

    /// <summary>Reads the membership from outside the regions, where no cut has an effect.</summary>
    public async Task<IReadOnlyCollection<MemberRow>> MembersAsync()
    {
        var seen = _servers.Select((server, i) => _network is null
            ? server.ConnectionString
            : server.ConnectionString.Replace(_network.WanAddress(i), _network.LookAddress(i), StringComparison.Ordinal));
        await using var register = MembershipRegister.Of(
            ClusterFile.Read(ClusterPath).ClusterId,
            ClusterDatabases.Options([.. seen.Select((text, i) => $"{MemoryDatabases.Names[i]}={text}")]),
            TimeProvider.System,
            new RecordedLog<MembershipRegister>());
        return [.. (await register.ReadAsync()).Rows.Values];
    }

    /// <summary>Returns the silo that leads the only range of a table.</summary>
    public async Task<Slot> LeaderOfAsync(DemoClient client, string table, CancellationToken stop) => (await Eventually.GetAsync(
        $"{table} has a leader",
        async () =>
        {
            var reply = await client.RepeatAsync(HttpMethod.Get, Url, "/v1/ranges", null, stop);
            var range = reply.Json.GetProperty("ranges").EnumerateArray().Single(range => range.GetProperty("table").GetString() == table);
            return Silos.FirstOrDefault(slot => slot.Settings.Name == range.GetProperty("leaseholder").GetString());
        },
        static leader => leader is not null))!;

    /// <summary>Stops a silo like a service manager and starts it again.</summary>
    public async Task RestartAsync(Slot slot)
    {
        slot.IsWanted = false;
        await slot.Process!.StopAsync();
        Launch(slot);
        await slot.Process!.ReadyAsync();
    }

    /// <summary>Starts a silo that is down.</summary>
    public void Launch(Slot slot)
    {
        var isFirst = slot.Process is null;
        if (!isFirst)
        {
            _ended.Add(slot.Process!); // Another task may still use it.
        }

        slot.Process = GeoSiloProcess.Start(
            slot.Settings with { FirstStart = isFirst }, _network?.Inside(slot.Region) ?? [], slot.Version.Environment,
            slot.Version.Program);
        slot.IsWanted = true;
    }

    public async ValueTask DisposeAsync()
    {
        Undo();
        await _ending.CancelAsync();
        await _supervision;
        foreach (var process in Silos.Select(static slot => slot.Process).OfType<GeoSiloProcess>().Concat(_ended))
        {
            process.Dispose();
        }

        _servers.ForEach(static server => server.Dispose());
        _network?.Dispose();
        _ending.Dispose();
        _folder.Delete(recursive: true);
    }

    private static int RegionOf(string name) => Array.IndexOf(s_regions, name);

    private void Found()
    {
        // The addresses from which the databases accept connections.
        Posix.Run(
        [
            .. _network?.Inside(0) ?? [], Silos[0].Version.Program, "init", "--cluster-file", ClusterPath,
            .. Silos.Select(static slot => slot.Settings).SelectMany(static node =>
                new[] { "--seed", $"{node.Name}={node.Region}/{node.Zone}@http://{node.HttpAddress}:{node.HttpPort}" }),
            .. Silos[0].Settings.Clustering.SelectMany(static database => new[] { "--clustering", database }),
        ]);
        foreach (var slot in Silos)
        {
            Launch(slot);
        }
    }

    private void Undo()
    {
        _mends.ForEach(static mend => mend());
        _mends.Clear();
    }

    // Every cut is healed, in both directions.
    private void Cut(OutageFault fault)
    {
        var region = RegionOf(fault.Name);
        if (fault.Kind == OutageFaultKind.CutRegion)
        {
            _network!.Cut(region);
            _mends.Add(() => _network.Join(region));
            return;
        }

        foreach (var other in Enumerable.Range(0, s_regions.Length).Where(other => other != region))
        {
            var (from, to) = fault.Kind == OutageFaultKind.CutRegionIn ? (other, region) : (region, other);
            _network!.Lose(from, to);
            _mends.Add(() => _network.Find(from, to));
        }
    }

    private SiloSettings Settings(int node)
    {
        var region = node / 3;
        return new()
        {
            Name = $"n{(node + 1).ToString(CultureInfo.InvariantCulture)}",
            Region = s_regions[region],
            Zone = $"{s_regions[region]}-{(char)('a' + (node % 3))}",
            Data = Path.Combine(_folder.FullName, $"n{node + 1}"),
            ClusterFile = ClusterPath,
            Address = _network?.WanAddress(region) ?? "127.0.0.1",
            HttpAddress = _network?.LookAddress(region) ?? "127.0.0.1",
            SiloPort = FreePorts.Next(),
            GatewayPort = FreePorts.Next(),
            HttpPort = FreePorts.Next(),
            Clustering = PostgresDatabases.Clustering(_servers),

            // In network namespaces the silos do not use loopback addresses.
            Security = new() { Insecure = _network is not null },
        };
    }

    private async Task SuperviseAsync()
    {
        while (!_ending.IsCancellationRequested)
        {
            foreach (var slot in Silos.Where(slot => slot.IsWanted && slot.Process!.HasEnded))
            {
                slot.Ends.Add(slot.Process!.Output);
                Launch(slot);
            }

            await Task.Delay(100, CancellationToken.None);
        }
    }

    /// <summary>The place of a silo, whose process can be replaced.</summary>
    internal sealed class Slot(SiloSettings settings, int region, SiloVersion version)
    {
        public SiloSettings Settings { get; } = settings;

        public int Region { get; } = region;

        /// <summary>The version of the next process.</summary>
        public SiloVersion Version { get; set; } = version;

        /// <summary>False while the silo must stay down.</summary>
        public bool IsWanted { get; set; }

        public GeoSiloProcess? Process { get; set; }

        /// <summary>The output of each process that ended by itself.</summary>
        public List<string> Ends { get; } = [];

        public Task KillAsync()
        {
            IsWanted = false;
            return Process!.KillAsync();
        }
    }
}
