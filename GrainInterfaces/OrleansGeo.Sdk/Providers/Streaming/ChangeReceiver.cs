using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Orleans.Streams;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The position in a change feed up to which a stream provider has delivered everything.</summary>
internal sealed record CheckpointRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("provider", Order = 2)] string Provider,
    string Cursor);

/// <summary>
/// Reads the change feed of a table, and saves a checkpoint after the delivered changes. Every checkpoint is safe by itself. So if two
/// agents overlap and overwrite each other's, changes are only repeated.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="options">The table of the checkpoint.</param>
/// <param name="table">The table whose changes are read.</param>
/// <param name="own">The key of the checkpoint.</param>
internal sealed class ChangeReceiver(GeoClient client, GeoTableChangeOptions options, string table, CheckpointRow own) : StreamReceiver
{
    private const int HeldBytesMax = 64 << 20;

    // The checkpoint of a quiet table must advance too, or it would become older than the versions that are kept.
    private static readonly TimeSpan s_idleSavePeriod = TimeSpan.FromMinutes(1);

    private readonly ProviderTable<CheckpointRow> _checkpoints = new(client, options);
    private readonly Queue<CommittedChange> _due = [];
    private readonly Queue<string> _heldCursors = [];
    private string? _cursor;
    private long _heldBytes;
    private long _savedAt;
    private long _number;

    private RowKey Key => RowKey.Of(own.Service, own.Provider);

    public override async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        _cursor ??= await BeginAsync(cancellationToken);
        if (_due.Count == 0)
        {
            if (_heldCursors.Count == 0 && client.Options.Time.GetElapsedTime(_savedAt) >= s_idleSavePeriod)
            {
                await SaveAsync(_cursor, cancellationToken);
            }

            var page = await ReadAsync(new ChangeStart.After(_cursor), cancellationToken);
            _cursor = page.Cursor;
            foreach (var change in page.Changes)
            {
                _due.Enqueue(change);
            }
        }

        var batches = new List<IBatchContainer>();
        while (batches.Count < maxCount && _heldBytes < HeldBytesMax && _due.TryDequeue(out var change))
        {
            var batch = ChangeBatch.Of(table, change, _number++);
            batches.Add(batch);
            _heldCursors.Enqueue(change.Cursor);
            _heldBytes += batch.Bytes;
        }

        return batches;
    }

    public override Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken)
    {
        string? cursor = null;
        foreach (var batch in messages.Cast<ChangeBatch>())
        {
            cursor = _heldCursors.Dequeue();
            _heldBytes -= batch.Bytes;
        }

        return cursor is null ? Task.CompletedTask : SaveAsync(cursor, cancellationToken);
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

            var first = await ReadAsync(options.SkipExistingRows ? ChangeStart.Now : ChangeStart.Rows, cancellation);
            await _checkpoints.TryTransactAsync(steps => steps.Insert(checkpoints, own with { Cursor = first.Cursor }), cancellation);
        }
    }

    private async Task<ChangePage> ReadAsync(ChangeStart start, CancellationToken cancellation)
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
        await (await _checkpoints.OpenAsync(cancellation)).PutAsync(own with { Cursor = cursor }, cancellation: cancellation);
        _savedAt = client.Options.Time.GetTimestamp();
    }
}
