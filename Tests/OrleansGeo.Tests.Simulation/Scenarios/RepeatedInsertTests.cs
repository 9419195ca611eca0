using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Writes with an idempotency key and generated row keys or unique values. They are repeated from other regions, and after their records
/// expired.
/// </summary>
public sealed class RepeatedInsertTests
{
    private static readonly TableRef s_notes = new("geo", "notes");
    private static readonly RequestOptions s_once = new(TimeSpan.FromSeconds(30), "once");
    private static readonly RowWrite s_insert = new(WriteKind.Insert, [Datum.Null], [new("v", Datum.FromInt64(1))], Precondition.None);

    private readonly ScenarioHost _host = new(43, static options => options with { CollectMicros = 500_000 }, syncMicros: 200);

    public RepeatedInsertTests()
    {
        var spec = new TableSpec(
            "notes",
            [
                new("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"), new("v", DatumType.Int64),
                new("code", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"),
            ],
            ["id"],
            new TableLocality.RegionalByRow("region"))
        {
            Indexes = [new("by-code", ["code"], Unique: true)],
        };
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_once, default)));
        _host.RunFor(3_000);
    }

    [Theory]
    [InlineData("us-west1", "europe-west1")]
    [InlineData("us-west1", null)]
    [InlineData(null, "europe-west1")]
    public void An_insert_creates_one_row_when_its_repeats_name_other_regions(string? first, string? then)
    {
        var made = Ok(Write(4, s_insert, first));
        foreach (var node in new[] { 7, 1, 4 })
        {
            var again = Ok(Write(node, s_insert, then));
            Assert.Equal((made.Version, true), (again.Version, again.Created));
            Assert.Equal(made.Row!["region"], again.Row!["region"]);
        }

        Assert.Single(Rows());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_creates_its_rows_once_when_its_repeats_name_other_regions(bool hasCondition)
    {
        // The transaction's own write makes its condition false.
        var other = s_insert with { Key = hasCondition ? [Datum.FromUuid(new(7, 0, 0, new byte[8]))] : s_insert.Key };
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [], hasCondition ? [new TransactionCondition.Existence("notes", other.Key, false)] : [],
            [new("notes", s_insert), new("notes", other)]);
        var made = Ok(Transact(4, "us-west1"));
        Assert.Equal(made.CommitTimestamp, Ok(Transact(7, "europe-west1")).CommitTimestamp);
        Assert.Equal(2, Rows().Length);

        GeoResult<TransactionResult> Transact(int node, string region) =>
            _host.Ask(node, store => store.TransactAsync("geo", request, s_once with { Region = region }, default));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("europe-west1")]
    public void An_insert_creates_no_second_row_after_its_record_expired(string? region)
    {
        Ok(Write(4, s_insert, null));
        foreach (var node in _host.Nodes)
        {
            _host.Cluster.JumpClock(node, 25 * 3_600_000);
        }

        _host.RunFor(3_000);
        Assert.Equal("row-exists", Write(7, s_insert, region).Error?.Code);
        Assert.Single(Rows());
    }

    [Fact]
    public void One_idempotency_key_does_not_give_two_rows_the_same_unique_value()
    {
        Ok(Write(4, Put(1), "us-west1"));
        Assert.Equal("unique-violation", Write(7, Put(2), "europe-west1").Error?.Code);

        static RowWrite Put(int row) => new(WriteKind.Put, [Datum.FromUuid(new(row, 0, 0, new byte[8]))], [], Precondition.None);
    }

    private GeoResult<WriteResult> Write(int node, RowWrite write, string? region) =>
        _host.Ask(node, store => store.WriteRowAsync(s_notes, write, s_once with { Region = region }, default));

    private ImmutableArray<VersionedRow> Rows() => Ok(_host.Ask(1, store => store.ScanAsync(
        s_notes, new([], null, null, [], false, 100, null), ReadBound.Strong, new(TimeSpan.FromSeconds(30)), default))).Rows;
}
