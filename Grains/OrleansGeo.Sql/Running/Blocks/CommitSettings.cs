namespace OrleansGeo.Sql.Running;

/// <summary>
/// Brings lock_timeout to a commit, whose deferred checks and rewrites may wait for locks. Settings travel only with statements. So a
/// step that only prepares or makes a commit has a statement without a text if the setting is on.
/// </summary>
internal static class CommitSettings
{
    /// <summary>Returns the statements of such a step.</summary>
    public static ImmutableArray<SqlText> StatementsOf(string user, ImmutableSortedDictionary<string, string> settings) =>
        SessionSettings.DurationOf(settings, SessionSettings.LockTimeout) is not null
            ? [new("", []) { Connection = new(user, settings, NowUnixMs: 0, ParameterTypes: [], BinaryColumns: []) }]
            : [];

    /// <summary>Gives a block the lock timeout of such a step. Returns the step without the statement for that.</summary>
    public static BlockStep Apply(OpenBlock block, BlockStep step)
    {
        if (step.Request.Statements is [{ Text: "", Connection.Settings: var settings }])
        {
            block.Holder.Timeout = SessionSettings.DurationOf(settings, SessionSettings.LockTimeout);
            return step with { Request = step.Request with { Statements = [] } };
        }

        if (step.Request is { Step.End: SqlStepEnd.Commit or SqlStepEnd.None, Statements.IsEmpty: true })
        {
            block.Holder.Timeout = null;
        }

        return step;
    }
}
