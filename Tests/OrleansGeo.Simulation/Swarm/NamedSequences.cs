using OrleansGeo.Protocol;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients take numbers from a sequence of CREATE SEQUENCE: by nextval, by the default of a column, and in transactions that roll back.
/// Another client gives it other options, and so a new counter. No number comes twice, and without a cache the numbers ascend.
/// </summary>
internal sealed class NamedSequences : SwarmFeature
{
    private const string Taken = "numbers of named sequences";
    private const string Altered = "named sequences altered";
    private const string Database = "namedsequences";

    private readonly SortedSet<long> _numbers = [];
    private bool _hasCache;
    private bool _exists;

    public override double Chance => 0.12;

    public override IEnumerable<string> Events => [Taken, Altered];

    public override Task SetUpAsync() =>
        MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[^1], [.. Run.Regions]), options, default));

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(2_500, DefineAsync), RepeatAsync(700, RequestAsync), RepeatAsync(900, TakeInTransactionAsync));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override Task CheckAsync() => RequestAsync();

    private async Task DefineAsync()
    {
        if (_exists)
        {
            await AlterAsync();
        }
        else
        {
            _hasCache |= Prng.Chance(0.4);
            var text = $"CREATE SEQUENCE IF NOT EXISTS s CACHE {(_hasCache ? 4 : 1)}; "
                + "CREATE TABLE IF NOT EXISTS t (id bigint PRIMARY KEY DEFAULT nextval('s')) "
                + $"LOCALITY {Pick(["REGIONAL", "REGIONAL BY ROW"])}";
            var answer = await AskSqlAsync(Database, new(text, []));
            _exists = TookEffect(answer) || IsSqlDone(answer, text);
        }
    }

    private async Task AlterAsync()
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return;
        }

        var options = $"INCREMENT BY {Prng.Between(1, 5)} CACHE {(_hasCache ? Prng.Between(1, 6) : 1)}";
        var text = $"BEGIN; ALTER SEQUENCE s {options}; {Pick(["COMMIT", "COMMIT", "ROLLBACK"])}";
        var reply = await connection.QueryAsync(text);
        Run.Note($"{text}: {reply.State}");
        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"{text} was refused: {reply.Error}");
        }

        Run.World.Count(Altered, reply.Error is null ? 1 : 0);
        await connection.QueryAsync("ROLLBACK");
    }

    private async Task RequestAsync()
    {
        var (text, highest) = (Pick(["SELECT nextval('s')", "INSERT INTO t DEFAULT VALUES RETURNING id"]), _numbers.Max);
        if (_exists && await AskSqlAsync(Database, new(text, [])) is var answer && IsSqlDone(answer, text))
        {
            Accept(answer.Value!.Items[0].Rows[0][0].AsInt64(), highest);
        }
    }

    private async Task TakeInTransactionAsync()
    {
        if (!_exists || ConnectToAnyNode(Database) is not { } connection)
        {
            return;
        }

        var highest = _numbers.Max;
        var reply = await connection.QueryAsync("BEGIN; SELECT nextval('s'); SELECT currval('s')");
        if (reply.Error is null && reply.Rows.ToList() is [[{ } next], [var current]] && next == current)
        {
            Accept(long.Parse(next, System.Globalization.CultureInfo.InvariantCulture), highest);
        }
        else if (reply.Error is null || !reply.IsDoneOrDisturbed)
        {
            Fail($"nextval and currval gave {reply.Error?.ToString() ?? reply.Text}");
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private void Accept(long number, long highestBefore)
    {
        Run.World.Count(Taken);
        if (!_numbers.Add(number))
        {
            Fail($"the number {number} has come twice");
        }

        if (!_hasCache && number < highestBefore)
        {
            Fail($"the number {number} has come after {highestBefore}");
        }
    }
}
