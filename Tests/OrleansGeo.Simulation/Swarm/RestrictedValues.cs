using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Patients have indexed and unique values that must stay in one of two regions. Clients write them through any node, with and without
/// idempotency keys, alone and together with rows of the other region. Many writes violate a constraint. <see cref="Residency"/> searches
/// for the values. Each letter is counted in the other region, in the same transaction.
/// </summary>
internal sealed class RestrictedValues : SwarmFeature
{
    private const string Crossed = "letters counted in another region";
    private const string Database = "clinic";
    private const int Patients = 6;
    private const int LettersMax = 30;

    private static readonly TableRef s_patients = new(Database, "patients");

    private int _values;
    private int _letters;
    private int _indexes;

    public override double Chance => 0.4;

    public override IEnumerable<string> Events => [Crossed];

    // The record of a request keeps no results that show rows of other regions.
    protected override bool RepetitionsMayLackResults => true;

    private string Near => Run.Regions[0];

    private string Far => Run.Regions[^1];

    public override SimRunOptions? Configure(SimRunOptions options) => options.ThreeRegions ? options : null;

    public override async Task SetUpAsync()
    {
        var database = new DatabaseSpec(Database, Near, Run.Regions);
        database = Prng.Chance(0.5)
            ? database with { Placement = PlacementPolicy.Restricted }
            : database with { SuperRegions = [new("near", [Near]), new("far", [Far])] };
        await MustAsync((store, options) => store.CreateDatabaseAsync(database, options, default));
        Cluster.Residency.Plant(MarkOf(Near), Near);
        Cluster.Residency.Plant(MarkOf(Far), Far);
        string[] statements =
        [
            "CREATE TABLE patients (id int PRIMARY KEY, diagnosis text, card text UNIQUE, mail text CHECK (mail NOT LIKE '1%'), "
                + "INDEX (diagnosis), UNIQUE INDEX (lower(mail))) LOCALITY REGIONAL BY ROW",
            "CREATE TABLE letters (id text PRIMARY KEY, card text REFERENCES patients (card) ON UPDATE CASCADE ON DELETE SET NULL) "
                + $"LOCALITY REGIONAL IN \"{Far}\"",
            "CREATE TABLE totals (id int PRIMARY KEY, n int)",
            "INSERT INTO totals VALUES (1, 0)",
        ];
        foreach (var text in statements)
        {
            await MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));
        }
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(1_000, WriteRowsAsync), RepeatAsync(1_000, WriteSqlAsync), RepeatAsync(1_200, AddLetterAsync),
        RepeatAsync(8_000, ChangeIndexAsync));

    public override async Task CheckAsync()
    {
        var answer = await AskSqlAsync(Database, new("SELECT n, (SELECT count(*) FROM letters) FROM totals", []));
        if (!IsSqlDone(answer, "the count of the letters"))
        {
            return;
        }

        var row = answer.Value!.Items[0].Rows[0];
        if (row[0] != row[1])
        {
            Fail($"{row[0]} letters were counted, but {row[1]} are stored");
        }

        Run.World.Count(Crossed, (int)row[0].AsInt64());
    }

    private static string MarkOf(string region) => $"#Only-In-{region}";

    private static KeyValuePair<string, Datum> Text(string column, string value) => new(column, Datum.FromString(value));

    // The ids of patients have no mark, because a write of REST with an idempotency key may store its key in another region.
    private Patient DrawPatient()
    {
        var id = Prng.Between(1, Patients);
        var home = id % 3 == 0 ? Near : Far;
        return new(id, home, $"{++_values}{MarkOf(home)}", DrawUnique(home), DrawUnique(home));
    }

    private string DrawUnique(string home) => $"{Prng.Between(1, 9)}{MarkOf(home)}";

    private TransactionWrite DrawWrite()
    {
        var (id, home, diagnosis, card, mail) = DrawPatient();
        var kind = Pick([WriteKind.Put, WriteKind.Put, WriteKind.Insert, WriteKind.Merge, WriteKind.Delete]);
        ImmutableArray<KeyValuePair<string, Datum>> values = kind == WriteKind.Delete ? []
            : [Text("region", home), Text("diagnosis", diagnosis), Text("card", card), Text("mail", mail)];
        return new(s_patients.Table, new(kind, [Datum.FromInt64(id)], values, Precondition.None));
    }

    private string DrawStatement()
    {
        var (id, home, diagnosis, card, mail) = DrawPatient();
        var insert = $"INSERT INTO patients (id, region, diagnosis, card, mail) VALUES ({id}, '{home}', '{diagnosis}', '{card}', '{mail}')";
        return Pick(
        [
            insert,
            $"{insert} ON CONFLICT (id) DO UPDATE SET diagnosis = excluded.diagnosis RETURNING *",
            $"UPDATE patients SET diagnosis = '{diagnosis}', card = '{card}' WHERE id = {id} RETURNING mail",
            $"UPDATE patients SET mail = '{mail}' WHERE card = '{card}'",
            $"UPDATE totals SET n = n + (SELECT 0 * diagnosis::int FROM patients WHERE id = {id} UNION ALL SELECT 0 LIMIT 1)",
            $"{insert}; DELETE FROM patients WHERE id = {id}",
            $"DELETE FROM patients WHERE id = {id} RETURNING diagnosis",
        ]);
    }

    private async Task WriteRowsAsync()
    {
        var (one, other) = (DrawWrite(), DrawWrite());
        var both = new TransactionRequest(TransactionIsolation.Serializable, [], [], [one, other]);
        await (Prng.Chance(0.5)
            ? SendAsync((store, options) => store.WriteRowAsync(s_patients, one.Write, options, default))
            : SendAsync((store, options) => store.TransactAsync(Database, both, options, default)));
    }

    private Task WriteSqlAsync() => SendSqlAsync(Prng.Chance(0.6) ? DrawStatement() : $"{DrawStatement()}; {DrawStatement()}");

    private async Task AddLetterAsync()
    {
        if (++_letters > LettersMax || Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var (id, card) = ($"{_letters}{MarkOf(Far)}", Prng.Chance(0.3) ? $"'{DrawUnique(Far)}'" : "NULL");
        string[] statements = [$"INSERT INTO letters VALUES ('{id}', {card})", "UPDATE totals SET n = n + 1"];
        var text = string.Join("; ", Prng.Chance(0.5) ? statements : Enumerable.Reverse(statements));
        switch (Prng.Below(3))
        {
            case 0:
                await SendSqlAsync(text);
                break;
            case 1:
                var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(4)) };
                var reply = await connection.QueryAsync($"BEGIN; {text}");
                await connection.QueryAsync(reply.Error is null ? "COMMIT" : "ROLLBACK");
                break;
            default:
                await AddLetterInStepsAsync(store, id);
                break;
        }
    }

    private async Task AddLetterInStepsAsync(IGeoStore store, string id)
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(4));
        if ((await store.BeginTransactionAsync(Database, new(TransactionIsolation.Serializable), options, default)).Value is not { } begun)
        {
            return;
        }

        var writes = new TransactionStep.Write(
        [
            new("letters", new(WriteKind.Insert, [Datum.FromString(id)], [], Precondition.None)),
            new("totals", new(WriteKind.Increment, [Datum.FromInt64(1)], [new("n", Datum.FromInt64(1))], Precondition.None)),
        ]);
        var isWritten = (await store.StepTransactionAsync(Database, begun.Id, writes, options, default)).IsOk;
        await store.StepTransactionAsync(
            Database, begun.Id, isWritten ? new TransactionStep.Commit() : new TransactionStep.Rollback(), options, default);
    }

    private async Task ChangeIndexAsync()
    {
        var name = $"added{_indexes}";
        IndexWork work = RecordOf(s_patients).Spec.Indexes.Any(index => index.Name == name)
            ? Pick<IndexWork>([new IndexWork.Verify(name), new IndexWork.Drop(name)])
            : new IndexWork.Add(new($"added{++_indexes}", ["mail", "diagnosis"], Prng.Chance(0.5)));
        await TryAsync(
            $"{work.GetType().Name} {work.Name}", (store, options) => store.WorkOnIndexAsync(s_patients, work, options, default));
    }

    private Task SendSqlAsync(string text) =>
        SendAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    // Every answer is allowed. A request without an idempotency key is sent once.
    private async Task SendAsync<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        var region = Pick([null, null, Near, Far]);
        if (Prng.Chance(0.5))
        {
            await AskAsync((store, options) => ask(store, options with { Region = region }));
        }
        else if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store)
        {
            await ask(store, new(TimeSpan.FromSeconds(3)) { Region = region });
        }
    }

    private sealed record Patient(long Id, string Home, string Diagnosis, string Card, string Mail);
}
