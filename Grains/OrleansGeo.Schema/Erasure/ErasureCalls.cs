namespace OrleansGeo.Schema.Erasure;

/// <summary>Ends the work of an erasure. It never leaves <see cref="ErasureRun"/>.</summary>
/// <param name="failure">Why the operation cannot succeed; null if it only has to begin again.</param>
internal sealed class ErasureStoppedException(string? failure) : Exception(failure)
{
    public string? Failure { get; } = failure;
}

/// <summary>
/// The calls of the long work of an operation. Each is retried until it succeeds. The work stops when the operation no longer runs, or this
/// node has lost the lease of the system range. So no call begins after another node has taken over.
/// </summary>
internal sealed class ErasureCalls(GatewayServices core, OperationRecord operation)
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private readonly Term? _term = core.Host.LocalReplica(SystemKeys.RangeId)?.Term;

    public GatewayServices Core => core;

    /// <summary>The current step, as the operation shows it to users.</summary>
    public string Activity { get; set; } = "";

    /// <summary>The reason why the current call has not succeeded yet, or null.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Returns the present record of a table.</summary>
    public TableDescriptor TableOf(long id) =>
        (core.View.Dropped.ContainsKey(id) ? null : core.View.TableOf(id)?.Info) ?? throw new ErasureStoppedException(null);

    public RequestState NewRequest(TimeSpan? timeout = null)
    {
        if (core.Host.LocalReplica(SystemKeys.RangeId) is not { HasLease: true } system || system.Term != _term
            || core.View.Operations.GetValueOrDefault(operation.Id) is not { State: OperationState.Running, Job.Failure: null })
        {
            throw new ErasureStoppedException(null);
        }

        return core.Host.NewRequest(timeout ?? s_callTimeout);
    }

    /// <summary>Repeats an attempt until it returns no obstacle.</summary>
    public async Task RepeatAsync(Func<RequestState, Task<string?>> attempt)
    {
        while ((Obstacle = await attempt(NewRequest())) is not null)
        {
            await PauseAsync();
        }
    }

    public Task PauseAsync() => Task.Delay(s_pause, core.Host.Time);

    /// <summary>Returns a timestamp at or above all acknowledged writes of some tables.</summary>
    public async Task<HlcTimestamp> LatestAsync(IEnumerable<long> tables)
    {
        var latest = HlcTimestamp.Zero;
        await RepeatAsync(async scope =>
        {
            var records = tables.Select(TableOf).ToList();
            records.ForEach(scope.AddTable);
            (latest, var error) = await SpansByRange.LatestAsync(core, scope, records.SelectMany(TableChanges.SpansOf));
            return error?.Detail;
        });
        return latest;
    }

    public async Task<RangeOutcome.History> ReadAsync(RangeOperation.ReadHistory read)
    {
        for (; ; await PauseAsync())
        {
            var end = await core.AskAsync(NewRequest(), read.Span.Start, read);
            Obstacle = end.Error?.Detail;
            if (end.Outcome is RangeOutcome.History page)
            {
                return page;
            }

            StopIfRemoved(read.Span);
        }
    }

    /// <summary>Lets every range of some spans apply its part of a step.</summary>
    public Task EraseAsync(IReadOnlyList<KeySpan> spans, ErasureStep step) => RepeatAsync(async scope =>
    {
        string? refusal = null;
        var error = await SpansByRange.AskAsync(
            core, scope, spans.Where(span => !core.Router.IsDropped(core.View, span.Start)),
            span => new RangeOperation.Erase(span, step.Within(span)),
            end => refusal ??= end.Outcome is RangeOutcome.Described ? null : "a range has not applied the removal yet");
        return error?.Detail ?? refusal;
    });

    private void StopIfRemoved(KeySpan span)
    {
        if (core.View.TableOf(TableKeys.TableOf(span.Start.Span)) is null)
        {
            throw new ErasureStoppedException(null);
        }
    }
}
