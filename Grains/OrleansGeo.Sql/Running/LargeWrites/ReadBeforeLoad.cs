namespace OrleansGeo.Sql.Running;

/// <summary>
/// Answers a query of a read-only block whose snapshot is older than a large write to one of its tables. Only the predecessor has the rows
/// at the snapshot's timestamp, so the query reads the predecessor. A failed query throws an exception.
/// </summary>
internal static class ReadBeforeLoad
{
    /// <summary>Test builds only: such a block must move up to the large write.</summary>
    public const string BugMovesUp = "large-writes.readers-move-up";

    /// <summary>True if the tables that are newer than a timestamp have only got other rows since.</summary>
    public static bool Fits(SystemView view, PartPlan plan, HlcTimestamp at) =>
        !plan.NeedsPresent && !plan.ReadsDefinitions && plan.Tables.All(table => IsAsAt(view, table, at)) && !PlantedBug.Is(BugMovesUp);

    /// <summary>Returns the result, or with <paramref name="mayStream"/> perhaps its first piece.</summary>
    public static async Task<SqlResult> RunAsync(SqlServices sql, PartRequest request, HlcTimestamp at, bool mayStream)
    {
        var part = request.Scope.Fork();
        part.Schema.ForgetTables();
        var past = request with { Scope = part, Whole = request.Whole with { Bound = new ReadBound.At(at) } };
        var done = await AutocommitRunner.RunAsync(sql, past);
        request.Scope.Join([part]);
        if (done.IsOk || !mayStream || SqlErrors.State(done.Error) != SqlStates.LimitExceeded)
        {
            return done.Value?.Items[0] ?? throw new StoreFailedException(done.Error!);
        }

        var timeout = SessionSettings.StatementTimeoutOf(request.Whole.Sql.Connection!.Settings);
        var first = await sql.Streams.BeginAsync(past, await StatementRunner.BindAsync(sql, past), timeout, block: null);
        return first.Value ?? throw new StoreFailedException(first.Error!);
    }

    private static bool IsAsAt(SystemView view, TableDescriptor table, HlcTimestamp at) => table.FilledAt <= at
        || (table.LoadedAt != HlcTimestamp.Zero && TableSuccession.PredecessorOf(view, table)?.Info is { } former
            && former.Spec.Columns.SequenceEqual(table.Spec.Columns) && IsAsAt(view, former, at));
}
