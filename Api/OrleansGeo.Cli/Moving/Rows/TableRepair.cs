using Npgsql;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// Decides what follows if tables differ or refuse rows. Such a table is copied again. The command stops first only if it needs the user:
/// to correct a row, or because nothing explains the difference, so that the copy could erase what an application has written.
/// </summary>
internal sealed class TableRepair(Move move, MoveState state, DatabaseConnection source, DatabaseConnection target)
{
    /// <summary>Returns the exception that begins the next attempt, or that stops the command.</summary>
    public async Task<Exception> RepairAsync(TablesDifferException differing)
    {
        var tables = state.Tables.RemoveAll(table => !differing.Tables.Contains(table.Source));
        var stamps = await TableStamps.ReadAsync(source, move.Slot.Publication);
        var isExplained = differing.IsExplained || tables.All(table => table.Source.IsFollowed
            && (table.Progress.Stamp is not { } stamp || stamp != stamps[table.Source]));
        await state.RecordAsync(target, tables.SelectMany(static table => table.Reset()));
        return isExplained
            ? new NewAttemptException($"{differing.Message}, so {(tables.Length == 1 ? "that table is" : "these tables are")} copied again")
            : MoveFailures.Stop(
                differing.Message,
                "stop whatever writes to the target, and run the command again: it copies these tables again. If the same rows differ "
                + "afterwards, OrleansGeo stores their values in another way, so change them on the source");
    }

    /// <inheritdoc cref="RepairAsync(TablesDifferException)"/>
    public async Task<Exception> RepairAsync(RowsRefusedException refused)
    {
        var (table, rows) = (refused.Table, await FindRowsAsync(refused));
        move.Progress.Say(rows.Select(static row => $"OrleansGeo cannot store {row.Subject}: {row.Reason}"));
        var message = rows is [var first, ..]
            ? $"{first.Subject} cannot be stored"
            : $"{table.Name} has refused rows: {MoveFailures.Describe(refused.Error)}";

        // A change stays in the stream after its row was corrected. Rows that fail only beside others may meet outdated ones.
        if (refused.IsChange || (rows.IsEmpty && refused.Lines is not null))
        {
            var isDuplicate = rows.IsEmpty && refused.Error.SqlState == PostgresErrorCodes.UniqueViolation;
            return await RepairAsync(new TablesDifferException([table], message) { IsExplained = refused.IsChange && !isDuplicate });
        }

        return MoveFailures.Stop(message, "correct these rows on the source, and run the command again");
    }

    private async Task<ImmutableArray<RefusedRow>> FindRowsAsync(RowsRefusedException refused)
    {
        var table = refused.Table;
        await target.ExecuteAsync($"{MoveState.Begin}; TRUNCATE {table.Sql}");
        var lines = refused.Lines?.ToAsyncEnumerable()
            ?? source.ReadLinesAsync($"SELECT {SqlText.Names(table.Stored)} FROM ONLY {table.Sql}");
        var rows = await new RowTrial(target, table, table.Stored).RunAsync(lines, move.Time);
        await target.ExecuteAsync("ROLLBACK");
        return rows;
    }
}
