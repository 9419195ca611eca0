using System.Globalization;
using Npgsql;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// Copies tables from one state of the source. A table is one transaction, which the target loads fastest. A large one is divided into
/// ranges of its key instead. Each range has its own connection, and records its progress with every few rows.
/// </summary>
/// <param name="move">The move.</param>
/// <param name="state">Its state.</param>
/// <param name="begin">The statements after which a connection reads that state of the source.</param>
/// <param name="stamps">The stamps of the tables from before that state.</param>
internal sealed class TableCopier(Move move, MoveState state, string begin, IReadOnlyDictionary<string, string> stamps)
{
    private const int RowsPerQuery = 100_000;

    private readonly LocalityFile _localities = LocalityFile.Parse("the localities of the move", state.Plan.Localities);
    private long _bytes;

    /// <summary>Copies tables, the largest first. It begins no further table or query after a time, and leaves the rest.</summary>
    public async Task CopyAsync(ImmutableArray<MovedTable> tables, TimeSpan time, CancellationToken cancellation)
    {
        var began = move.Time.GetTimestamp();
        var sizes = await PrepareAsync(tables, cancellation);
        var size = AmountText.Bytes(sizes.Values.Sum());
        move.Progress.Activity = () => $"Copying: {tables.Count(static one => !one.NeedsCopy)} of {tables.Length} tables, "
            + $"{AmountText.Bytes(_bytes)} of about {size}";
        List<(MovedTable Table, int? Range)> jobs =
        [
            .. from table in tables.OrderByDescending(table => sizes[table.Source.Name])
               from range in table.Remaining.Keys.Cast<int?>().DefaultIfEmpty()
               select (table, range),
        ];
        await move.ForEachAsync(
            jobs,
            async (job, token) =>
            {
                if (IsInTime() || job == jobs[0])
                {
                    await CopyAsync(job.Table, job.Range, sizes[job.Table.Source.Name], IsInTime, token);
                }
            },
            cancellation);
        var names = tables.Select(static table => table.NeedsCopy ? null : table.Source.Name).OfType<string>().ToList();
        move.Progress.Say(string.Create(
            CultureInfo.InvariantCulture,
            $"Copied {(names is [] ? "further rows" : AmountText.Some(names))}: {AmountText.Bytes(_bytes)} in "
            + $"{AmountText.Age(move.Time.GetElapsedTime(began).TotalSeconds)}."));

        bool IsInTime() => move.Time.GetElapsedTime(began) < time;
    }

    // Divides the large tables, and returns the sizes of all.
    private async Task<Dictionary<string, long>> PrepareAsync(ImmutableArray<MovedTable> tables, CancellationToken cancellation)
    {
        await using var source = await move.Source.OpenAsync(cancellation);
        var sizes = await SourceTable.ReadSizesAsync(source, tables.Select(static table => table.Source));
        foreach (var table in tables.Where(one => one.Remaining.IsEmpty && sizes[one.Source.Name] > move.SplitBytes))
        {
            if (table.Source is { IsFollowed: true, HasOrderedKey: true, Key.IsEmpty: false })
            {
                var ranges = await KeyRanges.DivideAsync(source, table.Source, move.Jobs);
                await using var target = await move.Target.OpenAsync(cancellation);
                await target.ExecuteAsync($"{MoveState.Begin}; TRUNCATE {table.Source.Sql}");
                await state.CommitAsync(target, [MarkCopied(table), .. ranges.Select((range, number) => table.SetRange(number, range))]);
            }
        }

        return sizes;
    }

    private StateRecord MarkCopied(MovedTable table) => table.Set(new(TablePhase.Copied, stamps.GetValueOrDefault(table.Source.Name)));

    private async Task CopyAsync(MovedTable table, int? range, long bytes, Func<bool> isInTime, CancellationToken cancellation)
    {
        await using var source = await move.Source.OpenAsync(cancellation);
        await using var target = await move.Target.OpenAsync(cancellation);
        var columns = await CopiedColumns.ChooseAsync(table.Source, state.Plan, _localities, source, target);
        await source.ExecuteAsync(begin);
        if (range is not { } number)
        {
            await CopyWholeAsync(table, columns, bytes, source, target);
            return;
        }

        do
        {
            await CopyNextRowsAsync(table, columns, number, source, target);
        }
        while (table.Remaining.ContainsKey(number) && isInTime());
    }

    private async Task CopyWholeAsync(
        MovedTable moved, CopiedColumns columns, long bytes, DatabaseConnection source, DatabaseConnection target)
    {
        var table = moved.Source;
        await target.ExecuteAsync(MoveState.Begin);
        if (bytes > 1 << 20 || await target.ValueAsync($"SELECT 1 FROM {table.Sql} LIMIT 1") is not null)
        {
            // A transaction that has truncated its table loads it as sorted files, which is faster for many rows.
            await target.ExecuteAsync($"TRUNCATE {table.Sql}");
        }

        try
        {
            var rows = await source.ReadRowsAsync($"SELECT {columns.Selected} FROM ONLY {table.Sql}");
            await target.WriteRowsAsync(columns.Target, rows, Count);
            await state.CommitAsync(target, MarkCopied(moved));
        }
        catch (PostgresException failed) when (MoveFailures.IsAboutRows(failed))
        {
            throw new RowsRefusedException(table, lines: null, failed);
        }
    }

    private async Task CopyNextRowsAsync(
        MovedTable moved, CopiedColumns columns, int number, DatabaseConnection source, DatabaseConnection target)
    {
        var (table, range, rows) = (moved.Source, moved.Remaining[number], 0);
        var query = $"SELECT {columns.Selected} FROM ONLY {table.Sql} WHERE {KeyRanges.ConditionOf(table, range)} "
            + $"ORDER BY {SqlText.Names(table.Naming)} LIMIT {RowsPerQuery}";
        await foreach (var lines in RowChunks.Of(source.ReadLinesAsync(query)))
        {
            try
            {
                await target.ExecuteAsync(MoveState.Begin);
                await target.WriteRowsAsync(columns.Target, CopyLine.DataOf(lines), Count);
                await state.CommitAsync(target, moved.SetRange(number, range with { After = table.KeyOf(CopyLine.Split(lines[^1])) }));
            }
            catch (PostgresException failed) when (MoveFailures.IsAboutRows(failed))
            {
                var stored = lines.ConvertAll(line => CopyLine.First(line, table.Stored.Length).ToArray());
                throw new RowsRefusedException(table, stored, failed);
            }

            rows += lines.Count;
        }

        if (rows < RowsPerQuery)
        {
            await state.RecordAsync(target, moved.SetRange(number, null));
        }
    }

    private void Count(int bytes) => Interlocked.Add(ref _bytes, bytes);
}
