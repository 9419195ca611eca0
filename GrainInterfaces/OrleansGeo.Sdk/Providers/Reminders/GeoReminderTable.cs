using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The reminders of an Orleans service, as Orleans registers and lists them.</summary>
/// <param name="rows">The table.</param>
/// <param name="offer">Starts the tick of the reminder with a key, if it is due.</param>
/// <param name="isReadByService">Tells whether the caller is Orleans' reminder service, which starts a timer for each reminder.</param>
internal sealed class GeoReminderTable(ReminderRows rows, Action<RowKey> offer, Func<bool> isReadByService) : IReminderTable
{
    private const long HashEnd = uint.MaxValue + 1L;

    // A node on this silo has not started yet.
    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    /// <summary>Starts the tick of a reminder, if it is due.</summary>
    public void Offer(GrainId grain, string name) => offer(RowKey.Of(KeyOf(grain), name));

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        new((await ScanAsync(new() { Prefix = KeyOf(grainId) }, cancellationToken)).Select(static row => row.ToEntry()));

    // The hashes are those of (begin, end] on a ring. Equal bounds mean the whole ring.
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        var isForTimers = isReadByService();
        if (isForTimers && !rows.IsIndexed)
        {
            await rows.CheckIndexAsync(cancellationToken);
        }

        if (isForTimers && rows.IsIndexed)
        {
            return new();
        }

        (long From, long To)[] spans = begin < end ? [(begin + 1L, end + 1L)] : [(0, end + 1L), (begin + 1L, HashEnd)];
        var parts = await Task.WhenAll(spans.Where(static span => span.From < span.To).Select(span =>
            ScanAsync(new() { From = RowKey.Of(rows.Service, span.From), To = RowKey.Of(rows.Service, span.To) }, cancellationToken)));
        var found = parts.SelectMany(static part => part).ToList();

        // Orleans would skip a tick that was due while no silo had the reminder.
        var now = rows.Now;
        foreach (var row in found.Where(row => isForTimers && StoredReminder.NumberAt(row.StartTicks, row.PeriodTicks, now) > row.LastTick))
        {
            offer(row.ToKey());
        }

        return new(found.Select(static row => row.ToEntry()));
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        (await rows.ReadAsync(RowKey.Of(KeyOf(grainId), reminderName), cancellationToken))?.Row.ToEntry();

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var grain = entry.GrainId;
        var row = new ReminderRow(
            rows.Service, grain.GetUniformHashCode(), grain.Type.ToString()!, GrainKeyText.Of(grain.Key), entry.ReminderName,
            UtcTicks.Of(entry.StartAt), entry.Period.Ticks)
        {
            Tag = Guid.NewGuid().ToString("N"),
            Owner = rows.Owner,
        };
        await rows.Table.Writes.TryWriteAsync(
            new(row.ToKey(), (steps, table) => steps.Put(table, row), static _ => true), cancellationToken);
        return row.Tag;
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        var key = RowKey.Of(KeyOf(grainId), reminderName);
        var removal = new ConditionalWrite<ReminderRow>(
            key, (steps, table) => steps.Require(table, key, static row => row.Tag, ScanOperator.Equal, eTag ?? "").Delete(table, key),
            read => read.Found && read.Value.Tag == eTag);
        return await rows.Table.Writes.TryWriteAsync(removal, cancellationToken) is not null;
    }

    public async Task TestOnlyClearTable(CancellationToken cancellationToken) => await Task.WhenAll(
        (await ScanAsync(new() { Prefix = rows.Service }, cancellationToken))
            .Select(row => rows.Table.Writes.TryDeleteAsync(row.ToKey(), cancellationToken)));

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, default);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, default);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, default);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, default);

    public Task TestOnlyClearTable() => TestOnlyClearTable(default);

    private RowKey KeyOf(GrainId grain) => ReminderRow.KeyOf(rows.Service, grain);

    private async Task<List<ReminderRow>> ScanAsync(ScanQuery<ReminderRow> query, CancellationToken cancellation) =>
        await (await rows.Table.OpenAsync(cancellation)).Scan(query).ToListAsync(cancellation);
}
