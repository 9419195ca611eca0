namespace OrleansGeo.Patterns;

/// <summary>The figures of a run, counted from what its users saw and from the rows at its end.</summary>
internal sealed class Score
{
    private readonly Run _run;

    public Score(Run run)
    {
        _run = run;
        Acknowledged = [.. run.History.Calls.Where(static call => call.IsAcknowledgedWrite)];
        var missing = Acknowledged.Where(write => !Survives(write.Request))
            .ToLookup(write => run.History.Discarded.Contains(write.Request.Item));
        Lost = [.. missing[false]];
        Overwritten = [.. missing[true]];

        var surviving = Acknowledged.Where(write => Survives(write.Request)).ToLookup(static write => write.Request.Key);
        var reads = run.History.Calls.Where(static call => !call.Request.IsWrite && !call.IsRefused)
            .ToLookup(read => read.Answer.Row.IsSubsetOf(run.FinalRows[read.Request.Key]));
        WrongReads = reads[false].Count();
        StaleReads = reads[true].Count(read => surviving[read.Request.Key].Any(
            write => write.AnsweredMicros < read.SentMicros && !read.Answer.Row.Contains(write.Request.Item)));
    }

    public ImmutableArray<Call> Acknowledged { get; }

    /// <summary>The acknowledged writes that are missing at the end, although no conflict has discarded them.</summary>
    public ImmutableArray<Call> Lost { get; }

    /// <summary>The acknowledged writes that are missing at the end because they conflicted with others.</summary>
    public ImmutableArray<Call> Overwritten { get; }

    /// <summary>The number of reads that showed a write which is missing at the end.</summary>
    public int WrongReads { get; }

    /// <summary>
    /// The number of other reads that did not show a write which was acknowledged before they began, and is there at the end.
    /// </summary>
    public int StaleReads { get; }

    /// <summary>The seconds in which writes were refused, as the mean of the regions.</summary>
    public double SecondsWithoutWrites => SecondsRefused(writes: true);

    /// <summary>The seconds in which reads were refused, as the mean of the regions.</summary>
    public double SecondsWithoutReads => SecondsRefused(writes: false);

    /// <summary>The mean time that users waited for an acknowledged write before the first fault.</summary>
    public double WriteMs => Acknowledged.Where(IsBeforeFaults).Average(static write => write.AnsweredMicros - write.SentMicros) / 1000;

    /// <summary>The mean time that users waited for a read before the first fault.</summary>
    public double ReadMs => _run.History.Calls.Where(static call => !call.Request.IsWrite && IsBeforeFaults(call))
        .Average(static read => read.AnsweredMicros - read.SentMicros) / 1000;

    /// <summary>
    /// The number of machines that executed no request of a user before the first fault. Forwarding and copying do not count.
    /// </summary>
    public int IdleMachines => _run.Pattern.Machines
        .Except(_run.History.Calls.Where(IsBeforeFaults).Select(static call => call.Answer.ExecutedBy ?? call.Server)).Count();

    private static bool IsBeforeFaults(Call call) => call.AnsweredMicros < Fault.Series[0].FromSeconds * 1_000_000L;

    private bool Survives(Request write) => _run.FinalRows[write.Key].Contains(write.Item);

    // Requests are spread evenly over time and regions, so the share of refused ones is the share of time.
    private double SecondsRefused(bool writes) =>
        _run.History.Calls.Where(call => call.Request.IsWrite == writes).Average(static call => call.IsRefused ? Experiment.Seconds : 0);
}
