using OrleansGeo.Simulation;
using OrleansGeo.Tests.Simulation.Backups;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Checks, types and defaults do not stall a node, make a counter conflict, or make a write leave its region.</summary>
public sealed class ConstraintCostTests
{
    private static readonly TableSpec s_spec = Table(
        "items", Column("k", DatumType.String), Column("v", DatumType.String), Column("doc", DatumType.Json),
        Column("n", DatumType.Int64, "integer"), Column("price", DatumType.Decimal, "numeric(4,2)"));

    private readonly ConstraintStory _story = new(3804);

    [Fact]
    [Long]
    public void All_checks_of_a_row_share_one_limit_of_work()
    {
        var text = Write(WriteKind.Put, "a", ("v", new string('x', 500_000)));
        Assert.Equal("ok", Describe(_story.Send(Create("one", 1, "upper(v) <> ''"), text).Error));
        Assert.StartsWith("54000", Describe(_story.Send(Create("many", 50, "upper(v) <> ''"), text).Error), StringComparison.Ordinal);

        // Neither the conversion of a column nor the compilation of a constant pattern counts for each check.
        var json = Datum.FromJson($"\"{new string('x', 500_000)}\"");
        Ok(_story.Send(Create("json", 50, "doc IS NOT NULL"), Write(WriteKind.Put, "a", ("doc", json))));
        Ok(_story.Send(Create("patterns", 12, "v ~ '^x+$'"), Write(WriteKind.Put, "a", ("v", "x"))));

        TableRef Create(string name, int checks, string expression) => _story.Create(
            s_spec with { Name = name, Checks = [.. Enumerable.Range(0, checks).Select(i => new CheckSpec($"c{i}", expression))] });
    }

    [Theory]
    [Long]
    [InlineData("n > price", false, false)]
    [InlineData("length(v) < n", false, true)]
    [InlineData("length(v) < n", true, true)]
    public void Costly_checks_of_several_rows_run_beside_the_thread(string check, bool isByRow, bool isCostly)
    {
        var table = _story.Create(
            s_spec with { Checks = [new("c", check)], Locality = isByRow ? new TableLocality.RegionalByRow("region") : s_spec.Locality });
        var scheduler = (SimNodeScheduler)_story.Host.Cluster.Cluster.Nodes[new(1)].Scheduler!;
        var (puts, merges) = (Both(WriteKind.Put), Both(WriteKind.Merge));
        var open = Ok(_story.Host.Ask(1, store => store.BeginTransactionAsync(table.Database, new(), Patient, default))).Id;

        // A merge is mapped like a put, and then its result is tested.
        var (whole, wholeMerges, step, stepMerges) = (Transact(puts), Transact(merges), Step(puts), Step(merges));
        Assert.Equal([isCostly, isCostly, isCostly, isCostly], [whole > 0, wholeMerges > whole, step > 0, stepMerges > step]);

        ImmutableArray<TransactionWrite> Both(WriteKind kind) =>
            [new(table.Table, Write(kind, "a", ("n", 5))), new(table.Table, Write(kind, "b", ("n", 5)))];

        int Step(ImmutableArray<TransactionWrite> writes) =>
            RunsOf(store => store.StepTransactionAsync(table.Database, open, new TransactionStep.Write(writes), Patient, default));

        int Transact(ImmutableArray<TransactionWrite> writes) =>
            RunsOf(store => store.TransactAsync(table.Database, new(TransactionIsolation.Serializable, [], [], writes), Patient, default));

        int RunsOf<T>(Func<IGeoStore, Task<GeoResult<T>>> request)
            where T : class
        {
            var before = scheduler.RunsBeside;
            Ok(_story.Host.Ask(1, request));
            return scheduler.RunsBeside - before;
        }
    }

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public void All_nodes_increment_one_integer_without_conflicts(bool isByRow)
    {
        var table = _story.Create(isByRow ? s_spec with { Locality = new TableLocality.RegionalByRow("region") } : s_spec);
        Ok(_story.Send(table, Write(WriteKind.Put, "a")));
        _story.Host.RunFor(10_000);
        var (increment, errors) = (Write(WriteKind.Increment, "a", ("n", 1), ("price", 0.1m)), new List<GeoError?>());
        foreach (var node in _story.Host.Nodes.SelectMany(static node => Enumerable.Repeat(node, 30)))
        {
            _story.Host.Begin(async () => errors.Add(
                (await _story.Host.StoreOf(node)!.WriteRowAsync(table, increment, new(TimeSpan.FromSeconds(2)), default)).Error));
        }

        _story.Host.RunUntil(() => errors.Count == 270, 60_000, "the increments did not end");
        Assert.Equal(270, errors.Count(static error => error is null));
        Assert.Contains("n=270 price=27.00", Assert.Single(_story.Cluster.Rows(table)), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void A_range_keeps_sums_within_their_declared_types()
    {
        var table = _story.Create(s_spec);
        Ok(_story.Send(table, Write(WriteKind.Put, "a")));
        (string Column, object Summand, string Outcome)[] steps =
        [
            ("n", int.MaxValue, "ok"), ("n", 1, "22003"), ("n", -(1L << 32), "22003"), ("n", 1 - (1L << 32), "ok"), ("n", -1, "22003"),
            ("price", 99.990m, "ok"), ("price", 0.01m, "22003"), ("price", 0.005m, "22003 price"), ("price", -199.98m, "ok"),
            ("price", -0.01m, "22003"), ("price", 0.99m, "ok"),
        ];
        Assert.All(steps, step => Assert.Equal(
            step.Outcome, Describe(_story.Send(table, Write(WriteKind.Increment, "a", (step.Column, step.Summand))).Error)));
        Assert.Equal("k=a n=-2147483648 price=-99.00", Assert.Single(_story.Cluster.Rows(table)));
    }

    [Fact]
    [Long]
    public void The_note_of_a_checked_default_stays_in_the_home_region()
    {
        var table = _story.Create(Table(
            "leases", new("k", DatumType.String), new("region", DatumType.String), Column("until", DatumType.Timestamp),
            new("created", DatumType.Timestamp, DefaultFunction: "now()")) with
        {
            PrimaryKey = ["region", "k"],
            Locality = new TableLocality.RegionalByRow("region"),
            Checks = [new("ends", "until > created")],
        });
        _story.Host.RunFor(5_000);
        var until = Datum.FromTimestamp((_story.Host.Time.GetUtcNow() + TimeSpan.FromSeconds(5)).ToUnixTimeSeconds(), 0);
        var insert = Write(WriteKind.Insert, null, ("until", until)) with { Key = [Value(BackupStory.Europe), Value("a")] };
        var options = Patient with { IdempotencyKey = "lease", Region = BackupStory.Europe };
        var first = _story.Host.Ask(7, store => store.WriteRowAsync(table, insert, options, default));
        Assert.Equal(("ok", 0), (Describe(first.Error), first.Meta.RoundTrips));
        _story.Host.RunFor(10_000);
        Assert.Equal(Ok(first).Version, Ok(_story.Host.Ask(1, store => store.WriteRowAsync(table, insert, options, default))).Version);
    }
}
