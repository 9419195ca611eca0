using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Strong scans of 30 rows in two regions, which 24 clients keep locked with transfers between the regions.</summary>
[Long]
public sealed class BusyScanTests
{
    private const int Rows = 30;
    private const int Clients = 24;
    private const int Scans = 45;
    private static readonly TableRef s_table = new("geo", "accounts");
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly ScanRequest s_all = new([], null, null, [], false, 1_000, null);

    private readonly ScenarioHost _host = new(3, syncMicros: 200);
    private readonly Prng _chance = new(7);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_scan_takes_less_than_one_and_a_half_seconds(bool hasConditions)
    {
        CreateAccounts();
        for (var client = 0; client < Clients; client++)
        {
            var store = _host.StoreOf(new(1 + (client % 9)))!;
            _host.Begin(async () =>
            {
                while (true)
                {
                    await store.TransactAsync("geo", Transfer(hasConditions), s_patient, default);
                }
            });
        }

        _host.RunFor(3_000);
        var scans = Enumerable.Range(0, Scans).Select(i => _host.Measure(() => Sum(1 + (i % 9)))).OrderBy(static scan => scan.Ms).ToArray();
        TestContext.Current.TestOutputHelper?.WriteLine($"ms: {string.Join(' ', scans.Select(static scan => (int)scan.Ms))}");
        Assert.All(scans, static scan => Assert.Equal(0, scan.Value));
        Assert.InRange(scans[^1].Ms, 0, 1_500);
    }

    private static ImmutableArray<Datum> KeyOf(long key) => [Datum.FromInt64(key)];

    private static TransactionWrite Add(long key, long amount) =>
        new(s_table.Table, new(WriteKind.Increment, KeyOf(key), [new("n", Datum.FromInt64(amount))], Precondition.None));

    private TransactionRequest Transfer(bool hasConditions)
    {
        var (from, to) = (2 * _chance.Below(Rows / 2), (2 * _chance.Below(Rows / 2)) + 1);
        ImmutableArray<TransactionCondition> conditions =
        [
            new TransactionCondition.Field(s_table.Table, KeyOf(from), new("n", ScanOperator.Less, Datum.FromInt64(1))),
            new TransactionCondition.Existence(s_table.Table, KeyOf(_chance.Below(Rows)), true),
        ];
        return new(TransactionIsolation.Serializable, [], hasConditions ? conditions : [], [Add(from, -1), Add(to, 1)]);
    }

    private void CreateAccounts()
    {
        var spec = new TableSpec(
            s_table.Table, [new("k", DatumType.Int64), new("n", DatumType.Int64)], ["k"], new TableLocality.RegionalByRow("region"));
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        _host.RunFor(5_000);
        for (var key = 0; key < Rows; key++)
        {
            var region = Datum.FromString(key % 2 == 0 ? ScenarioHost.Home : "europe-west1");
            var put = new RowWrite(WriteKind.Put, KeyOf(key), [new("n", Datum.FromInt64(0)), new("region", region)], Precondition.None);
            Ok(_host.Ask(1, store => store.WriteRowAsync(s_table, put, s_patient, default)));
        }
    }

    private long Sum(int node) => Ok(_host.Ask(node, store => store.ScanAsync(s_table, s_all, ReadBound.Strong, s_patient, default)))
        .Rows.Sum(static row => row.Row["n"].AsInt64());
}
