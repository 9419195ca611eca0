using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Simulation.Changes;

/// <summary>
/// Many changes of one table, while its leader changes three times, its range is split, it moves to another region, it becomes regional by
/// row and back, and its home region is lost. One reader follows all the time. Another reads everything afterwards, from storage alone.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="changes">The number of changes to write.</param>
internal sealed class ManyChanges(SimWorld world, int changes) : ISimulation
{
    private const int RowsPerWrite = 100;
    private const int Writers = 4;
    private static readonly TableRef s_table = ScenarioHost.Regional;
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));
    private readonly List<(string Key, HlcTimestamp Version)> _written = [];
    private ScenarioHost _host = null!;

    // The writers stop at this number of changes, so that each fault gets its share.
    private int _allowed;
    private int _begun;

    /// <inheritdoc />
    public string? Execute()
    {
        _host = new(world);
        var start = Ask(store => store.ReadChangesAsync(new("geo", s_table.Table, ChangeStart.Now), s_options, default)).Resolved;
        FeedReader[] readers = [.. Enumerable.Range(0, 2).Select(i => new FeedReader(
            _host.Cluster, _host.Time, new("geo", s_table.Table, new ChangeStart.Since(start)), (ulong)i) { StopsEarly = 0.1 })];
        var (isOver, hasStopped) = (false, false);
        _host.Begin(async () =>
        {
            await readers[0].RunAsync(() => isOver);
            hasStopped = true;
        });
        for (var writer = 0; writer < Writers; writer++)
        {
            var own = writer;
            _host.Begin(() => WriteAsync(own));
        }

        Action[] faults = [Transfer, Split, Transfer, CrashLeader, Move, SpreadAndGather, LoseHome];
        for (var i = 0; i < faults.Length; i++)
        {
            _allowed = (int)((long)changes * (i + 1) / faults.Length);
            _host.RunFor(500);
            faults[i]();
            _host.RunUntil(() => _written.Count >= _allowed, 3_600_000, "the writers make no progress");
        }

        _host.RunUntil(() => _written.Count == _begun, 60_000, "a writer does not end");
        isOver = true;
        _host.RunUntil(() => hasStopped, 60_000, "the reader does not end");
        return readers.Select(reader => FeedCheck.Check(_host.Cluster, reader, [s_table], _written)).FirstOrDefault(one => one is not null);
    }

    // Each writer has its own rows, which sort among those of the others.
    private async Task WriteAsync(int writer)
    {
        var prng = world.Prng.Fork(9_000 + (ulong)writer);
        for (var round = 0; _begun < changes; round++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, 1 + (10_000_000 / changes))), _host.Time);
            if (_begun >= _allowed)
            {
                continue;
            }

            _begun += RowsPerWrite;
            var first = prng.Below(900);
            string[] keys = [.. Enumerable.Range(0, RowsPerWrite).Select(i => $"{first + i:D3}-{writer}")];
            var transaction = new TransactionRequest(
                TransactionIsolation.Serializable, [], [],
                [.. keys.Select(key => new TransactionWrite(s_table.Table, ScenarioHost.Put(key, $"{round}")))]);
            var options = new RequestOptions(TimeSpan.FromSeconds(10), $"{writer}-{round}");
            GeoResult<TransactionResult>? result = null;
            while (result is not { IsOk: true })
            {
                // The nodes of Europe are never lost.
                result = await (_host.StoreOf(new(7 + (writer % 3)))?.TransactAsync("geo", transaction, options, default)
                    ?? Task.FromResult<GeoResult<TransactionResult>>(null!));
                await Task.Delay(TimeSpan.FromMilliseconds(result is { IsOk: true } ? 0 : 100), _host.Time);
            }

            _written.AddRange(keys.Select(key => ($"{s_table.Table}/{key}", result.Value.CommitTimestamp)));
        }
    }

    private void Transfer()
    {
        var leader = _host.LeaseholderOf(s_table);
        var other = _host.RangeOf(s_table).Configuration.Voters.First(node => node != leader && node.Value <= 3);
        Ask(store => store.TransferLeaderAsync(_host.RangeOf(s_table).Id.Value, $"{other}", s_options, default));
    }

    private void Split() => Ask(store => store.SplitRangeAsync(_host.RangeOf(s_table).Id.Value, ScenarioHost.Key("5"), s_options, default));

    private void CrashLeader()
    {
        _host.RunUntil(() => _host.LeaseholderOf(s_table).Value is >= 1 and <= 3, 60_000, "the table has no leader at home");
        var leader = _host.LeaseholderOf(s_table);
        _host.Crash([leader]);
        _host.RunFor(3_000);
        _host.Restart([leader]);
        _host.AwaitReady();
    }

    private void Move() => Become(new TableLocality.Regional("us-west1"));

    private void SpreadAndGather()
    {
        Become(new TableLocality.RegionalByRow("home"));
        for (var row = 0; row < 20; row++)
        {
            var moved = new RowWrite(
                WriteKind.Put, ScenarioHost.Key($"moved-{row}"), [new("home", Datum.FromString("europe-west1"))], Precondition.None);
            Ask(store => store.WriteRowAsync(s_table, moved, s_options, default));
        }

        Become(new TableLocality.Regional("us-west1"));
    }

    private void LoseHome() => _host.Crash(ScenarioHost.NodesOf("us-west1"));

    private void Become(TableLocality locality)
    {
        var id = Ask(store => store.MoveTableAsync(s_table, new(locality), s_options, default)).Id;
        _host.RunUntil(
            () => Ask(store => store.GetOperationAsync(id, s_options, default)).State == OperationState.Done, 600_000,
            $"the table does not become {locality}");
    }

    private T Ask<T>(Func<IGeoStore, Task<GeoResult<T>>> request)
        where T : class => _host.Ask(7, request) is var result && result.IsOk
        ? result.Value : throw new SimFailureException($"seed {world.Seed}: a step failed: {result.Error}");
}
