using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The reminders of an Orleans service in a table.</summary>
internal sealed class GeoReminderTable : IReminderTable
{
    private const long HashEnd = uint.MaxValue + 1L;

    private readonly ProviderTable<ReminderRow> _table;
    private readonly string _service;
    private readonly string? _owner;

    public GeoReminderTable(GeoClient client, GeoReminderOptions options, string serviceId)
    {
        (_table, _service, _owner) = (new(client, options), serviceId, options.Owner);
        Ticks = new(client, _table, serviceId, options.Owner);
    }

    public ReminderTicks Ticks { get; }

    /// <summary>Receives the rows of each range of hashes that this silo reads, which are those that it owns.</summary>
    public Action<ReminderTicks, IEnumerable<ReminderRow>>? OnOwned { get; init; }

    // A node on this silo has not started yet.
    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        new((await ScanAsync(new() { Prefix = KeyOf(grainId) }, cancellationToken)).Select(static row => row.ToEntry()));

    // The hashes are those of (begin, end] on a ring. Equal bounds mean the whole ring.
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        (long From, long To)[] spans = begin < end ? [(begin + 1L, end + 1L)] : [(0, end + 1L), (begin + 1L, HashEnd)];
        var parts = await Task.WhenAll(spans.Where(static span => span.From < span.To).Select(span =>
            ScanAsync(new() { From = RowKey.Of(_service, span.From), To = RowKey.Of(_service, span.To) }, cancellationToken)));
        var rows = parts.SelectMany(static part => part).ToList();
        OnOwned?.Invoke(Ticks, rows);
        return new(rows.Select(static row => row.ToEntry()));
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        var table = await _table.OpenAsync(cancellationToken);
        return (await table.GetAsync(RowKey.Of(KeyOf(grainId), reminderName), ReadBound.Strong, cancellationToken)).Value?.ToEntry();
    }

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var (table, grain) = (await _table.OpenAsync(cancellationToken), entry.GrainId);
        var row = new ReminderRow(
            _service, grain.GetUniformHashCode(), grain.Type.ToString()!, GrainKeyText.Of(grain.Key), entry.ReminderName,
            UtcTicks.Of(entry.StartAt), entry.Period.Ticks);
        await table.PutAsync(row with { Owner = _owner }, cancellation: cancellationToken);
        return row.Tag;
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        var (table, key) = (await _table.OpenAsync(cancellationToken), RowKey.Of(KeyOf(grainId), reminderName));
        return await _table.TryTransactAsync(
            steps => steps.Require(table, key, row => row.Tag == eTag).Delete(table, key), cancellationToken);
    }

    public async Task TestOnlyClearTable(CancellationToken cancellationToken)
    {
        foreach (var row in await ScanAsync(new() { Prefix = _service }, cancellationToken))
        {
            await RemoveRow(row.ToGrainId(), row.Name, row.Tag, cancellationToken);
        }
    }

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, default);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, default);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, default);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, default);

    public Task TestOnlyClearTable() => TestOnlyClearTable(default);

    private RowKey KeyOf(GrainId grain) => ReminderRow.KeyOf(_service, grain);

    private async Task<List<ReminderRow>> ScanAsync(ScanQuery<ReminderRow> query, CancellationToken cancellation) =>
        await (await _table.OpenAsync(cancellation)).Scan(query).ToListAsync(cancellation);
}
