using OrleansGeo.Protocol;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A view is replaced again and again, over one of two tables or none. Clients read it through another view.
/// None gets a definition whose replacement was confirmed before its query began.
/// </summary>
internal sealed class ReplacedViews : SwarmFeature
{
    private const string Read = "reads of replaced views";
    private const string Database = "views";

    private long _attempts;
    private long _confirmed;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Read];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        SqlText create = new("CREATE TABLE a (n int); CREATE TABLE b (n int) LOCALITY GLOBAL", []);
        await MustAsync((store, options) => store.ExecuteSqlAsync(Database, create, ReadBound.Strong, options, default));
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(3_000, ReplaceAsync), RepeatAsync(500, ReadAsync));

    public override Task CheckAsync() => ReadAsync();

    private async Task ReplaceAsync()
    {
        var number = ++_attempts;
        var text = $"CREATE OR REPLACE VIEW latest AS SELECT count(*) + {number} AS number {Pick(["FROM a", "FROM b", "WHERE false"])}";
        var answer = await AskSqlAsync(Database, new(_confirmed == 0 ? $"{text}; CREATE OR REPLACE VIEW shown AS TABLE latest" : text, []));
        _confirmed = TookEffect(answer) || IsSqlDone(answer, text) ? number : _confirmed;
    }

    private async Task ReadAsync()
    {
        var confirmed = _confirmed;
        if (confirmed == 0 || (await AskSqlAsync(Database, new("TABLE shown", [])) is var answer && !IsSqlDone(answer, "the query")))
        {
            return;
        }

        Run.World.Count(Read);
        if (answer.Value!.Items[0].Rows[0][0].AsInt64() is var number && number < confirmed)
        {
            Fail($"a query has used the view {number} after {confirmed} had replaced it");
        }
    }
}
