using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of a reminder. The hash of the grain comes first, because each silo reads the hashes that it owns.</summary>
internal sealed record ReminderRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("hash", Order = 2)] long Hash,
    [property: Key, Column("grainType", Order = 3)] string GrainType,
    [property: Key, Column("grainKey", Order = 4)] string GrainKey,
    [property: Key, Column("name", Order = 5)] string Name,
    long StartTicks,
    long PeriodTicks);

/// <summary>The reminders of an Orleans service in a table. The ETag of a reminder is the version of its row.</summary>
internal sealed class GeoReminderTable(GeoClient client, GeoProviderOptions options, string serviceId) : IReminderTable
{
    private const long HashEnd = uint.MaxValue + 1L;

    private readonly ProviderTable<ReminderRow> _table = new(client, options);

    // A node on this silo has not started yet.
    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        new(await ScanAsync(new() { Prefix = KeyOf(grainId) }, cancellationToken));

    // The hashes are those of (begin, end] on a ring. Equal bounds mean the whole ring.
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        (long From, long To)[] spans = begin < end ? [(begin + 1L, end + 1L)] : [(0, end + 1L), (begin + 1L, HashEnd)];
        var parts = await Task.WhenAll(spans.Where(static span => span.From < span.To).Select(span =>
            ScanAsync(new() { From = RowKey.Of(serviceId, span.From), To = RowKey.Of(serviceId, span.To) }, cancellationToken)));
        return new(parts.SelectMany(static part => part));
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        var table = await _table.OpenAsync(cancellationToken);
        var read = await table.GetAsync(RowKey.Of(KeyOf(grainId), reminderName), ReadBound.Strong, cancellationToken);
        return read.Found ? EntryOf(read.Value, read.Version) : null;
    }

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var (table, grain) = (await _table.OpenAsync(cancellationToken), entry.GrainId);
        var row = new ReminderRow(
            serviceId, grain.GetUniformHashCode(), grain.Type.ToString()!, GrainKeyText.Of(grain.Key), entry.ReminderName,
            UtcTicks.Of(entry.StartAt), entry.Period.Ticks);
        return (await table.PutAsync(row, cancellation: cancellationToken)).Version.ToString();
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        HlcTimestamp.TryParse(eTag, out var version)
        && await _table.TryDeleteAsync(RowKey.Of(KeyOf(grainId), reminderName), version, cancellationToken);

    public async Task TestOnlyClearTable(CancellationToken cancellationToken)
    {
        foreach (var entry in await ScanAsync(new() { Prefix = serviceId }, cancellationToken))
        {
            await RemoveRow(entry.GrainId, entry.ReminderName, entry.ETag!, cancellationToken);
        }
    }

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, default);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, default);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, default);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, default);

    public Task TestOnlyClearTable() => TestOnlyClearTable(default);

    private static ReminderEntry EntryOf(ReminderRow row, HlcTimestamp version) => new()
    {
        GrainId = GrainId.Create(GrainType.Create(row.GrainType), GrainKeyText.Parse(row.GrainKey)),
        ReminderName = row.Name,
        StartAt = UtcTicks.ToTime(row.StartTicks),
        Period = new(row.PeriodTicks),
        ETag = version.ToString(),
    };

    private RowKey KeyOf(GrainId grain) =>
        RowKey.Of(serviceId, (long)grain.GetUniformHashCode(), grain.Type.ToString()!, GrainKeyText.Of(grain.Key));

    private async Task<List<ReminderEntry>> ScanAsync(ScanQuery<ReminderRow> query, CancellationToken cancellation)
    {
        var table = await _table.OpenAsync(cancellation);
        return await table.Scan(query).WithVersions(cancellation).Select(static read => EntryOf(read.Value!, read.Version))
            .ToListAsync(cancellation);
    }
}
