using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Decides when a <see cref="ChildSurvey"/> runs for each foreign key that may have the grants of <see cref="LocalChildren"/>: at once for
/// a new key, and then from time to time, because the rows that have ended a grant may be gone. No result of a request depends on when it
/// runs, so it keeps no state on disk.
/// </summary>
internal sealed class LocalChildrenJob(GatewayServices core, Func<ChildSurvey> beginSurvey) : IPeriodicTask
{
    private const int KeysAtOnce = 8;

    private static readonly TimeSpan s_afterFailure = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_restMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_restMax = TimeSpan.FromHours(6);

    private List<Subject> _subjects = [];
    private object? _knownTables;

    private TimeSpan Now => core.Host.Time.GetElapsedTime(0);

    public Task StartStep()
    {
        if (!ReferenceEquals(_knownTables, core.View.Tables))
        {
            (_knownTables, _subjects) = (core.View.Tables, FindSubjects(core.View));
        }

        return _subjects.Count == 0 ? Task.CompletedTask : Task.WhenAll(
            _subjects.Where(one => one.Due <= Now && one.Key is { Child.Hold: null, Parent.Table.Hold: null })
                .OrderBy(static one => one.Due).Take(KeysAtOnce).Select(StepAsync));
    }

    private static bool IsUsable(TableSpec table) => !UnfinishedTables.IsName(table.Name) && !DroppedTables.IsKeptName(table.Name);

    // A survey continues after other changes of the tables.
    private static (Key Records, int Since, long Partitions) IdentityOf(ForeignKey key) => (
        LocalChildren.RecordOf(key, key.Child.Partitions[0].Region)!.Value,
        LocalChildren.WatchedSince(key),
        key.Child.Partitions.Concat(key.Parent.Table.Partitions).Max(static one => one.Id));

    private List<Subject> FindSubjects(SystemView view)
    {
        var known = _subjects.ToDictionary(static one => IdentityOf(one.Key));
        var keys = view.Tables.Values.Select(static table => table.Info)
            .Where(static table => FollowingKeys.Of(table.Spec) is not null && IsUsable(table.Spec))
            .SelectMany(table => LocalChildren.KeysOf(view, table)).Where(LocalChildren.MayHaveGrants).DistinctBy(IdentityOf);
        return [.. keys.Select(key => known.GetValueOrDefault(IdentityOf(key)) is { } same ? same with { Key = key } : new(key))];
    }

    private async Task StepAsync(Subject subject)
    {
        var survey = subject.Survey ??= beginSurvey();
        var progress = await survey.StepAsync(subject.Key);
        subject.Due = Now + (progress == SurveyProgress.Failed ? s_afterFailure : TimeSpan.Zero);
        if (progress == SurveyProgress.Ended)
        {
            // A key whose grants are often missing costs ever fewer scans, and ever fewer conflicts when they end.
            var rest = survey.HasReadRows ? subject.Rest * 2 : subject.Rest / 2;
            subject.Rest = TimeSpan.FromTicks(Math.Clamp(rest.Ticks, s_restMin.Ticks, s_restMax.Ticks));
            (subject.Survey, subject.Due) = (null, Now + subject.Rest);
        }
    }

    private sealed record Subject(ForeignKey Key)
    {
        public ChildSurvey? Survey { get; set; }

        public TimeSpan Due { get; set; }

        public TimeSpan Rest { get; set; }
    }
}
