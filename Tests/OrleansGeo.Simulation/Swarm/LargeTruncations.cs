using OrleansGeo.Protocol;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// TRUNCATE replaces a table that others fill and read: as a request, which may be repeated much later, or in a transaction. It does so if
/// it restarts a cached identity, and if the table has many rows, as some have at first.
/// </summary>
internal sealed class LargeTruncations : BatchFeature
{
    private const string Replaced = "tables replaced by TRUNCATE";
    private const string ReplacedForSize = "tables replaced by TRUNCATE for their size";
    private const string Repeated = "repeated truncations";

    // The deletion of more rows, one round trip after the other, can take longer than the timeout of any request.
    private const int SlowBatchesMax = 5;

    private readonly List<(string Key, string Text)> _answered = [];
    private int _batchesInTable;

    public override double Chance => 0.1;

    public override IEnumerable<string> Events => [Replaced, ReplacedForSize, Repeated];

    protected override int Cache => 5;

    // These features take a round trip for every row or two.
    private bool WritesSlowly => Run.Options.Features.Any(static one => one is RecordsWithSpans or HeavyRows);

    public override async Task SetUpAsync()
    {
        await base.SetUpAsync();
        if (!HasLongRequests && !WritesSlowly && Prng.Chance(0.7))
        {
            await ExecuteAsync($"INSERT INTO t (id, n) SELECT -i, 0 FROM generate_series(1, {LargeTruncation.DeletedRowsMax * 6 / 5}) i");
        }
    }

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(3_000, TruncateAsync), RepeatAsync(1_200, FillAsync), RepeatAsync(1_200, ReadAsync));

    private async Task FillAsync()
    {
        if (!WritesSlowly || _batchesInTable < SlowBatchesMax)
        {
            _batchesInTable++;
            await InsertAsync();
        }
    }

    private async Task TruncateAsync()
    {
        if (_answered.Count > 0 && Prng.Chance(0.3))
        {
            var (key, old) = Pick(_answered);
            Run.Note($"again: {old}");
            Run.World.Count(Repeated, TookEffect(await AskSqlAsync(Database, new(old, []), key)) ? 1 : 0);
            return;
        }

        var (before, restarts) = (TableId, _answered.Count > 0 && Prng.Chance(0.7));
        var text = restarts ? "TRUNCATE t RESTART IDENTITY" : "TRUNCATE t";
        Run.Note(text);
        var removed = _batchesInTable;
        var isDone = await (Prng.Chance(0.6) ? TruncateByRequestAsync(text) : TruncateInTransactionAsync(text));
        _batchesInTable -= isDone ? removed : 0;
        if (isDone && TableId != before)
        {
            Run.World.Count(Replaced);
            Run.World.Count(ReplacedForSize, restarts ? 0 : 1);
        }
    }

    private async Task<bool> TruncateByRequestAsync(string text)
    {
        var key = NewKey();
        if (!await RequestAsync(BeginTruncation(), text, key))
        {
            return false;
        }

        _answered.Add((key, text));
        return true;
    }

    private async Task<bool> TruncateInTransactionAsync(string text)
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return false;
        }

        var truncation = BeginTruncation();
        var reply = await connection.QueryAsync($"BEGIN; {text}; SELECT count(*) FROM t");
        if (!reply.IsDoneOrDisturbed || (reply.Error is null && reply.Text != "0"))
        {
            Fail($"{text} and a count gave {reply.Error?.ToString() ?? reply.Text}");
        }

        return await EndAsync(truncation, connection, reply);
    }
}
