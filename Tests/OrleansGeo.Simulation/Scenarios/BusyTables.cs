namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Transactions over several ranges run without a pause. During this load, scans, index builds, row moves and large transactions must each
/// end within a time limit. Every scan returns the state of one timestamp, with all writes that were acknowledged before the scan began.
/// Clocks jump ahead during the run.
/// </summary>
internal sealed class BusyTables : ISimulation
{
    /// <summary>Counts transactions of the steady clients.</summary>
    public const string Committed = "steady transactions";

    /// <summary>Counts scans during the load.</summary>
    public const string Scanned = "scans during the load";

    /// <summary>Counts transactions over many of the rows that the steady clients write.</summary>
    public const string Wide = "large transactions during the load";

    /// <summary>Counts rows that were moved to another region while they were written.</summary>
    public const string Moved = "row moves during the load";

    /// <summary>Counts indexes that were added or removed during the load.</summary>
    public const string Indexed = "index changes during the load";

    private const long EndMicros = 7_000_000;

    // Several times the normal duration. Without the rules that limit the waiting, these requests would take as long as the load lasts.
    private const int RequestMsMax = 5_000;
    private const int IndexMsMax = 20_000;
    private const int MovingRows = 1;
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];
    private static readonly TableRef s_moving = new("geo", "moving");

    private readonly TransactionStory _story;
    private readonly Prng _chance;
    private readonly int _pairs;

    // The last acknowledged number of each pair of rows.
    private readonly long[] _acknowledged;
    private int _working;
    private bool _isOver;

    /// <summary>Starts the cluster and creates the tables.</summary>
    public BusyTables(SimWorld world)
    {
        _story = new(world);
        _chance = world.Prng.Fork(7);
        _pairs = 3 + _chance.Below(8);
        _acknowledged = new long[_pairs];
    }

    private ScenarioHost Host => _story.Host;

    /// <inheritdoc />
    public string? Execute()
    {
        var patient = new RequestOptions(TimeSpan.FromSeconds(30));
        var spec = new TableSpec(
            s_moving.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.RegionalByRow("region"));
        Expect(Host.Ask(1, store => store.CreateTableAsync("geo", spec, patient, CancellationToken.None)));

        // Both rows of a pair are in the same table, and in different ranges.
        var range = Expect(Host.Ask(1, store => store.ListRangesAsync(TransactionStory.Near, patient, CancellationToken.None))).Items[0];
        Expect(Host.Ask(1, store => store.SplitRangeAsync(range.Id, [Datum.FromString("b")], patient, CancellationToken.None)));
        Host.RunFor(1_000);
        for (var pair = 0; pair < _pairs; pair++)
        {
            var at = pair;
            Start(prng => WritePairAsync(at, prng));
        }

        for (var row = 0; row < MovingRows; row++)
        {
            var put = TransactionStory.PutOf($"m{row}", 1);
            Expect(Host.Ask(1, store => store.WriteRowAsync(s_moving, put, patient, CancellationToken.None)));

            // One of these clients is in the region of the row. It writes so often that a client elsewhere could never read and then write
            // the row without a conflict.
            foreach (var region in s_regions)
            {
                Start(_ => WriteMovingAsync(ScenarioHost.NodesOf(region)[0], put with { Kind = WriteKind.Merge }));
            }
        }

        Host.RunFor(1_000);
        Start(ScanAsync);
        Start(ScanInTransactionAsync);
        Start(WriteManyAsync);
        Start(MoveRowAsync);
        Start(ChangeIndexAsync);
        Start(JumpClockAsync);
        Host.RunFor(EndMicros / 1_000);
        _isOver = true;
        Host.RunUntil(() => _working == 0, IndexMsMax + 5_000, "a client still waits for an answer");
        return null;
    }

    private static RequestOptions Options() => new(TimeSpan.FromMilliseconds(RequestMsMax));

    // Both rows of a pair always have the same number.
    private static string[] KeysOf(int pair) => [$"a{pair:D2}", $"b{pair:D2}"];

    private void Start(Func<Prng, Task> work)
    {
        var prng = _chance.Fork((ulong)++_working);
        Host.Begin(async () =>
        {
            while (!_isOver)
            {
                await work(prng);
            }

            _working--;
        });
    }

    private Task<T?> AskAsync<T>(string what, Prng prng, Func<IGeoStore, Task<GeoResult<T>>> ask)
        where T : class => AskAsync(what, AnyNode(prng), ask);

    // Returns null if the request was rejected for a reason other than time.
    private async Task<T?> AskAsync<T>(string what, NodeId node, Func<IGeoStore, Task<GeoResult<T>>> ask)
        where T : class
    {
        await PauseAsync(1);
        var began = Host.World.NowMicros;
        var answer = await ask(Host.StoreOf(node)!);
        if (answer.Error is { Kind: GeoErrorKind.DeadlineExceeded or GeoErrorKind.OutcomeUnknown } late)
        {
            Host.World.Fail($"{what} did not end in {(Host.World.NowMicros - began) / 1_000} ms: {late}");
        }

        return answer.Value;
    }

    private static NodeId AnyNode(Prng prng) => new(1 + prng.Below(9));

    private async Task WriteMovingAsync(NodeId node, RowWrite write)
    {
        await AskAsync(
            "a write of a row that moves", node, store => store.WriteRowAsync(s_moving, write, Options(), CancellationToken.None));
        await PauseAsync(20);
    }

    private Task PauseAsync(long ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), Host.Time);

    private async Task WritePairAsync(int pair, Prng prng)
    {
        var number = _acknowledged[pair] + 1;
        TransactionWrite[] writes =
        [
            .. KeysOf(pair).Select(key => new TransactionWrite(TransactionStory.Near.Table, TransactionStory.PutOf(key, number))),
            new(TransactionStory.Far.Table, TransactionStory.PutOf($"a{pair:D2}", number)),
        ];
        if (await AskAsync("a steady transaction", prng, store => store.TransactAsync(
            "geo", new(TransactionIsolation.Serializable, [], [], [.. writes]), Options(), CancellationToken.None)) is not null)
        {
            _acknowledged[pair] = number;
            Host.World.Count(Committed);
        }
    }

    private async Task ScanAsync(Prng prng)
    {
        long[] before = [.. _acknowledged];
        var rows = new Dictionary<string, long>();
        var scan = new ScanRequest([], null, null, [], prng.Chance(0.3), (int)prng.Between(3, 40), null);
        do
        {
            var page = await AskAsync("a scan", prng, store => store.ScanAsync(
                TransactionStory.Near, scan, ReadBound.Strong, Options(), CancellationToken.None));
            if (page is null)
            {
                return;
            }

            Take(rows, page);
            scan = scan with { PageToken = page.Next };
        }
        while (scan.PageToken is not null);
        Check("a scan", rows, before);
        Host.World.Count(Scanned);
        await PauseAsync(prng.Between(50, 500));
    }

    private async Task ScanInTransactionAsync(Prng prng)
    {
        long[] before = [.. _acknowledged];
        var store = Host.StoreOf(AnyNode(prng))!;
        var begun = await store.BeginTransactionAsync("geo", new(), Options(), CancellationToken.None);
        if (begun.IsOk)
        {
            var step = new TransactionStep.Scan(TransactionStory.Near.Table, new([], null, null, [], false, 1_000, null));
            var answer = await AskAsync(
                "the first scan of a transaction", prng,
                _ => store.StepTransactionAsync("geo", begun.Value.Id, step, Options(), CancellationToken.None));
            if (answer is TransactionAnswer.Page page)
            {
                var rows = new Dictionary<string, long>();
                Take(rows, page.Content);
                Check("a transaction", rows, before);
                Host.World.Count(Scanned);
            }

            await store.StepTransactionAsync("geo", begun.Value.Id, new TransactionStep.Rollback(), Options(), CancellationToken.None);
        }

        await PauseAsync(prng.Below(500));
    }

    private static void Take(Dictionary<string, long> rows, ScanPage page)
    {
        foreach (var row in page.Rows)
        {
            rows.Add(row.Key[0].AsString(), row.Row["v"].AsInt64());
        }
    }

    private void Check(string what, Dictionary<string, long> rows, long[] before)
    {
        for (var pair = 0; pair < _pairs; pair++)
        {
            var found = KeysOf(pair).Select(key => rows.GetValueOrDefault(key)).ToArray();
            if (found[0] != found[1] || found[0] < before[pair])
            {
                Host.World.Fail($"{what} found {found[0]} and {found[1]} in pair {pair}, which had {before[pair]} before");
            }
        }
    }

    // Adds zero to many rows, or reads them. Both need all rows at the same timestamp.
    private async Task WriteManyAsync(Prng prng)
    {
        long[] before = [.. _acknowledged];
        var keys = Enumerable.Range(0, _pairs).SelectMany(KeysOf).ToArray();
        var isRead = prng.Chance(0.5) || before.Contains(0);
        TransactionRequest request = new(
            TransactionIsolation.Serializable,
            isRead ? [.. keys.Select(static key => new TransactionRead("near", ScenarioHost.Key(key)))] : [],
            [],
            isRead ? [] : [.. keys.Select(static key => new TransactionWrite("near", new(
                WriteKind.Increment, ScenarioHost.Key(key), [new("v", Datum.FromInt64(0))], Precondition.None)))]);
        var done = await AskAsync(
            "a transaction over many rows", prng, store => store.TransactAsync("geo", request, Options(), CancellationToken.None));
        if (done is not null)
        {
            Host.World.Count(Wide);
            if (isRead)
            {
                var rows = done.Reads.Where(static row => row is not null).ToDictionary(
                    static row => row!.Key[0].AsString(), static row => row!.Row["v"].AsInt64());
                Check("a transaction over many rows", rows, before);
            }
        }

        await PauseAsync(prng.Below(1_000));
    }

    private async Task MoveRowAsync(Prng prng)
    {
        var move = new RowWrite(
            WriteKind.Merge, ScenarioHost.Key($"m{prng.Below(MovingRows)}"),
            [new("region", Datum.FromString(s_regions[prng.Below(s_regions.Length)]))], Precondition.None);
        if (await AskAsync(
            "a move of a row", prng, store => store.WriteRowAsync(s_moving, move, Options(), CancellationToken.None)) is not null)
        {
            Host.World.Count(Moved);
        }

        await PauseAsync(prng.Below(1_000));
    }

    private async Task ChangeIndexAsync(Prng prng)
    {
        await PauseAsync(prng.Below(2_000));
        var began = Host.World.NowMicros;
        foreach (var work in (IndexWork[])[new IndexWork.Add(new("by-v", ["v"])), new IndexWork.Drop("by-v")])
        {
            var store = Host.StoreOf(AnyNode(prng))!;
            var begun = await store.WorkOnIndexAsync(TransactionStory.Near, work, Options(), CancellationToken.None);
            while (begun.IsOk
                && await store.GetOperationAsync(begun.Value.Id, Options(), CancellationToken.None) is not { Value.Ended: not null })
            {
                await PauseAsync(100);
                if (Host.World.NowMicros - began > IndexMsMax * 1_000L)
                {
                    Host.World.Fail($"{work} did not end in {IndexMsMax} ms");
                    return;
                }
            }

            Host.World.Count(Indexed, begun.IsOk ? 1 : 0);
        }
    }

    private async Task JumpClockAsync(Prng prng)
    {
        await PauseAsync(prng.Between(500, 4_000));
        Host.Cluster.JumpClock(AnyNode(prng), prng.Below(300));
    }

    private T Expect<T>(GeoResult<T> result)
        where T : class => result.Value ?? throw new SimFailureException($"seed {Host.World.Seed}: the setup failed: {result.Error}");
}
