namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Changes a database and its tables at random, and cancels some changes, while clients read and write and nodes crash and restart. All
/// guarantees must hold. Every change must succeed or be rejected for a valid reason. In the end all replicas must be placed as the
/// settings require.
/// </summary>
internal sealed class OperationChurn : ISimulation
{
    /// <summary>Counts changes that began.</summary>
    public const string Made = "changes begun";

    /// <summary>Counts changes that the current settings do not allow.</summary>
    public const string Refused = "changes rejected";

    private const int Changes = 14;
    private static readonly ImmutableArray<string> s_regions = ["us-east1", "us-west1", "europe-west1"];
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly ScenarioHost _host;
    private readonly SimWatch _watch;
    private readonly Prng _chance;

    /// <summary>Starts the cluster and creates its tables.</summary>
    public OperationChurn(SimWorld world)
    {
        _host = new(world, options => options with { LogKeepBytes = 4 << 10 }, syncMicros: 200);
        _watch = new(_host.Cluster);
        _chance = world.Prng.Fork(6);
    }

    /// <inheritdoc />
    public string? Execute()
    {
        var load = new ScenarioLoad(_host, ScenarioHost.Zonal, ScenarioHost.Regional);
        var repeating = s_regions.Select((region, i) => new RepeatingClient(_host, i, region, ScenarioHost.Zonal)).ToList();
        repeating.ForEach(client => _host.Begin(client.RunAsync));
        for (var i = 0; i < Changes; i++)
        {
            var down = _chance.Below(3) == 0 ? _host.Nodes[_chance.Below(_host.Nodes.Count)] : NodeId.None;
            if (down.IsSome)
            {
                _host.Crash([down]);
            }

            Change(down);
            _host.RunFor(200 + _chance.Below(4_000));
            if (down.IsSome)
            {
                _host.Restart([down]);
                _host.AwaitReady();
            }
        }

        _host.RunUntil(() => Running(1).IsEmpty, 400_000, "operations have not ended: ", () => string.Join("; ", Running(1).Select(
            operation => $"{operation.What}, {operation.State}, {operation.RangesDone} of {operation.Ranges} ranges, {operation.Waits}")));
        if (_host.FirstMisplaced() is { } misplaced)
        {
            return $"all operations have ended, and {misplaced}";
        }

        load.AwaitProgress(10_000);
        var verdict = load.Finish();
        repeating.ForEach(client => client.Stop());
        _host.RunFor(2_000);
        if (repeating.Find(client => client.Wrong is not null) is { Wrong: var wrong })
        {
            return wrong;
        }

        return verdict.IsGood ? _watch.CompareReplicas() : verdict.ToString();
    }

    // A change may be rejected only because of the current settings. An unknown outcome is allowed too.
    private void Change(NodeId down)
    {
        var asked = _host.Nodes.Where(node => node != down).ElementAt(_chance.Below(_host.Nodes.Count - 1)).Value;
        var region = s_regions[_chance.Below(s_regions.Length)];
        var table = _chance.Below(2) == 0 ? ScenarioHost.Zonal : ScenarioHost.Regional;
        var running = Running(asked);
        var answer = _chance.Below(9) switch
        {
            0 => Database(new DatabaseChange.Set(PrimaryRegion: region)),
            1 => Database(new DatabaseChange.Set(Survive: _chance.Below(2) == 0 ? SurvivalGoal.Zone : SurvivalGoal.Region)),
            2 => Database(new DatabaseChange.DropRegion(region)),
            3 or 4 => Database(new DatabaseChange.AddRegion(region)),
            5 => Table(new(new TableLocality.Global())),
            6 => Table(new(new TableLocality.RegionalByRow($"region{_chance.Below(1_000)}"))),
            7 when !running.IsEmpty => _host.Ask(asked, store => store.SteerOperationAsync(
                running[0].Id, OperationCommand.Cancel, s_patient, CancellationToken.None)),
            _ => Table(new(new TableLocality.Regional(region), new(_chance.Below(2) == 0 ? SurvivalGoal.Zone : null))),
        };
        _host.World.Count(answer.IsOk ? Made : Refused);
        if (!answer.IsOk
            && answer.Error.Kind is not (GeoErrorKind.Unprocessable or GeoErrorKind.NotFound or GeoErrorKind.OutcomeUnknown))
        {
            throw new SimFailureException($"a change failed: {answer.Error}");
        }

        GeoResult<OperationInfo> Database(DatabaseChange change) =>
            _host.Ask(asked, store => store.ChangeDatabaseAsync("geo", change, s_patient, CancellationToken.None));

        GeoResult<OperationInfo> Table(TableMove move) =>
            _host.Ask(asked, store => store.MoveTableAsync(table, move, s_patient, CancellationToken.None));
    }

    private ImmutableArray<OperationInfo> Running(int node)
    {
        var all = _host.Ask(node, store => store.ListOperationsAsync(s_patient, CancellationToken.None));
        return [.. all.Value!.Items.Where(operation => operation.Ended is null)];
    }
}
