using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Moves the existing rows of a table that begins to follow. Each row moves as if a client had changed its region, so reads and writes
/// continue. All writes obey the key already, so a row that has changed since it was read needs no move, and refuses a wrong one.
/// </summary>
internal sealed class FollowerGathering(IGeoStore store)
{
    /// <summary>Test builds only: a table counts as following although its existing rows have not moved.</summary>
    public const string BugMovesNothing = "tenants.gathers-nothing";

    /// <summary>The most rows for one call.</summary>
    public const int RowsMax = GeoLimits.TransactionStepsMax;

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10)) { SkipsTriggers = true };

    /// <summary>Returns true if no row is left. With a fault, no later attempt can succeed.</summary>
    public async Task<(bool IsDone, RowFault? Fault)> RunAsync(TableDescriptor table, List<FollowerMove> moves)
    {
        if (moves.Count == 0 || PlantedBug.Is(BugMovesNothing))
        {
            return (true, null);
        }

        // One transaction needs as many round trips as a single row, but one changed row lets it fail.
        ImmutableArray<RowWrite> writes = [.. moves.Select(move => move.WriteTo(table))];
        var together = new TransactionRequest(
            TransactionIsolation.Serializable, [], [], [.. writes.Select(write => new TransactionWrite(table.Spec.Name, write))]);
        if ((await store.TransactAsync(table.Database, together, s_options, CancellationToken.None)).IsOk)
        {
            return (true, null);
        }

        var batch = await store.WriteRowsAsync(new(table.Database, table.Spec.Name), writes, s_options, CancellationToken.None);
        var errors = (batch.Value?.Items ?? []).Select(static one => one.Error).OfType<GeoError>()
            .Where(static error => error.Code is not ("row-not-found" or ForeignKeyFault.LeavesParentCode)).ToList();
        if (errors.Find(static error => error.Kind is GeoErrorKind.TooLarge or GeoErrorKind.Unprocessable) is { } refusal)
        {
            var state = refusal.Facts?.GetValueOrDefault(SqlFacts.State) ?? SqlStates.WrongObjectState;
            return (false, new(state, $"a row cannot move to the region of its parent: {refusal.Detail}"));
        }

        return (batch.IsOk && errors.Count == 0, null);
    }
}
