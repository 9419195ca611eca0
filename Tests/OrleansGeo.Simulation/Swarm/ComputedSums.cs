namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients of SQL and REST change the inputs of a generated column, while another adds and drops that column. As long as it exists, it
/// must have the value of its expression in every row.
/// </summary>
internal sealed class ComputedSums : SwarmFeature
{
    private const string Added = "generated columns added";
    private const int Rows = 6;

    private static readonly TableRef s_table = new("generated", "sums");

    public override double Chance => 0.05;

    public override IEnumerable<string> Events => [Added];

    public override async Task SetUpAsync()
    {
        var locality = Pick(["REGIONAL", "GLOBAL", "REGIONAL BY ROW"]);
        await MustAsync((store, options) =>
            store.CreateDatabaseAsync(new(s_table.Database, Run.Regions[0], Run.Regions), options, default));
        await ExecuteAsync($"CREATE TABLE sums (id int PRIMARY KEY, a int, b int DEFAULT 1) LOCALITY {locality}");
    }

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(300, WriteAsync), RepeatAsync(400, UpdateAsync), RepeatAsync(500, AddAsync));

    private async Task WriteAsync()
    {
        var kind = Pick([WriteKind.Put, WriteKind.Merge, WriteKind.Increment]);
        var write = new RowWrite(kind, [Datum.FromInt64(Prng.Below(Rows))], [new("a", Datum.FromInt64(Prng.Below(99)))], Precondition.None);
        await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default));
    }

    private async Task UpdateAsync() => await ExecuteAsync($"UPDATE sums SET b = {Prng.Below(99)} WHERE id = {Prng.Below(Rows)}");

    private async Task AddAsync()
    {
        const string Wrong = "SELECT id, a, b, total FROM sums WHERE total IS DISTINCT FROM a + b";
        await ExecuteAsync("ALTER TABLE sums DROP IF EXISTS total");
        if (!await ExecuteAsync("ALTER TABLE sums ADD total int GENERATED ALWAYS AS (a + b) STORED"))
        {
            return;
        }

        Run.World.Count(Added);
        for (var i = 0; i < 8; i++, await DelayAsync(1, 500))
        {
            var answer = await AskSqlAsync(s_table.Database, new(Wrong, []));
            if (IsSqlDone(answer, Wrong) && answer.Value!.Items[0].Rows is [var row, ..])
            {
                Fail($"a generated value is not the sum of its inputs: {string.Join(", ", row)}");
            }
        }
    }

    private async Task<bool> ExecuteAsync(string text)
    {
        Run.Note(text);
        return (await AskSqlAsync(s_table.Database, new(text, []))).IsOk;
    }
}
