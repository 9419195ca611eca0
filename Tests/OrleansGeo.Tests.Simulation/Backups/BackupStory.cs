using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>
/// A cluster with backup locations. All nodes share <c>main</c> and <c>europe</c>; each has a storage of its own as <c>unshared</c>.
/// Requests are repeated through other nodes until they have a definite answer.
/// </summary>
internal sealed class BackupStory
{
    public const string Database = "geo";
    public const string East = "us-east1";
    public const string West = "us-west1";
    public const string Europe = "europe-west1";

    private int _requests;
    private int _attempts;

    public BackupStory(ulong seed, Func<NodeOptions, NodeOptions>? tune = null, string? onlyNodeWithMain = null)
    {
        var (world, prng) = (new SimWorld(seed), new Prng(seed));
        (Main, InEurope) = (new(world, prng.Fork(1)), new(world, prng.Fork(2)));
        Host = new(world, options => (tune?.Invoke(options) ?? options) with
        {
            BackupLocations = options.BackupLocations.Add("europe", InEurope.For(options.Name))
                .Add("unshared", new SimBackupStorage(world, prng).For(options.Name))
                .Add((onlyNodeWithMain ?? options.Name) == options.Name ? "main" : "other", Main.For(options.Name)),
        });
    }

    public ScenarioHost Host { get; }

    public SimBackupStorage Main { get; }

    public SimBackupStorage InEurope { get; }

    /// <summary>The node that runs the jobs.</summary>
    public NodeId Runner => Host.Nodes.First(node => Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });

    /// <summary>A region without the node that runs the jobs.</summary>
    public string FarRegion => ScenarioHost.RegionOf(Runner) == Europe ? West : Europe;

    public static RowWrite Put(string key, string value, string? region = null) => region is null
        ? ScenarioHost.Put(key, value)
        : new(WriteKind.Put, ScenarioHost.Key(key),
            [new("v", Datum.FromString(value)), new("region", Datum.FromString(region))], Precondition.None);

    /// <summary>Returns the put of a row with random bytes.</summary>
    public static RowWrite Large(string key, int bytes, int seed)
    {
        var content = new byte[bytes];
        new Prng((ulong)seed).Fill(content);
        return Put(key, "x") with { Values = [new("big", Datum.FromBytes(content))] };
    }

    public static RowWrite Delete(string key) => new(WriteKind.Delete, ScenarioHost.Key(key), [], Precondition.None);

    public static ImmutableSortedDictionary<string, string> Pairs(params (string Key, string Value)[] pairs) =>
        pairs.ToImmutableSortedDictionary(static pair => pair.Key, static pair => pair.Value);

    public static BackupSpec Spec(string name, string? based = null) => new(new("main", name), new(Database)) { Base = based };

    /// <summary>Sends a request until its outcome is known, always with the same idempotency key.</summary>
    public GeoResult<T> Try<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(20), $"request-{_requests++}");
        GeoResult<T>? result = null;
        Host.RunUntil(
            () =>
            {
                var node = Host.Nodes[_attempts % Host.Nodes.Count];
                result = Host.StoreOf(node) is { } store
                    ? Host.World.RunTask(Host.Cluster.Driver, () => ask(store, options), 120_000_000)
                    : null;
                var isKnown = result is { Error: var error }
                    && error?.Kind is null or GeoErrorKind.TooOld or (< GeoErrorKind.IdempotencyInFlight and not GeoErrorKind.Conflict);
                _attempts += isKnown ? 0 : 1;
                return isKnown;
            },
            300_000, "a request has no outcome: ", () => $"{result?.Error}");
        return result!;
    }

    public T Do<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class => Scenarios.Answers.Ok(Try(ask));

    /// <summary>Creates a table with the key k and the value v, and an index on v.</summary>
    public TableRef Create(string name, TableLocality locality, bool isUnique = false, string database = Database)
    {
        TableSpec spec = new(name, [new("k", DatumType.String), new("v", DatumType.String), new("big", DatumType.Bytes)], ["k"], locality)
        {
            Indexes = [new("by-v", ["v"], isUnique)],
        };
        Do((store, options) => store.CreateTableAsync(database, spec, options, default));
        return new(database, name);
    }

    public void Write(TableRef table, params IEnumerable<RowWrite> writes) => Assert.All(
        Do((store, options) => store.WriteRowsAsync(table, [.. writes], options, default)).Items,
        static written => Assert.True(written.IsOk, written.Error?.ToString()));

    public OperationInfo Get(OperationInfo operation) => Do((store, options) => store.GetOperationAsync(operation.Id, options, default));

    /// <summary>Waits for the end of an operation, which must have a state.</summary>
    public OperationInfo End(OperationInfo operation, OperationState state = OperationState.Done)
    {
        Host.RunUntil(() => (operation = Get(operation)).Ended is not null, 300_000, "an operation does not end: ", () => $"{operation}");
        Assert.True(operation.State == state, operation.ToString());
        return operation;
    }

    public BackupInfo BackUp(BackupSpec spec)
    {
        End(Do((store, options) => store.BackUpAsync(spec, options, default)));
        return Assert.Single(List(), backup => backup.Name == spec.Backup.Name && backup.IsComplete);
    }

    public ImmutableArray<BackupInfo> List() => Do((store, options) => store.ListBackupsAsync("main", options, default)).Items;

    public OperationInfo BeginRestore(string backup, string database, params (string Old, string New)[] regions) => Do((store, options) =>
        store.RestoreBackupAsync(new(new("main", backup), database) { Regions = Pairs(regions) }, options, default));

    public OperationInfo BeginVerify(string backup) =>
        Do((store, options) => store.VerifyBackupAsync(new("main", backup), options, default));

    public BackupScheduleInfo Schedule() => Do((store, options) => store.ListBackupSchedulesAsync(options, default)).Items[0];

    /// <summary>Sets a schedule, and moves the clocks to its next time.</summary>
    public void MakeDue(BackupSchedule schedule)
    {
        var next = Do((store, options) => store.SetBackupScheduleAsync(schedule, options, default)).Next;
        var waitMs = next.WallMillis - ((IGatewayHost)Host.NodeOf(Runner)).WallTime.WallMillis;
        Assert.All(Host.Nodes, node => Host.Cluster.JumpClock(node, Math.Max(0, waitMs)));
    }

    /// <summary>Lets a schedule write one backup, and returns its name.</summary>
    public string RunOnce(BackupSchedule schedule, string? last = null)
    {
        MakeDue(schedule);
        Host.RunUntil(() => Schedule().LastBackup is { } name && name != last, 50_000, "no backup is made: ", () => $"{Schedule()}");
        return Schedule().LastBackup!;
    }

    /// <summary>Returns all rows of a table as text, by key or by an index.</summary>
    public List<string> Rows(TableRef table, HlcTimestamp? at = null, string? index = null)
    {
        var (rows, bound) = (new List<string>(), at is { } moment ? new ReadBound.At(moment) : ReadBound.Strong);
        var scan = new ScanRequest([], null, null, [], false, 1_000, null) { Index = index };
        do
        {
            var page = Do((store, options) => store.ScanAsync(table, scan, bound, options, default));
            rows.AddRange(page.Rows.Select(static row => string.Join(' ', row.Row.Values.Select(static value =>
                value.Key == "big" ? $"{Crc32C.Append(0, value.Value.AsBytes())}" : $"{value.Key}={DatumText.Format(value.Value)}"))));
            scan = scan with { PageToken = page.Next };
        }
        while (scan.PageToken is not null);
        return rows;
    }

    /// <summary>Compares a restored table with the original at a moment, row by row, and its indexes with its rows.</summary>
    public void AssertRestored(TableRef original, HlcTimestamp at, TableRef restored)
    {
        Assert.Equal(Rows(original, at), Rows(restored));
        var spec = Do((store, options) => store.GetTableAsync(restored, ReadBound.Strong, options, default)).Spec;
        foreach (var index in spec.Indexes)
        {
            Assert.Equal(Rows(original, at, index.Name), Rows(restored, index: index.Name));
            var verify = Do((store, options) => store.WorkOnIndexAsync(restored, new IndexWork.Verify(index.Name), options, default));
            Assert.Equal(0, End(verify).Faults);
        }
    }
}
