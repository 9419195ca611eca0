using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A cluster with a table whose locality a test changes. The table has the key <c>k</c> and the column <c>v</c>.</summary>
internal sealed class LocalityStory(Func<NodeOptions, NodeOptions>? tune = null)
{
    public const string East = "us-east1";
    public const string West = "us-west1";
    public const string Europe = "europe-west1";

    public static TableRef Table { get; } = new("shop", "t");

    public static RequestOptions Patient { get; } = new(TimeSpan.FromSeconds(30));

    public static TableLocality.RegionalByRow ByRow { get; } = new("region");

    public static DatabaseSpec Database { get; } = new(Table.Database, East, [East, West, Europe]);

    public static SuperRegion Eu { get; } = new("eu", [Europe]);

    public static ScanRequest All { get; } = new([], null, null, [], false, 100, null);

    public ScenarioHost Host { get; } = new(23, tune, syncMicros: 200);

    /// <summary>A timestamp at or above all acknowledged writes to the table.</summary>
    public HlcTimestamp Now => Scan(All).Meta.ReadTimestamp!.Value;

    public static string Describe(Row? row) =>
        row is null ? "-" : string.Join(' ', row.Values.Select(static one => DatumText.Format(one.Value)));

    public static IEnumerable<string> Rows(GeoResult<ScanPage> page) => Ok(page).Rows.Select(static row => Describe(row.Row));

    public void Create(TableLocality locality, DatabaseSpec? database = null, params ImmutableArray<IndexSpec> indexes)
    {
        TableSpec spec = new(Table.Table, [new("k", DatumType.String, Nullable: false), new("v", DatumType.String)], ["k"], locality)
        {
            Indexes = indexes,
        };
        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(database ?? Database, Patient, default)));
        Ok(Host.Ask(1, store => store.CreateTableAsync(Table.Database, spec, Patient, default)));
    }

    public GeoResult<WriteResult> Put(string key, string value, string? region = null, int node = 1)
    {
        var write = ScenarioHost.Put(key, value);
        return Write(region is null ? write : write with { Values = write.Values.Add(new("region", Datum.FromString(region))) }, node);
    }

    public GeoResult<WriteResult> Write(RowWrite write, int node = 1, string? idempotencyKey = null) =>
        Host.Ask(node, store => store.WriteRowAsync(Table, write, Patient with { IdempotencyKey = idempotencyKey }, default));

    public GeoResult<ScanPage> Scan(ScanRequest scan, ReadBound? bound = null, int node = 1) =>
        Host.Ask(node, store => store.ScanAsync(Table, scan, bound ?? ReadBound.Strong, Patient, default));

    public GeoResult<OperationInfo> Begin(TableLocality locality, int node = 1) =>
        Host.Ask(node, store => store.MoveTableAsync(Table, new(locality), Patient, default));

    public void Move(TableLocality locality, int node = 1) =>
        Assert.Equal(OperationState.Done, EndOf(Ok(Begin(locality, node)), node).State);

    public void Alter(TableAlteration change) => Ok(Host.Ask(1, store => store.AlterTableAsync(Table, change, Patient, default)));

    public OperationInfo Steer(OperationInfo operation, OperationCommand command) =>
        Ok(Host.Ask(1, store => store.SteerOperationAsync(operation.Id, command, Patient, default)));

    public OperationInfo Get(OperationInfo operation, int node = 1) =>
        Ok(Host.Ask(node, store => store.GetOperationAsync(operation.Id, Patient, default)));

    public OperationInfo EndOf(OperationInfo operation, int node = 1)
    {
        Host.RunUntil(
            () => Get(operation, node).Ended is not null, 60_000, "the operation did not end: ", () => Get(operation, node).Waits!);
        return Get(operation, node);
    }

    public GeoResult<ChangePage> ReadFeed(ChangeRequest request) => Host.Ask(1, store => store.ReadChangesAsync(request, Patient, default));

    /// <summary>Reads a feed until everything that was acknowledged before is resolved, and moves the request behind that.</summary>
    public List<CommittedChange> CatchUp(ref ChangeRequest request)
    {
        var (changes, end) = (new List<CommittedChange>(), Ok(ReadFeed(request with { Start = ChangeStart.Now })).Resolved);
        for (var resolved = HlcTimestamp.Zero; resolved < end;)
        {
            var page = Ok(ReadFeed(request));
            changes.AddRange(page.Changes);
            (request, resolved) = (request with { Start = new ChangeStart.After(page.Cursor) }, page.Resolved);
        }

        return changes;
    }
}
