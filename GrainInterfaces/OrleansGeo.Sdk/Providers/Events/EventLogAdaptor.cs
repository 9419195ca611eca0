using System.Runtime.ExceptionServices;
using Orleans.EventSourcing;
using Orleans.EventSourcing.Common;
using Orleans.Storage;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Keeps the view of a <c>JournaledGrain</c> in step with its <see cref="EventLog"/>. It waits while the store is unavailable, as Orleans'
/// adaptors do. Any other failure ends the activation, because a retry would never end, and its unconfirmed events are not stored.
/// </summary>
internal sealed class EventLogAdaptor<TView, TEvent>(
    ILogViewAdaptorHost<TView, TEvent> host, TView initial, ILogConsistencyProtocolServices services, EventLog log,
    IGrainStorageSerializer serializer, ViewSnapshots<TView>? snapshots)
    : PrimaryBasedLogViewAdaptor<TView, TEvent, RaisedEvent<TEvent>>(host, initial, services), ILogViewUpdate<TEvent>
    where TView : class, new()
    where TEvent : class
{
    private Queue<RaisedEvent<TEvent>> _prepared = [];
    private ExceptionDispatchInfo? _failure;
    private TView _view = null!;
    private LogPosition _end;

    // These come before the methods of the base class, so that a group which cannot be stored is refused as a whole.
    void ILogViewUpdate<TEvent>.SubmitRange(IEnumerable<TEvent> entries) => SubmitRange(PrepareGroup(entries));

    Task<bool> ILogViewUpdate<TEvent>.TryAppendRange(IEnumerable<TEvent> entries) => TryAppendRange(PrepareGroup(entries));

    // The base class waits only for work that is running, so it would confirm the events of a write that has failed before.
    async Task ILogViewUpdate<TEvent>.ConfirmSubmittedEntries()
    {
        _failure?.Throw();
        await ConfirmSubmittedEntries();
        _failure?.Throw();
    }

    // Orleans names the second parameter length, but passes the last version.
    public override async Task<IReadOnlyList<TEvent>> RetrieveLogSegment(int fromVersion, int length)
    {
        if (fromVersion == length)
        {
            return [];
        }

        return await log.ReadAsync(fromVersion + 1, last: length).Select(Decode).ToListAsync();
    }

    protected override void InitializeConfirmedView(TView initialstate) => (_view, _end) = (initialstate, default);

    protected override TView LastConfirmedView() => _view;

    protected override int GetConfirmedVersion() => _end.Sequence;

    protected override RaisedEvent<TEvent> MakeSubmissionEntry(TEvent entry) =>
        _prepared.TryPeek(out var next) && ReferenceEquals(next.Entry, entry) ? _prepared.Dequeue() : Prepare(entry, beginsGroup: true);

    protected override async Task ClearPrimaryLogAsync(CancellationToken cancellationToken)
    {
        await (snapshots?.ClearAsync() ?? Task.CompletedTask);
        await log.ClearAsync(cancellationToken);
    }

    protected override Task ReadAsync() => GuardAsync(CatchUpAsync);

    protected override async Task<int> WriteAsync()
    {
        var confirmed = 0;
        await GuardAsync(async () => confirmed = await AppendAsync());
        return confirmed;
    }

    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            _failure?.Throw();
            await work();
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            Array.ForEach(GetCurrentBatchOfUpdates(), one => one.ResultPromise?.TrySetException(failure));
            (Host as IGrainBase)?.DeactivateOnIdle();
            throw;
        }
    }

    private async Task CatchUpAsync()
    {
        if (_end.Sequence == 0 && snapshots is not null && await snapshots.LoadAsync() is { } snapshot)
        {
            (_view, _end) = (snapshot.View!, snapshot.Position);
        }

        var raised = GetCurrentBatchOfUpdates().ToDictionary(static one => one.Row.Id);
        while (!await SucceedsAsync(() => TryCatchUpAsync(raised)))
        {
            await LastPrimaryIssue.DelayBeforeRetry();
        }

        snapshots?.Offer(_end, _view);
    }

    // Returns the number of events that are confirmed. After 0, Orleans drops the events whose condition has failed, and calls again.
    private async Task<int> AppendAsync()
    {
        var (batch, end, appended) = (GetCurrentBatchOfUpdates(), _end, new List<RaisedEvent<TEvent>>());
        try
        {
            while (RaisedEvent<TEvent>.FirstAppendOf(batch.Where(static one => !one.IsStored)) is { Count: > 0 } next
                && await SucceedsAsync(() => log.TryAppendAsync(end, next.ConvertAll(static one => one.Row))))
            {
                next.ForEach(static one => one.MarkStored());
                appended.AddRange(next);
                end = new(end.Sequence + next.Count, next[^1].Row.Id);
            }
        }
        finally
        {
            // Orleans counts the events as unconfirmed until this method returns, so the view gets them only now.
            appended.ForEach(one => Apply(one.Entry!, new(_end.Sequence + 1, one.Row.Id)));
        }

        if (!Array.TrueForAll(batch, static one => one.IsStored))
        {
            await LastPrimaryIssue.DelayBeforeRetry();
            await CatchUpAsync();
        }

        snapshots?.Offer(_end, _view);
        return Array.TrueForAll(batch, static one => one.IsStored) ? batch.Length : 0;
    }

    // Applies the new events of the log. Returns false if the log no longer has the last event of the view, which then starts again.
    private async Task<bool> TryCatchUpAsync(Dictionary<Guid, RaisedEvent<TEvent>> raised)
    {
        var isContinued = _end.Sequence == 0;
        await foreach (var row in log.ReadAsync(_end.Sequence, int.MaxValue))
        {
            if (isContinued)
            {
                raised.GetValueOrDefault(row.Id)?.MarkStored();
                Apply(Decode(row), new(row.Sequence, row.Id));
            }
            else if (!(isContinued = row.Id == _end.Id))
            {
                break;
            }
        }

        if (!isContinued)
        {
            InitializeConfirmedView(InitialState);
        }

        return isContinued;
    }

    private async Task<bool> SucceedsAsync(Func<Task<bool>> attempt)
    {
        try
        {
            var isDone = await attempt();
            LastPrimaryIssue.Resolve(Host, Services);
            return isDone;
        }
        catch (GeoException failure) when (GeoException.IsTransient(failure))
        {
            LastPrimaryIssue.Record(new StoreUnavailable { Exception = failure }, Host, Services);
            return false;
        }
    }

    private void Apply(TEvent entry, LogPosition position)
    {
        _end = position;
        try
        {
            Host.UpdateView(_view, entry);
        }
        catch (Exception failure)
        {
            Services.CaughtUserCodeException(nameof(Host.UpdateView), nameof(Apply), failure);
        }
    }

    private TEvent Decode(EventRow row) => serializer.Deserialize<TEvent>(new BinaryData(row.Data))
        ?? throw new OrleansException($"The event {row.Sequence} of the grain {Services.GrainId} is empty.");

    private RaisedEvent<TEvent> Prepare(TEvent entry, bool beginsGroup)
    {
        var data = serializer.Serialize(entry).ToArray();
        if (data.Length > ProviderTable<EventRow>.DataBytesMax)
        {
            throw new ArgumentException(
                $"The event has {data.Length} bytes; the limit is {ProviderTable<EventRow>.DataBytesMax}.", nameof(entry));
        }

        return new(log.RowOf(entry.GetType().Name, data), beginsGroup) { Entry = entry };
    }

    private List<TEvent> PrepareGroup(IEnumerable<TEvent> entries)
    {
        var group = entries.Select((entry, i) => Prepare(entry, beginsGroup: i == 0)).ToList();
        if (RaisedEvent<TEvent>.FirstAppendOf(group).Count != group.Count)
        {
            throw new ArgumentException("At most 1,000 events with 12 MiB can be raised together; raise them in parts.", nameof(entries));
        }

        _prepared = new(group);
        return group.ConvertAll(static one => one.Entry!);
    }
}

/// <summary>The issue that <c>OnConnectionIssue</c> of a grain receives.</summary>
internal sealed class StoreUnavailable : PrimaryOperationFailed
{
    public override string ToString() => $"OrleansGeo is unavailable: {Exception.Message}";
}
