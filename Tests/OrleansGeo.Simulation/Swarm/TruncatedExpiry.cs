namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A client fills a table with rows of which some are expired, truncates it, and removes its rule of expiry. No row may appear again.
/// </summary>
internal sealed class TruncatedExpiry : SwarmFeature
{
    private const string Truncated = "tables truncated with expired rows";

    private static readonly TableRef s_table = new("truncated", "tickets");

    private int _rounds;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Truncated];

    public override async Task SetUpAsync()
    {
        await MustAsync(
            (store, options) => store.CreateDatabaseAsync(new(s_table.Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var spec = new TableSpec(
            s_table.Table,
            [new("round", DatumType.Int64), new("n", DatumType.Int64), new("until", DatumType.Timestamp), new("region", DatumType.String)],
            ["round", "n"],
            Pick<TableLocality>(
                [new TableLocality.Regional(Pick(Run.Regions)), new TableLocality.Global(), new TableLocality.RegionalByRow("region")]))
        {
            Indexes = Prng.Chance(0.5) ? [new("byN", ["n"])] : [],
        };
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
    }

    public override Task RunAsync() => RepeatAsync(1_500, RoundAsync);

    private async Task RoundAsync()
    {
        var round = ++_rounds;
        if (!await SetExpiryAsync(TableExpiry.At("until"))
            || !await ExecuteAsync(
                $"INSERT INTO tickets (round, n, until) SELECT {round}, n, now() + n * interval '1 second' FROM generate_series(-2, 2) n")
            || !await ExecuteAsync("TRUNCATE tickets") || !await SetExpiryAsync(null))
        {
            return;
        }

        Run.World.Count(Truncated);
        var query = $"SELECT n FROM tickets WHERE round = {round} {Pick(["", "AND n < 1"])}";
        if (await AskSqlAsync(s_table.Database, new(query, [])) is var answer && IsSqlDone(answer, query)
            && answer.Value!.Items[0].Rows is [var row, ..])
        {
            Fail($"row {row[0]} of round {round} appears after TRUNCATE");
        }
    }

    private async Task<bool> SetExpiryAsync(TableExpiry? expiry) =>
        (await AskAsync((store, options) => store.SetExpiryAsync(s_table, expiry, options, default))).IsOk;

    private async Task<bool> ExecuteAsync(string text) => IsSqlDone(await AskSqlAsync(s_table.Database, new(text, [])), text);
}
