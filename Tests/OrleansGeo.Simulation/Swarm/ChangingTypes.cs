namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients write labels and numbers, while another renames a label of their enum, and adds and drops a check of their domain. No row may
/// have a value that its type lacks.
/// </summary>
internal sealed class ChangingTypes : SwarmFeature
{
    private const string Changed = "types changed";
    private const int Rows = 4;

    private static readonly TableRef s_table = new("typed", "tasks");

    private int _checks;

    public override double Chance => 0.05;

    public override IEnumerable<string> Events => [Changed];

    public override async Task SetUpAsync()
    {
        var locality = Pick(["REGIONAL", "GLOBAL", "REGIONAL BY ROW"]);
        await MustAsync((store, options) =>
            store.CreateDatabaseAsync(new(s_table.Database, Run.Regions[0], Run.Regions), options, default));
        await ExecuteAsync("CREATE TYPE state AS ENUM ('open', 'done'); CREATE DOMAIN amount AS int");
        await ExecuteAsync($"CREATE TABLE tasks (id int PRIMARY KEY, s state, n amount) LOCALITY {locality}");
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(300, WriteAsync), RepeatAsync(500, ChangeAsync));

    private async Task WriteAsync()
    {
        var (label, number) = (Datum.FromString(Pick(["open", "done", "closed"])), Datum.FromInt64(Prng.Below(6)));
        var id = Datum.FromInt64(Prng.Below(Rows));
        var write = new RowWrite(WriteKind.Put, [id], [new("s", label), new("n", number)], Precondition.None);
        await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default));
    }

    // Each check has its own name, so that a drop with an unknown outcome cannot remove a later one.
    private async Task ChangeAsync()
    {
        var (check, labels) = ($"c{++_checks}", Pick(["'done' TO 'closed'", "'closed' TO 'done'"]));
        await ChangeAsync($"ALTER DOMAIN amount ADD CONSTRAINT {check} CHECK (VALUE > 0)", "n = 0");
        await ExecuteAsync($"ALTER DOMAIN amount DROP CONSTRAINT IF EXISTS {check}");
        await ChangeAsync($"ALTER TYPE state RENAME VALUE {labels}", "s <> ALL(enum_range(s))");
    }

    private async Task ChangeAsync(string change, string wrong)
    {
        if (!await ExecuteAsync(change))
        {
            return;
        }

        Run.World.Count(Changed);
        for (var i = 0; i < 3; i++, await DelayAsync(1, 500))
        {
            var query = $"SELECT id, s, n FROM tasks WHERE {wrong}";
            var answer = await AskSqlAsync(s_table.Database, new(query, []));
            if (IsSqlDone(answer, query) && answer.Value!.Items[0].Rows is [var row, ..])
            {
                Fail($"a row has a value that its type lacks after {change}: {string.Join(", ", row)}");
            }
        }
    }

    private async Task<bool> ExecuteAsync(string text)
    {
        Run.Note(text);
        return (await AskSqlAsync(s_table.Database, new(text, []))).IsOk;
    }
}
