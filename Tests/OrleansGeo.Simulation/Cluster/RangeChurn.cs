using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>Splits ranges, moves leaders and changes replicas while clients work. Global tables become regional for a while.</summary>
internal sealed class RangeChurn(SimRun run)
{
    /// <summary>Counts changes of the regions in which a global table has read replicas.</summary>
    public const string GlobalReplicasChanged = "changes of a global table's read replicas";

    /// <summary>Counts changes of a database's primary region or placement policy.</summary>
    public const string DatabasesChanged = "databases changed";

    private readonly Prng _prng = run.World.Prng.Fork(77);

    /// <summary>Runs until the workload ends.</summary>
    public async Task RunAsync()
    {
        while (!run.IsOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(300, 4_000)), run.Time);
            var nodes = run.Cluster.Cluster.Nodes.Values.Where(node => node.Store is not null).ToArray();
            if (nodes.Length > 0)
            {
                await ChangeOneAsync(nodes[_prng.Below(nodes.Length)].Store!);
            }
        }
    }

    /// <summary>Makes one such change.</summary>
    public async Task ChangeOneAsync(IGeoStore store)
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(3));
        var (table, key) = run.Keys[_prng.Below(run.Keys.Length)];
        var ranges = await store.ListRangesAsync(table, options, CancellationToken.None);
        if (ranges.Value is not { Items.IsEmpty: false } listing)
        {
            return;
        }

        if (run.LocalityOf(table.Table) is TableLocality.Global && _prng.Chance(0.1))
        {
            TableLocality other = _prng.Chance(0.6) ? new TableLocality.Global() : new TableLocality.Regional();
            await store.MoveTableAsync(table, new(other), options, CancellationToken.None);
            return;
        }

        var range = listing.Items[_prng.Below(listing.Items.Length)];
        switch (_prng.Below(6))
        {
            case 0:
                await store.SplitRangeAsync(range.Id, [Datum.FromString(Domiciles.WithoutMark(key))], options, CancellationToken.None);
                break;
            case < 3 when !run.Options.SuperRegions.IsEmpty:
                await ChangeRecordsAsync(store, options);
                break;
            case < 3:
                await ReconfigureAsync(new(range.Id));
                break;
            default:
                var replica = range.Replicas[_prng.Below(range.Replicas.Length)];
                await store.TransferLeaderAsync(range.Id, replica.Node, options, CancellationToken.None);
                break;
        }
    }

    // With super regions, replicas are placed by the settings of the database and its tables.
    private async Task ChangeRecordsAsync(IGeoStore store, RequestOptions options)
    {
        var region = run.Regions[_prng.Below(run.Regions.Length)];
        if (_prng.Chance(0.5))
        {
            TableLocality fewer = new TableLocality.Global { Except = _prng.Chance(0.7) ? [region] : [] };
            var (global, _) = run.Keys.First(key => run.LocalityOf(key.Table.Table) is TableLocality.Global);
            Count(GlobalReplicasChanged, await store.MoveTableAsync(global, new(fewer), options, CancellationToken.None));
            return;
        }

        var change = _prng.Chance(0.5) ? new DatabaseChange.Set(PrimaryRegion: region)
            : new DatabaseChange.Set(Placement: _prng.Chance(0.5) ? PlacementPolicy.Restricted : PlacementPolicy.Default);
        Count(DatabasesChanged, await store.ChangeDatabaseAsync(SimRun.Database, change, options, CancellationToken.None));

        void Count(string what, GeoResult<OperationInfo> answer) => run.World.Count(what, answer.IsOk ? 1 : 0);
    }

    // Changes one replica at a time. A new replica begins as a non-voter.
    private async Task ReconfigureAsync(RangeId range)
    {
        foreach (var node in run.Cluster.Cluster.Nodes.Values)
        {
            if (!node.IsRunning)
            {
                continue;
            }

            var wait = TimeSpan.FromSeconds(2);
            var status = await run.Cluster.CallAsync(node.Record.Id, range, new RangeOperation.Status(), wait);
            if (status.Outcome is not RangeOutcome.Described { Descriptors: [var descriptor] } known || known.Leader != node.Record.Id)
            {
                continue;
            }

            if (NextStep(descriptor.Configuration) is { } target && node.IsRunning)
            {
                run.Cluster.Goals!.Accept(range, target);
                await run.Cluster.CallAsync(
                    node.Record.Id, range, new RangeOperation.Reconfigure(target, descriptor.Generation), wait);
            }

            return;
        }
    }

    private Configuration? NextStep(Configuration now)
    {
        NodeId[] outside = [.. run.Cluster.Cluster.Nodes.Keys.Where(node => !now.IsMember(node))];
        NodeId[] voters = [.. now.Voters];
        NodeId[] others = [.. now.NonVoters];
        switch (_prng.Below(4))
        {
            case 0 when outside.Length > 0:
                return Configuration.Of(voters, others.Append(outside[_prng.Below(outside.Length)]));
            case 1 when others.Length > 0:
                var promoted = others[_prng.Below(others.Length)];
                return Configuration.Of(voters.Append(promoted), others.Where(node => node != promoted));
            case 2 when voters.Length > run.Options.ChurnVotersMin:
                var demoted = voters[_prng.Below(voters.Length)];
                return Configuration.Of(voters.Where(node => node != demoted), others.Append(demoted));
            case 3 when others.Length > 0:
                var (into, from) = (others[_prng.Below(others.Length)], voters[_prng.Below(voters.Length)]);
                return Configuration.Of(voters.Where(node => node != from).Append(into), others.Where(node => node != into).Append(from));
            default:
                return null;
        }
    }
}
