namespace OrleansGeo.Localities;

/// <summary>Keeps the checks and the index expressions of several rows off the gateway's thread.</summary>
internal static class CostlyWork
{
    /// <summary>Runs work beside the gateway's thread if it is costly, else at once. It must use no state that others change.</summary>
    public static async ValueTask<T> RunAsync<T>(this GatewayServices core, bool isCostly, Func<T> work)
    {
        if (isCostly)
        {
            return await core.Host.RunBesideAsync(work);
        }

        return work();
    }

    /// <summary>Does the same without a closure.</summary>
    public static ValueTask<T> RunAsync<TState, T>(this GatewayServices core, bool isCostly, TState state, Func<TState, T> work) =>
        isCostly ? new(RunBesideAsync(core, state, work)) : new(work(state));

    /// <summary>Does the same for work without a result or a closure.</summary>
    public static async ValueTask RunAsync<TState>(this GatewayServices core, bool isCostly, TState state, Action<TState> work) =>
        await core.RunAsync(isCostly, (state, work), static call =>
        {
            call.work(call.state);
            return true;
        });

    /// <summary>Does the same for work without a result.</summary>
    public static async ValueTask RunAsync(this GatewayServices core, bool isCostly, Action work) => await core.RunAsync(isCostly, () =>
    {
        work();
        return true;
    });

    /// <summary>Does <see cref="WritePlanner.RemoveRows"/>, beside the gateway's thread if the entries are costly.</summary>
    public static ValueTask RemoveRowsAsync(
        this WritePlanner planner, GatewayServices core, (TableDescriptor Table, FoundValue Stored)[] rows, bool isHidden) =>
        core.RunAsync(Array.Exists(rows, static row => RowLayout.Of(row.Table).HasCostlyIndexes), () => planner.RemoveRows(rows, isHidden));

    /// <summary>True if the checks of one row of a table can take milliseconds.</summary>
    public static bool HasCostlyChecks(TableDescriptor table) => RowLayout.Of(table).Constraints.AreCostly;

    /// <summary>True if the index entries of some writes can take milliseconds, however small their rows are.</summary>
    public static bool HasCostlyEntries(StepWrite[] writes) =>
        Array.Exists(writes, static one => RowLayout.Of(one.Row.Table).HasCostlyIndexes);

    /// <summary>True if a table has earlier versions, and it can take milliseconds to map a row by each.</summary>
    public static bool HasCostlyHistory(TableDescriptor table) =>
        !table.Earlier.IsEmpty && (HasCostlyChecks(table) || table.Earlier.Any(static earlier => HasCostlyChecks(earlier.Table)));

    private static Task<T> RunBesideAsync<TState, T>(GatewayServices core, TState state, Func<TState, T> work) =>
        core.Host.RunBesideAsync(() => work(state));
}
