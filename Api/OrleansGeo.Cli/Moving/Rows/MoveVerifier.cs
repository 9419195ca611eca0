using System.Collections.Concurrent;
using System.Globalization;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>Compares tables of the source and the target once. Create it when the target has the state that it will compare.</summary>
internal sealed class MoveVerifier(Move move, MoveState state, DatabaseConnection target)
{
    private readonly Dictionary<MovedTable, int> _doubts = state.Tables.ToDictionary(static table => table, static table => table.Doubts);
    private long _rows;

    /// <summary>Compares followed tables as they were at one position, while the source is written and the target follows it.</summary>
    public async Task<ImmutableArray<TableComparison>> CompareAsync(
        ImmutableArray<MovedTable> tables, SourceSnapshot snapshot, ChangeFollower follower, CancellationToken cancellation)
    {
        await target.ExecuteAsync(SourceSnapshot.BeginNow);
        var moment = SourceSnapshot.BeginAt((await target.ValueAsync("SELECT pg_export_snapshot()"))!);
        await target.ExecuteAsync("COMMIT");
        move.Progress.Activity = () => string.Create(CultureInfo.InvariantCulture, $"Verifying: {_rows:N0} rows; {follower.Lag}");
        return await follower.FollowDuringAsync(token => CompareAsync(tables, snapshot.Begin, moment, token), cancellation);
    }

    /// <summary>Compares tables that no longer change.</summary>
    public Task<ImmutableArray<TableComparison>> CompareAsync(ImmutableArray<MovedTable> tables, CancellationToken cancellation) =>
        CompareAsync(tables, SourceSnapshot.BeginNow, SourceSnapshot.BeginNow, cancellation);

    /// <summary>Records the tables that are equal, and fails with <see cref="TablesDifferException"/> if there are others.</summary>
    /// <param name="comparisons">The comparisons.</param>
    /// <param name="stamps">The stamps of the tables from before the compared state.</param>
    public async Task RecordAsync(ImmutableArray<TableComparison> comparisons, IReadOnlyDictionary<string, string> stamps)
    {
        var equal = comparisons.Where(static one => one.Differences.IsEmpty)
            .ToDictionary(static one => one.Table.Name, static one => one.Rows);
        await state.RecordAsync(
            target,
            from table in state.Tables
            let name = table.Source.Name
            where equal.ContainsKey(name) && table.Doubts == _doubts[table]
            select table.Set(new(TablePhase.Verified, stamps.GetValueOrDefault(name), equal[name], move.Time.GetUtcNow())));
        var differing = comparisons.Where(static one => !one.Differences.IsEmpty)
            .OrderBy(static one => one.Table.Name, StringComparer.Ordinal);
        move.Progress.Say(differing.SelectMany(static table => table.Describe()));
        if (differing.Select(static one => one.Table).ToImmutableArray() is [_, ..] tables)
        {
            throw new TablesDifferException(tables, $"rows differ in {AmountText.Some(tables.Select(static table => table.Name))}");
        }

        move.Progress.Say($"Verified {MoveReport.CountRows(equal.Values)}: all are equal.");
    }

    // The smallest tables come first, because applications truncate those, and even an older snapshot then finds no rows.
    private async Task<ImmutableArray<TableComparison>> CompareAsync(
        ImmutableArray<MovedTable> tables, string beginSource, string beginTarget, CancellationToken cancellation)
    {
        Dictionary<string, long> sizes;
        await using (var source = await move.Source.OpenAsync(cancellation))
        {
            sizes = await SourceTable.ReadSizesAsync(source, tables.Select(static table => table.Source));
        }

        var comparisons = new ConcurrentQueue<TableComparison>();
        await move.ForEachAsync(
            tables.Select(static table => table.Source).OrderBy(table => sizes[table.Name]),
            async (table, token) =>
            {
                await using var expected = await move.Source.OpenAsync(token);
                await using var found = await move.Target.OpenAsync(token);
                await Task.WhenAll(expected.ExecuteAsync(beginSource), found.ExecuteAsync(beginTarget));
                comparisons.Enqueue(await TableComparer.CompareAsync(table, expected, found, () => Interlocked.Increment(ref _rows)));
            },
            cancellation);
        return [.. comparisons];
    }
}
