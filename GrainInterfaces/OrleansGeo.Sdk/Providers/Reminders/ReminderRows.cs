using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// The reminders of one service in their table. A table of an earlier version lacks the index of due times and its columns, until a silo
/// or an operator has added them.
/// </summary>
internal sealed partial class ReminderRows
{
    private static readonly IndexSpec s_due = new("due", ["service", IndexedReminderRow.NextColumn, "startTicks"]);

    private static readonly TableChange s_columns =
        new([new(IndexedReminderRow.NextColumn, DatumType.Int64), new(IndexedReminderRow.ClaimColumn, DatumType.String)]);

    private readonly GeoReminderOptions _options;
    private readonly ProviderTable<IndexedReminderRow> _indexed;

    // Registrations do not wait behind these.
    private readonly BatchedWrites<ReminderRow> _ticks;
    private volatile bool _isIndexed;
    private bool _hasWarned;

    public ReminderRows(GeoClient client, GeoReminderOptions options, string service)
    {
        (Client, _options, Service, Clock) = (client, options, service, client.Options.Time);
        Table = new(client, options) { Create = CreateAsync };
        _indexed = new(client, new GeoProviderOptions { Database = options.Database, Table = options.Table, CreateTable = false });
        _ticks = new(Table) { ResolvesOutcomes = true };
    }

    public GeoClient Client { get; }

    public string Service { get; }

    /// <summary>The clock by which ticks are due. A program can give Orleans another one for its reminders.</summary>
    public TimeProvider Clock { get; init; }

    /// <summary>The time of that clock, in ticks of UTC.</summary>
    public long Now => Clock.GetUtcNow().UtcTicks;

    /// <summary>The name of this cluster as an owner; null if reminders have no owners.</summary>
    public string? Owner => _options.Owner;

    public ProviderTable<ReminderRow> Table { get; }

    /// <summary>True once the index is known to be ready.</summary>
    public bool IsIndexed => _isIndexed;

    /// <summary>Returns a reminder; null if it does not exist.</summary>
    public async Task<StoredReminder?> ReadAsync(RowKey key, CancellationToken cancellation)
    {
        if (IsIndexed)
        {
            return StoredReminder.Of(await _indexed.Reads.ReadAsync(key, cancellation));
        }

        return StoredReminder.Of(await Table.Reads.ReadAsync(key, cancellation));
    }

    /// <summary>
    /// Returns the reminders that must be looked at before a time, and that satisfy a condition. The index has those that have ticked apart
    /// from the others.
    /// </summary>
    public async IAsyncEnumerable<StoredReminder> FindDueAsync(
        bool haveTicked, long before, Expression<Func<IndexedReminderRow, bool>>? condition,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var prefix = haveTicked ? RowKey.Of(Service) : RowKey.Of(Service, RowKey.OfValues([Datum.Null]));
        var query = new ScanQuery<IndexedReminderRow> { Index = s_due.Name, From = RowKey.Of(prefix, 0), To = RowKey.Of(prefix, before) };
        var table = await _indexed.OpenAsync(cancellation);
        await foreach (var read in table.Scan(condition is null ? query : query.Where(condition)).WithVersions(cancellation))
        {
            yield return StoredReminder.Of(read)!;
        }
    }

    /// <summary>Stores the progress of a reminder. Returns null if its row has changed. The outcome is never unknown.</summary>
    public async Task<StoredReminder?> TryChangeAsync(StoredReminder before, TickProgress progress, CancellationToken cancellation)
    {
        KeyValuePair<string, Datum> last = new("lastTick", Datum.FromInt64(progress.LastTick));
        var patch = new Patch<ReminderRow>(!before.IsIndexed ? [last] :
        [
            last,
            new(IndexedReminderRow.NextColumn, progress.NextTicks is { } next ? Datum.FromInt64(next) : Datum.Null),
            new(IndexedReminderRow.ClaimColumn, progress.Claim is { } claim ? Datum.FromString(claim) : Datum.Null),
        ]);
        var (key, version) = (before.Row.ToKey(), before.Version);
        var write = new ConditionalWrite<ReminderRow>(
            key, (steps, table) => steps.RequireVersion(table, key, version).Patch(table, key, patch), read => read.Version == version);
        var result = await _ticks.TryWriteAsync(write, cancellation);
        return result is { } written ? before with { Progress = progress, Version = written, SeenAt = written } : null;
    }

    /// <summary>Finds out whether the index is ready, and returns the table.</summary>
    public async Task<TableInfo?> CheckIndexAsync(CancellationToken cancellation)
    {
        var table = await (await Table.OpenAsync(cancellation)).FindAsync(cancellation);
        _isIndexed = table is not null && table.Spec.Indexes.Zip(table.IndexStates)
            .Any(static one => one.First.Name == s_due.Name && one.Second.Phase == IndexPhase.Ready);
        return table;
    }

    /// <summary>Adds the index and its columns, if this silo may. Otherwise it warns once.</summary>
    public async Task TryAddIndexAsync(ILogger log, CancellationToken cancellation)
    {
        if (await CheckIndexAsync(cancellation) is not { } table || IsIndexed)
        {
            return;
        }

        GeoException? refused = null;
        try
        {
            if (_options.CreateTable)
            {
                await AddIndexAsync(table, cancellation);
            }
        }
        catch (GeoException failure) when (!GeoException.IsTransient(failure))
        {
            // The key lacks the right, or another silo has been faster.
            refused = failure;
        }

        var isBegun = await CheckIndexAsync(cancellation) is { } now && now.Spec.Indexes.Any(static index => index.Name == s_due.Name);
        if (!isBegun && !_hasWarned && refused is null or GeoRequestException)
        {
            _hasWarned = true;
            LogNoIndex(log, _options.Table, refused);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The table {Table} lacks the index of due reminders, and this silo may not add it. Reminders tick, but each silo reads "
            + "all that it owns, and loses its running ticks if it fails. See docs/orleans-providers.md#a-table-of-an-earlier-version.")]
    private static partial void LogNoIndex(ILogger log, string table, Exception? failure);

    private async Task AddIndexAsync(TableInfo table, CancellationToken cancellation)
    {
        if (table.IndexOf(IndexedReminderRow.NextColumn) < 0)
        {
            await Client.Requests.ChangeAsync(
                (store, options, token) => store.ChangeTableAsync(new(table.Database, table.Spec.Name), s_columns, options, token),
                cancellation);
        }

        await Table.Database.EnsureIndexAsync(_options.Table, s_due, cancellation);
    }

    private async Task CreateAsync()
    {
        try
        {
            await Table.Database.EnsureTableAsync<IndexedReminderRow>(_options.Table, _options.Locality, _options.Survive, [s_due]);
        }
        catch (GeoMappingException)
        {
            // A silo of an earlier version has just created the table.
        }
    }
}
