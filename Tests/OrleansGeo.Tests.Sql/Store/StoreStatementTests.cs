namespace OrleansGeo.Tests.Sql.Store;

/// <summary>Statements whose results on the real engine depend on more than their plans.</summary>
public sealed class StoreStatementTests
{
    private readonly SimulatedStore _store = new(seed: 1);

    [Fact]
    public void A_conflict_is_found_on_a_key_with_json()
    {
        _store.Prepare("CREATE TABLE t (j jsonb PRIMARY KEY, k jsonb UNIQUE, n int); INSERT INTO t VALUES ('[1]', '2', 0)");
        Assert.Equal(["changed 0"], _store.Run("INSERT INTO t VALUES ('[1.0]', '3'), ('4', '2') ON CONFLICT DO NOTHING"));
        Assert.Equal("1", _store.Run("INSERT INTO t VALUES ('4', '2') ON CONFLICT (k) DO UPDATE SET n = t.n + 1 RETURNING n")[1]);
    }

    [Fact]
    public void A_conflict_is_found_on_a_key_with_nanoseconds()
    {
        _store.Create(new("t", [new("at", DatumType.Timestamp), new("n", DatumType.Int64)], ["at", "n"], new TableLocality.Regional()));
        _store.Prepare("INSERT INTO t VALUES ('1970-01-01', 1), ('1970-01-01', 2)");
        const string Insert = "INSERT INTO t VALUES ('1970-01-01', 2), ('1970-01-01', 4) ON CONFLICT";
        Assert.Equal(["4", "changed 1"], _store.Run($"{Insert} DO NOTHING RETURNING n")[1..]);
        Assert.Equal(["12", "14", "changed 2"], _store.Run($"{Insert} (n, at) DO UPDATE SET n = t.n + 10 RETURNING n")[1..]);
    }

    [Fact]
    public void A_number_keeps_more_zeros_than_a_decimal_has_room_for() =>
        Assert.Equal("123456789012.500000000000000000", _store.Run("SELECT 123456789012.5::numeric(38,18)")[1]);
}
