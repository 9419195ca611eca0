using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients transfer money, number their requests and claim tickets with statements of SQL, on tables of any locality, and repeat each
/// request through other nodes. The sum of the accounts never changes, each request takes effect once, and its answer says what it did.
/// </summary>
internal sealed class SqlWrites : SwarmFeature
{
    private const string Committed = "transactions of SQL";
    private const string Database = "sqlwrites";
    private const int Accounts = 6;
    private const int Clients = 3;

    private const string Transfer = """
        UPDATE accounts SET v = v - $4 WHERE id = $2; UPDATE accounts SET v = v + $4 WHERE u = $3;
        INSERT INTO ledger (id, u, v) VALUES ($1, $1, $4 * ($3 - $2))
        """;

    private const string Number = "INSERT INTO numbers (id, u) SELECT coalesce(max(id), 0) + 1, $1 FROM numbers RETURNING id";
    private const string Claim = "INSERT INTO tickets (id, u) VALUES ($1, $2) RETURNING u";
    private const string Audit = "SELECT sum(v), count(*), sum(v * id) - (SELECT coalesce(sum(v), 0) FROM ledger) FROM accounts";

    // For each request that is known to have committed or failed: its table, and the row that it has answered with.
    private readonly List<(string Query, long Request, string Rows)> _expected = [];
    private int _requests;

    public override IEnumerable<string> Events => [Committed];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        TableLocality[] localities =
            [new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1]), new TableLocality.RegionalByRow("region")];
        var (usual, number) = (Pick(localities), DatumType.Int64);
        foreach (var name in (string[])["accounts", "ledger", "numbers", "tickets"])
        {
            var spec = new TableSpec(
                name, [new("id", number), new("u", number), new("v", number), new("region", DatumType.String)], ["id"],
                Prng.Chance(0.75) ? usual : Pick([.. localities, new TableLocality.Global()]))
            {
                Indexes = [new("byU", ["u"], Unique: true)],
            };
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        var fill = new SqlText($"INSERT INTO accounts (id, u, v) SELECT n, n, 0 FROM generate_series(1, {Accounts}) n", []);
        await MustAsync((store, options) => store.ExecuteSqlAsync(Database, fill, ReadBound.Strong, options, default));
    }

    public override Task RunAsync() =>
        Task.WhenAll([.. Enumerable.Range(0, Clients).Select(_ => RepeatAsync(1_200, WriteAsync)), RepeatAsync(600, AuditAsync)]);

    public override async Task CheckAsync()
    {
        await AuditAsync();
        foreach (var query in _expected.GroupBy(static one => one.Query))
        {
            var sql = new SqlText(query.Key, []);
            var stored = await MustAsync((store, options) => store.ExecuteSqlAsync(Database, sql, ReadBound.Strong, options, default));
            var byRequest = stored.Items[0].Rows.ToLookup(static row => row[0].AsInt64(), static row => row[1]);
            foreach (var (_, request, rows) in query.Where(one => string.Join(' ', byRequest[one.Request]) != one.Rows))
            {
                Fail($"request {request} was answered with '{rows}', but {query.Key} has '{string.Join(' ', byRequest[request])}'");
            }
        }

        Run.World.Count(Committed, _expected.Count);
    }

    private Task<GeoResult<SqlResults>> ExecuteAsync(string text, params Datum[] values) => AskSqlAsync(Database, new(text, [.. values]));

    private async Task WriteAsync()
    {
        var request = Datum.FromInt64(++_requests);
        Datum Account() => Datum.FromInt64(Prng.Between(1, Accounts));
        switch (Prng.Below(5))
        {
            case 0:
                Expect("SELECT u, id FROM numbers", request, await ExecuteAsync(Number, request));
                break;
            case 1:
                Expect("SELECT id, u FROM tickets", request, await ExecuteAsync(Claim, request, Datum.FromInt64(_requests / 8)), "23505");
                break;
            case 2:
                await ExecuteAsync("UPDATE accounts SET region = $2 WHERE id = $1", Account(), Datum.FromString(Pick(Run.Regions)));
                break;
            default:
                var amount = Datum.FromInt64(Prng.Between(1, 9));
                Expect("SELECT id, u FROM ledger", request,
                    await ExecuteAsync($"{Transfer} RETURNING u", request, Account(), Account(), amount));
                break;
        }
    }

    private void Expect(string query, Datum request, GeoResult<SqlResults> answer, string? allowedState = null)
    {
        if (answer.IsOk || answer.Error.Facts?[SqlFacts.State] == allowedState)
        {
            _expected.Add((query, request.AsInt64(), answer.IsOk ? $"{answer.Value.Items[^1].Rows[0][0]}" : ""));
        }
        else if (answer.Error.Kind is not (GeoErrorKind.StorageFull or GeoErrorKind.TooOld))
        {
            Fail($"request {request} was refused: {answer.Error}");
        }
    }

    // A transfer changes the sum of v * id by the amount that it writes to the ledger.
    private async Task AuditAsync()
    {
        var answer = await ExecuteAsync(Audit);
        if (answer.IsOk ? string.Join(' ', answer.Value.Items[0].Rows[0]) != $"0 {Accounts} 0" : answer.Error.Kind != GeoErrorKind.TooOld)
        {
            Fail($"the accounts do not add up: {(answer.IsOk ? string.Join(' ', answer.Value.Items[0].Rows[0]) : answer.Error)}");
        }
    }
}
