using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Runtime.CompilerServices;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of an event. Its random id tells a writer whether an append with an unknown outcome has happened.</summary>
internal sealed record EventRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("grainType", Order = 2)] string GrainType,
    [property: Key, Column("grainKey", Order = 3)] string GrainKey,
    [property: Key, Column("sequence", Order = 4)] int Sequence,
    Guid Id,
    string Type,
    byte[] Data);

/// <summary>The last event that a reader has. The id tells a log from one that was cleared and has grown again.</summary>
/// <param name="Sequence">The number of the event, counted from 1; 0 before the first one.</param>
/// <param name="Id">The id of the event.</param>
[GenerateSerializer]
[Alias("geo.LogPosition")]
internal readonly record struct LogPosition(int Sequence, Guid Id);

/// <summary>The rows of the events of one grain. Their numbers have no gaps.</summary>
internal sealed class EventLog(HomeTables<EventRow> tables, string service, GrainId grain)
{
    private const int DeletesAtOnce = 200;

    // The latest append that got no answer. Its repeat has the same id, or the first could still arrive after the log was cleared.
    private (LogPosition End, Guid First, Guid Last, string RequestId)? _unanswered;

    /// <summary>Returns the row for an event. <see cref="TryAppendAsync"/> gives it its number.</summary>
    public EventRow RowOf(string type, byte[] data) =>
        new(service, grain.Type.ToString()!, GrainKeyText.Of(grain.Key), 0, Guid.NewGuid(), type, data);

    /// <summary>Reads the events with numbers from the first to the last, at one timestamp.</summary>
    public async IAsyncEnumerable<EventRow> ReadAsync(
        int first, int last, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var table = await (await tables.FindAsync(grain, cancellation)).OpenAsync(cancellation);
        await foreach (var row in table.Scan(new() { From = KeyOf(first), To = KeyOf(last + 1L) }).WithCancellation(cancellation))
        {
            yield return row;
        }
    }

    /// <summary>Appends events in one transaction. Returns false if the log does not end at the position.</summary>
    public async Task<bool> TryAppendAsync(LogPosition end, List<EventRow> rows)
    {
        var events = await tables.FindAsync(grain, CancellationToken.None);
        var table = await events.OpenAsync(CancellationToken.None);
        var requestId = _unanswered is { } same && (same.End, same.First, same.Last) == (end, rows[0].Id, rows[^1].Id)
            ? same.RequestId
            : events.Client.Requests.NewRequestId();
        _unanswered = (end, rows[0].Id, rows[^1].Id, requestId);
        var isAppended = await GeoConditionException.TryAsync(events.Database.TransactAsync(
            steps =>
            {
                if (end.Sequence > 0)
                {
                    steps.Require(table, KeyOf(end.Sequence), static row => row.Id, ScanOperator.Equal, end.Id);
                }

                foreach (var (i, row) in rows.Index())
                {
                    steps.Insert(table, row with { Sequence = checked(end.Sequence + 1 + i) });
                }
            },
            new() { RequestId = requestId }, CancellationToken.None));
        _unanswered = null;
        return isAppended;
    }

    /// <summary>Deletes the events from the end, so that an interruption leaves a log without gaps.</summary>
    public async Task ClearAsync(CancellationToken cancellation)
    {
        var events = await tables.FindAsync(grain, cancellation);
        var table = await events.OpenAsync(cancellation);
        var query = new ScanQuery<EventRow> { Prefix = GrainKeyText.RowKeyOf(service, grain), Descending = true, Take = DeletesAtOnce };
        while (await table.Scan(query).Select(static row => new LogPosition(row.Sequence, row.Id)).ToListAsync(cancellation)
            is [var last, ..] some)
        {
            await events.TryTransactAsync(
                steps =>
                {
                    // The id protects a new log of the same length from a deletion that arrives late.
                    steps.Require(table, KeyOf(last.Sequence), static row => row.Id, ScanOperator.Equal, last.Id)
                        .RequireAbsent(table, KeyOf(last.Sequence + 1L));
                    some.ForEach(one => steps.Delete(table, KeyOf(one.Sequence)));
                },
                cancellation);
        }
    }

    private RowKey KeyOf(long sequence) => RowKey.Of(GrainKeyText.RowKeyOf(service, grain), sequence);
}
