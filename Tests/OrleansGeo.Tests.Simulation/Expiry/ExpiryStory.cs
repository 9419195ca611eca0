using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>A cluster with a table whose rows have a key <c>k</c>, a value <c>v</c>, a number <c>n</c> and a time <c>until</c>.</summary>
internal sealed class ExpiryStory
{
    public static readonly TableRef Table = new("geo", "items");
    public static readonly RequestOptions Patient = new(TimeSpan.FromSeconds(30));
    public static readonly IndexSpec ByValue = new("by-v", ["v"], Unique: true);
    public static readonly TableExpiry AtUntil = TableExpiry.At("until");

    /// <summary>Starts the cluster and creates the table.</summary>
    /// <param name="locality"><c>regional</c>, <c>by-row</c> or <c>global</c>.</param>
    /// <param name="isIndexed">Whether the table has a unique index on <c>v</c>.</param>
    /// <param name="expiry">When its rows expire.</param>
    /// <param name="seed">The seed of the simulation.</param>
    public ExpiryStory(string locality, bool isIndexed, TableExpiry? expiry, ulong seed = 5)
    {
        Host = new(seed, syncMicros: 200);
        ImmutableArray<ColumnSpec> columns =
            [new("k", DatumType.String), new("v", DatumType.String), new("n", DatumType.Int64), new("until", DatumType.Timestamp)];
        TableLocality where = locality switch
        {
            "by-row" => new TableLocality.RegionalByRow("region"),
            "global" => new TableLocality.Global(),
            _ => new TableLocality.Regional(),
        };
        var spec = new TableSpec(Table.Table, columns, ["k"], where) { Indexes = isIndexed ? [ByValue] : [], Expiry = expiry };
        Ok(Host.Ask(1, store => store.CreateTableAsync(Table.Database, spec, Patient, default)));
        Host.RunFor(2_000);
    }

    public ScenarioHost Host { get; }

    /// <summary>The wall time of nodes whose clocks are right.</summary>
    public long NowMs => Host.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>A scan of all rows.</summary>
    public static ScanRequest All { get; } = new([], null, null, [], false, GeoLimits.PageRowsMax, null);

    private NodeId AnyNode => Host.Nodes.First(node => Host.StoreOf(node) is not null);

    public static Datum Time(long? ms) => ms is { } at ? Datum.FromTimestamp(at / 1000, (int)(at % 1000) * 1_000_000) : Datum.Null;

    /// <summary>A write of a whole row.</summary>
    public static RowWrite Row(string key, string value, long? untilMs, WriteKind kind = WriteKind.Put) =>
        new(kind, ScenarioHost.Key(key), [new("v", Datum.FromString(value)), new("until", Time(untilMs))], Precondition.None);

    /// <summary>A write of the number, which no index contains.</summary>
    public static RowWrite Number(WriteKind kind, string key, long number = 1) =>
        new(kind, ScenarioHost.Key(key), [new("n", Datum.FromInt64(number))], Precondition.None);

    public static TransactionRequest Transaction(
        string? read = null, TransactionCondition? condition = null, RowWrite? write = null) => new(
        TransactionIsolation.Serializable, read is null ? [] : [new(Table.Table, ScenarioHost.Key(read))],
        condition is null ? [] : [condition], write is null ? [] : [new(Table.Table, write)]);

    public static string[] KeysOf(ScanPage page) => [.. page.Rows.Select(static row => row.Key[0].AsString())];

    public GeoResult<WriteResult> Write(RowWrite write, int node = 1) =>
        Host.Ask(node, store => store.WriteRowAsync(Table, write, Patient, default));

    public void WriteAll(IEnumerable<RowWrite> writes, int node = 1)
    {
        foreach (var batch in writes.Chunk(GeoLimits.BatchWritesMax))
        {
            var results = Ok(Host.Ask(node, store => store.WriteRowsAsync(Table, [.. batch], Patient, default)));
            Assert.All(results.Items, written => Ok(written));
        }
    }

    public GeoResult<VersionedRow> Read(string key, int node = 1, ReadBound? bound = null) => Host.Read(node, Table, key, bound, Patient);

    public string[] Scan(ScanRequest scan, int node = 1, ReadBound? bound = null) =>
        KeysOf(Ok(Host.Ask(node, store => store.ScanAsync(Table, scan, bound ?? ReadBound.Strong, Patient, default))));

    public GeoResult<TransactionResult> Transact(TransactionRequest request, int node = 1) =>
        Host.Ask(node, store => store.TransactAsync(Table.Database, request, Patient, default));

    /// <summary>Begins an open transaction, and returns the function that executes its steps.</summary>
    public Func<TransactionStep, GeoResult<TransactionAnswer>> Begin(int node = 1)
    {
        var id = Ok(Host.Ask(node, store => store.BeginTransactionAsync(Table.Database, new(), Patient, default))).Id;
        return step => Host.Ask(node, store => store.StepTransactionAsync(Table.Database, id, step, Patient, default));
    }

    public void SetExpiry(TableExpiry? expiry) => Ok(Host.Ask(1, store => store.SetExpiryAsync(Table, expiry, Patient, default)));

    public OperationInfo Get(OperationInfo operation) =>
        Ok(Host.Ask(AnyNode.Value, store => store.GetOperationAsync(operation.Id, Patient, default)));

    public OperationInfo EndOf(OperationInfo operation)
    {
        Host.RunUntil(() => Get(operation).Ended is not null, 180_000, "the operation did not end", () => $": {Get(operation)}");
        return Get(operation);
    }

    public OperationInfo Work(IndexWork work) => EndOf(Ok(Host.Ask(1, store => store.WorkOnIndexAsync(Table, work, Patient, default))));

    /// <summary>The number of rows and index entries that the ranges store, expired or not; null while a range does not answer.</summary>
    public int? CountStored()
    {
        var view = Host.NodeOf(AnyNode).System;
        var table = view.Tables[(Table.Database, Table.Table)].Info;
        int? count = 0;
        foreach (var range in view.RangesByStart.Values.Where(range => table.HomeOf(range.PartitionId) is not null))
        {
            var leader = Host.Nodes.FirstOrDefault(
                node => Host.StoreOf(node) is not null && Host.NodeOf(node).LocalReplica(range.Id) is { HasLease: true }, AnyNode);
            var scan = new RangeOperation.Versioned(
                int.MaxValue, new RangeOperation.Scan(range.Span, null, false, GeoLimits.PageRowsMax, GeoLimits.PageBytesMax));
            var answer = Host.World.RunTask(
                Host.Cluster.Driver, () => Host.Cluster.CallAsync(leader, range.Id, scan, TimeSpan.FromSeconds(5)), 20_000_000);
            count += (answer.Outcome as RangeOutcome.Scanned)?.Rows.Length;
        }

        return count;
    }

    /// <summary>Schedules random faults from now on. Returns the time at which all have ended.</summary>
    public long ScheduleFaults(long forMs)
    {
        var settings = new FaultSettings
        {
            StartMicros = Host.World.NowMicros,
            HealMicros = Host.World.NowMicros + (forMs * 1000),
            DurationMicrosMax = 3_000_000,
            GapMicrosMean = 1_000_000,
            JumpMsMax = 33_000,
            Allowed = [.. FaultSettings.AllThatHeal.Except([FaultKind.FillDisk, FaultKind.FailSync])],
        };
        FaultPlan.Draw(Host.World.Prng.Fork(91), Hosting.WanTopology.Demo, settings).Schedule(Host.World, Host.Cluster);
        return settings.HealMicros;
    }

    /// <summary>Repeats a write with one idempotency key, through any nodes, until its outcome is known.</summary>
    public async Task<GeoResult<WriteResult>> WriteUntilKnownAsync(RowWrite write, string idempotencyKey, Prng prng)
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(3), idempotencyKey);
        while (true)
        {
            if (AnyStore(prng) is { } store && await store.WriteRowAsync(Table, write, options, default) is var result
                && result.Error is null or { Kind: GeoErrorKind.AlreadyExists or GeoErrorKind.NotFound or GeoErrorKind.PreconditionFailed })
            {
                return result;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), Host.Time);
        }
    }

    /// <summary>The store of a random node; null if that node is down.</summary>
    public IGeoStore? AnyStore(Prng prng) => Host.StoreOf(Host.Nodes[prng.Below(Host.Nodes.Count)]);
}
