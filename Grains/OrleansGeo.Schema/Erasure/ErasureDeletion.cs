using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>
/// Deletes the rows of an erasure in ordinary transactions, children first, until a search finds none. So change feeds show the deletions,
/// and foreign keys hold. A small tenant disappears in one transaction.
/// </summary>
internal sealed class ErasureDeletion(ErasureCalls calls, RowServices rows, ErasureState state, HlcTimestamp begun)
{
    private const int BatchRows = 2_000;

    // A child that is added during a pass can make a foreign key refuse its parent. The next pass finds that child.
    private const int RefusedPassesMax = 3;

    /// <summary>The number of rows that it has deleted.</summary>
    public long Deleted { get; private set; }

    /// <summary>The error that has stopped it, or null.</summary>
    public GeoError? Refusal { get; private set; }

    /// <summary>Returns the search that has found no existing row.</summary>
    public async Task<ErasureSearch> RunAsync()
    {
        for (var (refused, delay) = (0, ""); ;)
        {
            calls.Activity = $"searching the tables{delay}";
            var search = new ErasureSearch(calls, state, begun, await calls.LatestAsync(state.Tables.Select(static table => table.Id)));
            await search.RunAsync();
            (FoundRows Table, Key Name)[] existing =
                [.. ParentsFirst(search.Tables).SelectMany(static table => table.Existing.Keys.Select(name => (table, name)))];
            if (existing.Length == 0)
            {
                return search;
            }

            calls.Activity = $"deleting the rows{delay}";
            var (before, refusal, cause) = (Deleted, default(GeoError), "they have changed since the search");

            // The first batch has the tables that may refer to each other, such as those of tenants and of their owners.
            foreach (var batch in existing.Chunk(BatchRows).Reverse())
            {
                var error = await DeleteAsync(search, batch);
                refusal ??= error?.Kind is GeoErrorKind.Unprocessable or GeoErrorKind.TooLarge ? error : null;
                cause = error?.Code ?? cause;
            }

            refused = refusal is null || Deleted > before ? 0 : refused + 1;
            if (refused == RefusedPassesMax)
            {
                Refusal = refusal;
                throw new ErasureStoppedException(FailureOf(refusal!));
            }

            delay = Deleted > before ? "" : $" again, because the last attempt has deleted no row ({cause})";
            if (Deleted == before)
            {
                await calls.PauseAsync();
            }
        }
    }

    // The error may quote values, and every node stores the record of the operation.
    private static string FailureOf(GeoError refusal) =>
        refusal.Facts?.GetValueOrDefault(Sql.SqlFacts.Constraint) is { } constraint
            ? $"the constraint {constraint} of {refusal.Facts.GetValueOrDefault(Sql.SqlFacts.Table)} refuses the deletion of a row; "
                + "remove the rows that refer to it, and begin the erasure again"
            : $"a row cannot be deleted ({refusal.Code}); delete it yourself, and begin the erasure again";

    private static List<FoundRows> ParentsFirst(List<FoundRows> tables)
    {
        var (ordered, visited) = (new List<FoundRows>(), new HashSet<long>());
        tables.ForEach(Visit);
        return ordered;

        void Visit(FoundRows found)
        {
            if (visited.Add(found.Table.Id))
            {
                tables.FindAll(parent => found.Table.Spec.ForeignKeys.Any(key => key.Link?.Parent == parent.Table.Id)).ForEach(Visit);
                ordered.Add(found);
            }
        }
    }

    // A row may have got another tenant since the search, also through one of its ancestors. So the transaction reads them again.
    private async Task<GeoError?> DeleteAsync(ErasureSearch search, (FoundRows Table, Key Name)[] batch)
    {
        var tables = search.Tables.ToDictionary(static found => found, found => calls.TableOf(found.Table.Id));
        var scope = calls.NewRequest(GatewayServices.LongWait);
        var transaction = new TenantTransaction(calls.Core, rows, scope, [.. tables.Values])
        {
            Ignores = key => state.BrokenKeys.Contains(new(key.Child.Id, key.Spec.Name)),
        };
        foreach (var some in batch.Where(row => tables[row.Table].Spec.Expiry is not null).GroupBy(static row => row.Table))
        {
            Key[] places = [.. some.Select(static row => row.Table.Existing[row.Name].Place)];
            if (await transaction.RemoveExpiredAsync(tables[some.Key], places) is { } left)
            {
                return left;
            }
        }

        var expired = transaction.State.Writes.Count(static write => !write.Value.IsEntry);
        var read = batch.SelectMany(WithAncestors).Distinct().ToList();
        var (found, error) = await transaction.ReadAsync(read.Select(row => (tables[row.Table], row.Table.Existing[row.Name].Place)));
        if (found is null || read.Exists(row => found[row.Table.Existing[row.Name].Place] is { Value: not null } now
            && row.Table.ParentOf(now) != row.Table.Existing[row.Name].Parent))
        {
            return error;
        }

        var writes = new List<StepWrite>();
        foreach (var (table, name) in batch.Reverse().Where(row => found[row.Table.Existing[row.Name].Place].Value is not null))
        {
            if (TenantTransaction.TryMapDeletion(tables[table], RowMapper.KeyOf(table.Existing[name].Place), out var write) is { } invalid)
            {
                return invalid;
            }

            writes.Add(write);
        }

        error = await transaction.WriteAsync(writes, calls.Core.Host.Self.Region);
        if (error is null && writes.Count + expired > 0)
        {
            error = (await transaction.CommitAsync()).Error;
        }

        Deleted += error is null ? writes.Count + expired : 0;
        return error;

        IEnumerable<(FoundRows Table, Key Name)> WithAncestors((FoundRows Table, Key Name) row) =>
            row.Table.Erased.Parent is >= 0 and var position && row.Table.Existing[row.Name].Parent is var parent
            && search.Tables[position].Existing.ContainsKey(parent)
                ? WithAncestors((search.Tables[position], parent)).Prepend(row)
                : [row];
    }
}
