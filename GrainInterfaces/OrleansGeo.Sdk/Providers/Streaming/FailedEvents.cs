using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of a batch of events that was not delivered. A batch that does not fit has further rows, with only its data.</summary>
internal sealed record FailedEventRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("provider", Order = 2)] string Provider,
    [property: Key, Column("sequence", Order = 3)] long Sequence,
    [property: Key, Column("id", Order = 4)] Guid Id,
    [property: Key, Column("part", Order = 5)] int Part,
    byte[] Data)
{
    public string? Stream { get; init; }

    public string? Subscriber { get; init; }

    public string? Reason { get; init; }

    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>An operator sets it to have the batch sent again.</summary>
    public bool? Resend { get; init; }

    public RowKey ToKey() => RowKey.Of(Service, Provider, Sequence, Id, Part);
}

/// <summary>A batch that was not delivered.</summary>
/// <param name="Sequence">Orders the batches of a stream.</param>
/// <param name="Id">Tells batches with the same sequence apart.</param>
/// <param name="Stream">Its stream.</param>
/// <param name="Data">The batch, as its provider encodes it.</param>
/// <param name="Failure">The reason.</param>
internal sealed record FailedEvent(long Sequence, Guid Id, StreamId Stream, byte[] Data, DeliveryFailure Failure);

/// <summary>A failed batch that is to be sent again, with the keys of its rows.</summary>
internal sealed record ResentEvent(byte[] Data, List<RowKey> Keys);

/// <summary>The failed events of one stream provider, in a table that all providers of a database share.</summary>
internal sealed partial class FailedEvents
{
    private const int ResentMax = 200;
    private const int ResentBytesMax = 4 << 20;

    // The rest of a row is for its key and its texts.
    private const int PartBytes = GeoLimits.RowBytesMax / 2;
    private const int StreamCharsMax = 4_000;

    private static readonly TimeSpan s_openPause = TimeSpan.FromSeconds(10);
    private static readonly IndexSpec s_resent = new("resent", ["service", "provider", "resend"]);

    private readonly ProviderTable<FailedEventRow> _table;
    private readonly GeoProviderOptions _options;
    private readonly string _service;
    private readonly ILogger _log;
    private Task<bool>? _opening;
    private bool _exists;

    /// <summary>Uses the table of some options. It is created at the first failure.</summary>
    public FailedEvents(GeoClient client, GeoProviderOptions options, string service, string provider, ILogger log)
    {
        (_options, _service, Provider, _log) = (options, service, provider, log);
        _table = new(client, options) { Create = CreateAsync };
    }

    public string Provider { get; }

    public string Table => _options.Table;

    public TimeProvider Time => _table.Client.Options.Time;

    /// <summary>Returns true if the table is open. Otherwise it begins to open or create it.</summary>
    public bool TryOpen()
    {
        _opening = _opening is { IsCompleted: true, Result: false } or null ? OpenAsync() : _opening;
        return _opening is { IsCompleted: true, Result: true };
    }

    /// <summary>Logs that the table cannot be used.</summary>
    public void Report(Exception failure) => LogFailure(_log, Table, failure);

    /// <summary>Stores batches. It may be repeated.</summary>
    public async Task AddAsync(IEnumerable<FailedEvent> events)
    {
        var rows = events.SelectMany(RowsOf).ToList();

        // The first row of a batch comes last, so that a batch that is listed is whole.
        foreach (var some in rows.GroupBy(static row => row.Part == 0).OrderBy(static same => same.Key))
        {
            await Task.WhenAll(some.Select(row => _table.Writes.TryWriteAsync(
                new(row.ToKey(), (steps, table) => steps.Put(table, row), static _ => true), CancellationToken.None)));
        }
    }

    /// <summary>Returns the number of batches.</summary>
    public async Task<long> CountAsync()
    {
        if (await FindAsync() is not { } table)
        {
            return 0;
        }

        return await table.CountAsync(
            new ScanQuery<FailedEventRow> { Index = s_resent.Name, Prefix = RowKey.Of(_service, Provider, false) });
    }

    /// <summary>Returns the oldest batches that are to be sent again, oldest first.</summary>
    public async Task<List<ResentEvent>> FindResentAsync()
    {
        var (found, bytes) = (new List<ResentEvent>(), 0L);
        if (await FindAsync() is not { } table)
        {
            return found;
        }

        var query = new ScanQuery<FailedEventRow> { Index = s_resent.Name, Prefix = RowKey.Of(_service, Provider, true), Take = ResentMax };
        await foreach (var first in table.Scan(query.Where(static row => row.Part == 0)).TakeWhile(_ => bytes < ResentBytesMax))
        {
            List<FailedEventRow> rows = [first];
            if (first.Data.Length >= PartBytes)
            {
                rows = await table.Scan(new() { Prefix = RowKey.Of(_service, Provider, first.Sequence, first.Id) }).ToListAsync();
            }

            found.Add(new([.. rows.SelectMany(static row => row.Data)], rows.ConvertAll(static row => row.ToKey())));
            bytes += found[^1].Data.Length;
        }

        return found;
    }

    /// <summary>Deletes batches in one transaction with further steps. Returns false if one of them is gone.</summary>
    public async Task<bool> TryRemoveAsync(IEnumerable<ResentEvent> events, Action<TransactionSteps> also)
    {
        var table = await _table.OpenAsync(CancellationToken.None);
        return await _table.TryTransactAsync(
            steps => also(events.SelectMany(static one => one.Keys).Aggregate(steps, (more, key) => more.Delete(table, key))),
            CancellationToken.None);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The table {Table} cannot be used. Events that fail stay in their queue.")]
    private static partial void LogFailure(ILogger log, string table, Exception failure);

    private async Task<bool> OpenAsync()
    {
        try
        {
            await _table.OpenAsync(CancellationToken.None);
            return true;
        }
        catch (GeoException failure)
        {
            Report(failure);
            await Task.Delay(s_openPause, Time);
            return false;
        }
    }

    private IEnumerable<FailedEventRow> RowsOf(FailedEvent failed) => failed.Data.Chunk(PartBytes).DefaultIfEmpty([]).Select((data, part) =>
        new FailedEventRow(_service, Provider, failed.Sequence, failed.Id, part, data) is var row && part > 0 ? row : row with
        {
            Stream = string.Concat(failed.Stream.ToString().EnumerateRunes().Take(StreamCharsMax)),
            Subscriber = failed.Failure.Subscriber,
            Reason = failed.Failure.Reason,
            FailedAt = Time.GetUtcNow(),
            Resend = false,
        });

    private async Task<GeoTable<FailedEventRow>?> FindAsync()
    {
        _exists = _exists || await _table.Database.Table<FailedEventRow>(Table).FindAsync(CancellationToken.None) is not null;
        if (!_exists)
        {
            return null;
        }

        return await _table.OpenAsync(CancellationToken.None);
    }

    private async Task CreateAsync() =>
        await _table.Database.EnsureTableAsync<FailedEventRow>(Table, _options.Locality, _options.Survive, [s_resent]);
}
