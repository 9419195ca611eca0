namespace OrleansGeo.Sql;

/// <summary>Sends a statement of a connection as a <see cref="LargeStep"/>, and then the rest of its batch.</summary>
internal sealed class LargeWriteSteps(SessionTransaction transaction)
{
    /// <summary>True if a statement has ended because it should be a large write.</summary>
    public static bool IsAsked(SessionQuery[] queries, QueryOutcomes outcomes) =>
        outcomes.Error is not null && outcomes.Results.Length < queries.Length && LargeWriteRules.AskedBy(outcomes.Error) is not null;

    /// <summary>Executes that statement again if it can be one, and then the later statements and the commit.</summary>
    public async Task<QueryOutcomes> ContinueAsync(SessionAction.Run run, QueryOutcomes before)
    {
        var next = before.Results.Length;
        if (!LargeWriteRules.MayApply(run.Queries[next].Sql, run.Queries[next].Part))
        {
            return before;
        }

        var outcomes = After(before, await transaction.RunLargeAsync(run.Queries[next], LargeWriteRules.AskedBy(before.Error)!));
        var rest = run with { Queries = run.Queries[(next + 1)..] };
        var isLast = rest is { Queries: [], Commit: CommitCause.None };
        if (outcomes is { Error: null, Results: [.., var result] } && LargeResult.HasRest(result))
        {
            return outcomes with { IsPaused = !(isLast && run.MayStream) };
        }

        return outcomes.Error is not null || isLast ? outcomes : After(outcomes, await transaction.RunAsync(rest));
    }

    /// <summary>Executes a COPY with one piece of its data. The batch pauses unless that is the last.</summary>
    public async Task<QueryOutcomes> CopyAsync(SessionQuery copy, SqlCopyData data)
    {
        var outcomes = await transaction.RunLargeAsync(copy, new(IsOptional: false, data.Piece, data.HasMore));
        return outcomes with { IsPaused = data.HasMore && outcomes.Error is null };
    }

    private static QueryOutcomes After(QueryOutcomes earlier, QueryOutcomes later) =>
        later with { Results = earlier.Results.AddRange(later.Results) };
}
