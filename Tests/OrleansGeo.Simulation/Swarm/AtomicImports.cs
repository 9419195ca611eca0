using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Batches are imported with the commands that the API sends for <c>atomic=true</c>, beside ordinary inserts. Some repeat a unique value of
/// their first piece in their last one, and must be refused. No number of the identity may come twice.
/// </summary>
internal sealed class AtomicImports : BatchFeature
{
    private const string Imported = "atomic imports committed";
    private const string Refused = "atomic imports refused";

    public override double Chance => 0.1;

    public override IEnumerable<string> Events => [Imported, Refused];

    protected override int Cache => 1;

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(2_500, ImportAsync), RepeatAsync(4_000, InsertAsync), RepeatAsync(1_500, ReadAsync));

    public override async Task CheckAsync()
    {
        await base.CheckAsync();
        if ((await ExecuteAsync("SELECT n FROM t GROUP BY n HAVING count(*) > 1")).Items[0].Rows is [var row, ..])
        {
            Fail($"two rows have the number {row[0]}");
        }
    }

    private async Task ImportAsync()
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return;
        }

        var ((batch, first), hasDuplicate) = (BeginBatch(), Prng.Chance(0.25));
        var rows = Enumerable.Range(0, Size).Select(i => new RowWrite(
            WriteKind.Insert, [Datum.FromInt64(first + i)], [new("u", Datum.FromInt64(hasDuplicate && i == Size - 1 ? first : first + i))],
            Precondition.None));
        var reply = await connection.QueryAsync("BEGIN ISOLATION LEVEL READ COMMITTED");
        foreach (var (number, piece) in rows.Chunk((int)Prng.Between(2, Size)).Append([]).Index().TakeWhile(_ => reply.Error is null))
        {
            var data = new SqlCopyData([]) { Rows = [.. piece], Piece = number, HasMore = piece.Length > 0 };
            reply = await connection.SendAsync(
                new(connection.Session, [new("COPY public.t FROM STDIN", [], []) { CopyData = data }]) { MayPause = true });
        }

        var isRefused = hasDuplicate && reply.State == SqlStates.UniqueViolation;
        if (!(reply.IsDoneOrDisturbed || isRefused) || (hasDuplicate && reply.Error is null))
        {
            Fail($"the import from {first} {(hasDuplicate ? "with" : "without")} a duplicate gave {reply.Error?.ToString() ?? "no error"}");
        }

        Run.World.Count(Refused, isRefused ? 1 : 0);
        Run.World.Count(Imported, await EndAsync(batch, connection, reply) ? 1 : 0);
    }
}
