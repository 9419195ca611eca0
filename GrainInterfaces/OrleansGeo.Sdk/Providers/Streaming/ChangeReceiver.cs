using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.Extensions.Logging;
using Orleans.Streams;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The position in a change feed up to which a stream provider has delivered everything.</summary>
internal sealed record CheckpointRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("provider", Order = 2)] string Provider,
    string Cursor);

/// <summary>
/// Reads the change feed of a table, and saves a checkpoint before the oldest change that is not done. Every checkpoint is safe by itself.
/// So if two agents overlap and overwrite each other's, changes are only repeated.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="options">The table of the checkpoint.</param>
/// <param name="table">The table whose changes are read.</param>
/// <param name="service">The id of the Orleans service.</param>
/// <param name="failed">The failed events of the provider.</param>
/// <param name="log">The log.</param>
internal sealed class ChangeReceiver(
    GeoClient client, GeoTableChangeOptions options, string table, string service, FailedEvents failed, ILogger log)
    : StreamReceiver(failed, log)
{
    private const int HeldBytesMax = 64 << 20;

    // The objects of a change beside its data.
    private const int ChangeBytes = 512;

    // The checkpoint of a quiet table must advance too, or it would become older than the versions that are kept.
    private static readonly TimeSpan s_idleSavePeriod = TimeSpan.FromMinutes(1);

    private readonly ProviderTable<CheckpointRow> _checkpoints = new(client, options);
    private readonly Queue<CommittedChange> _due = [];

    // For each change that is not done, the cursor before it.
    private readonly SortedDictionary<long, string> _held = [];
    private readonly ConcurrentQueue<ResentEvent> _resent = [];
    private readonly Dictionary<long, ResentEvent> _heldResent = [];
    private readonly List<ResentEvent> _doneResent = [];
    private readonly ConcurrentDictionary<RowKey, bool> _resentKeys = [];
    private string? _cursor;
    private string? _taken;
    private string? _saved;
    private long _heldBytes;
    private long _savedAt;
    private long _number;

    private RowKey Key => RowKey.Of(service, Failed.Provider);

    protected override async Task<IList<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellation)
    {
        _cursor ??= _taken = _saved = await BeginAsync(cancellation);
        await SaveProgressAsync(cancellation);
        if (_due.Count == 0)
        {
            if (_held.Count == 0 && client.Options.Time.GetElapsedTime(_savedAt) >= s_idleSavePeriod)
            {
                await SaveAsync(_taken = _cursor, cancellation);
            }

            var page = await ReadPageAsync(new ChangeStart.After(_cursor), cancellation);
            _cursor = page.Cursor;
            foreach (var change in page.Changes)
            {
                _due.Enqueue(change);
            }
        }

        var batches = new List<IBatchContainer>();
        while (batches.Count < maxCount && _heldBytes < HeldBytesMax && TakeNext() is { } batch)
        {
            batches.Add(batch);
            _heldBytes += batch.Bytes + ChangeBytes;
        }

        return batches;
    }

    protected override void NoteDone(IBatchContainer batch)
    {
        var change = (ChangeBatch)batch;
        if (_heldResent.Remove(change.Number, out var resent))
        {
            _doneResent.Add(resent);
        }

        _heldBytes -= resent is not null || _held.Remove(change.Number) ? change.Bytes + ChangeBytes : 0;
    }

    protected override async Task SaveProgressAsync(CancellationToken cancellation)
    {
        if ((_held.Count > 0 ? _held.First().Value : _taken) is { } cursor && cursor != _saved)
        {
            await SaveAsync(cursor, cancellation);
        }

        await Task.WhenAll(_doneResent.Select(one => Failed.TryRemoveAsync([one], static _ => { })));
        _doneResent.ForEach(one => _resentKeys.TryRemove(one.Keys[0], out _));
        _doneResent.Clear();
    }

    protected override FailedEvent Describe(IBatchContainer batch, DeliveryFailure failure)
    {
        var data = ((ChangeBatch)batch).Change;
        return new((long)ChangeBatch.Decode(data).Version.Value, Guid.NewGuid(), batch.StreamId, data, failure);
    }

    // A change has no queue to return to. So it stays in the failed events until it is done.
    protected override Task<bool> ResendAsync(List<ResentEvent> events)
    {
        foreach (var one in events.Where(one => !_resentKeys.ContainsKey(one.Keys[0])))
        {
            // A damaged row must fail here, and not in the read of a queue.
            _ = ChangeBatch.Decode(one.Data);
            _resentKeys[one.Keys[0]] = true;
            _resent.Enqueue(one);
        }

        return Task.FromResult(false);
    }

    private ChangeBatch? TakeNext()
    {
        if (_resent.TryDequeue(out var resent))
        {
            _heldResent.Add(_number, resent);
            return ChangeBatch.Of(table, ChangeBatch.Decode(resent.Data), _number++);
        }

        if (!_due.TryDequeue(out var change))
        {
            return null;
        }

        _held.Add(_number, _taken!);
        _taken = change.Cursor;
        return ChangeBatch.Of(table, change, _number++);
    }

    // The first checkpoint is conditional. A later start of another agent would pass over the changes between the two.
    private async Task<string> BeginAsync(CancellationToken cancellation)
    {
        var checkpoints = await _checkpoints.OpenAsync(cancellation);
        _savedAt = client.Options.Time.GetTimestamp();
        while (true)
        {
            if ((await checkpoints.GetAsync(Key, ReadBound.Strong, cancellation)).Value is { } saved)
            {
                return saved.Cursor;
            }

            var first = await ReadPageAsync(options.SkipExistingRows ? ChangeStart.Now : ChangeStart.Rows, cancellation);
            var row = new CheckpointRow(service, Failed.Provider, first.Cursor);
            await _checkpoints.TryTransactAsync(steps => steps.Insert(checkpoints, row), cancellation);
        }
    }

    private async Task<ChangePage> ReadPageAsync(ChangeStart start, CancellationToken cancellation)
    {
        try
        {
            return await client.Requests.ReadAsync(
                (store, terms, token) => store.ReadChangesAsync(new(options.Database, table, start, WithBefore: true), terms, token),
                cancellation);
        }
        catch (GeoRequestException lost) when (lost.Error is { Kind: GeoErrorKind.TooOld } or { Code: "bad-cursor" })
        {
            // The next attempt reads the checkpoint again, so its deletion takes effect without a restart.
            _cursor = null;
            throw new OrleansException(
                $"The changes of {table} cannot be continued: {lost.Message}. To begin again, delete the row {Key} of {options.Table}.",
                lost);
        }
    }

    private async Task SaveAsync(string cursor, CancellationToken cancellation)
    {
        await (await _checkpoints.OpenAsync(cancellation)).PutAsync(new(service, Failed.Provider, cursor), cancellation: cancellation);
        (_saved, _savedAt) = (cursor, client.Options.Time.GetTimestamp());
    }
}
