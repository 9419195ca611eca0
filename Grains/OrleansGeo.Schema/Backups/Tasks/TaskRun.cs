namespace OrleansGeo.Schema.Backups;

/// <summary>The state of a task while a node executes it.</summary>
internal sealed class TaskRun(IGatewayHost host, PartProgress progress)
{
    // After this time without an answer of a range, the job learns why the task is delayed.
    private static readonly TimeSpan s_timeout = TaskSender.Timeout - TimeSpan.FromSeconds(4);

    // After a failure, at most this much work is repeated.
    private static readonly TimeSpan s_workTime = TimeSpan.FromSeconds(2);
    private long _began = host.Time.GetTimestamp();

    public RequestState Scope { get; private set; } = host.NewRequest(s_timeout);

    /// <summary>The work that is complete.</summary>
    public PartProgress Progress { get; set; } = progress;

    /// <summary>Whether it is time to report the progress.</summary>
    public bool ShouldReport => host.Time.GetElapsedTime(_began) > s_workTime || MustReport;

    /// <summary>Whether half of the time is over, so that the task stops even within a file.</summary>
    public bool MustReport => Scope.Remaining < s_timeout / 2;

    /// <summary>Counts the time of work from now. Otherwise a task that was slow to find its position would do almost nothing.</summary>
    public void BeginWork()
    {
        _began = host.Time.GetTimestamp();
        RenewScope();
    }

    /// <summary>Gives the calls to ranges their full time again. The transfer of a file may have used it up.</summary>
    public void RenewScope() => Scope = host.NewRequest(s_timeout);
}
