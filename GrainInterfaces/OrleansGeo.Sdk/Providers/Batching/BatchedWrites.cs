using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A write of one row that may require a state of it.</summary>
/// <param name="Key">The key of the row.</param>
/// <param name="Steps">Adds the write, and its conditions, to a transaction.</param>
/// <param name="IsPossible">Tells whether a row is as the steps require.</param>
internal sealed record ConditionalWrite<TRow>(
    RowKey Key, Action<TransactionSteps, GeoTable<TRow>> Steps, Func<RowRead<TRow>, bool> IsPossible)
    where TRow : class;

/// <summary>
/// Writes of single rows, of which concurrent ones share a transaction. If a condition is false, the rows are read, and the writes that are
/// still possible are sent again. So each write succeeds or fails as it would alone.
/// </summary>
internal sealed class BatchedWrites<TRow>
    where TRow : class
{
    /// <summary>Test builds only: a transaction whose outcome is unknown counts as failed.</summary>
    public const string BugDropsUnknown = "providers.drops-unknown-outcome";

    // Nodes write a transaction of more keys in parts.
    private const int WritesMax = 200;

    private readonly ProviderTable<TRow> _table;
    private readonly Batcher<ConditionalWrite<TRow>, HlcTimestamp?> _batches;

    public BatchedWrites(ProviderTable<TRow> table) => (_table, _batches) = (table, new(table.Client, WritesMax, WriteAllAsync));

    /// <summary>True to repeat a transaction until its outcome is known, or all its callers have cancelled.</summary>
    public bool ResolvesOutcomes { get; init; }

    /// <summary>Returns the new version of the row; null if the row is not as the write requires.</summary>
    public Task<HlcTimestamp?> TryWriteAsync(ConditionalWrite<TRow> write, CancellationToken cancellation) =>
        _batches.CallAsync(write, cancellation);

    /// <summary>Deletes a row. Returns null if it does not exist.</summary>
    public Task<HlcTimestamp?> TryDeleteAsync(RowKey key, CancellationToken cancellation) =>
        TryWriteAsync(new(key, (steps, table) => steps.Delete(table, key), static read => read.Found), cancellation);

    /// <summary>Deletes a row. Returns null unless it has a version.</summary>
    public Task<HlcTimestamp?> TryDeleteAsync(RowKey key, HlcTimestamp version, CancellationToken cancellation) => TryWriteAsync(
        new(key, (steps, table) => steps.RequireVersion(table, key, version).Delete(table, key), read => read.Version == version),
        cancellation);

    private async Task WriteAllAsync(List<BatchedCall<ConditionalWrite<TRow>, HlcTimestamp?>> calls)
    {
        var table = await _table.OpenAsync(CancellationToken.None);
        while (calls.Where(static call => call.IsOpen).DistinctBy(static call => call.Request.Key).ToList() is { Count: > 0 } open)
        {
            try
            {
                var version = await CommitAsync(table, open);
                open.ForEach(call => call.TrySetResult(version));
            }
            catch (GeoConditionException) when (open is [var only])
            {
                only.TrySetResult(null);
            }
            catch (GeoConditionException)
            {
                var reads = await table.GetManyAsync(open.Select(static call => call.Request.Key), ReadBound.Strong);
                var impossible = open.Where((call, i) => !call.Request.IsPossible(reads[i])).ToList();
                impossible.ForEach(static call => call.TrySetResult(null));
                if (impossible.Count == 0)
                {
                    throw;
                }
            }
        }
    }

    private async Task<HlcTimestamp> CommitAsync(GeoTable<TRow> table, List<BatchedCall<ConditionalWrite<TRow>, HlcTimestamp?>> calls)
    {
        var (options, isUnknown) = (new TransactionOptions { RequestId = _table.Client.Requests.NewRequestId() }, false);
        for (var attempts = 1; ; attempts++)
        {
            try
            {
                var done = await _table.Database.TransactAsync(steps => calls.ForEach(call => call.Request.Steps(steps, table)), options);
                return done.CommitTimestamp;
            }
            catch (GeoException failure) when (ResolvesOutcomes && !PlantedBug.Is(BugDropsUnknown)
                && (failure is GeoOutcomeUnknownException || (isUnknown && failure is GeoUnavailableException))
                && calls.Exists(static call => call.IsOpen))
            {
                isUnknown = true;
                await _table.Client.Requests.Policy.PauseAsync(attempts, CancellationToken.None);
            }
        }
    }
}
