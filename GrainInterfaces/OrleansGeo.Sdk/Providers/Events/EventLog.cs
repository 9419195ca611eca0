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
    public async Task<bool> TryAppendAsync(LogPosition end, IEnumerable<EventRow> rows)
    {
        var events = await tables.FindAsync(grain, CancellationToken.None);
        var table = await events.OpenAsync(CancellationToken.None);
        return await events.TryTransactAsync(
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
            CancellationToken.None);
    }

    /// <summary>Deletes the events from the end, so that an interruption leaves a log without gaps.</summary>
    public async Task ClearAsync(CancellationToken cancellation)
    {
        var events = await tables.FindAsync(grain, cancellation);
        var table = await events.OpenAsync(cancellation);
        var query = new ScanQuery<EventRow> { Prefix = GrainKeyText.RowKeyOf(service, grain), Descending = true, Take = DeletesAtOnce };
        while (await table.Scan(query).Select(static row => row.Sequence).ToListAsync(cancellation) is [var last, ..] numbers)
        {
            await events.TryTransactAsync(
                steps =>
                {
                    steps.RequireAbsent(table, KeyOf(last + 1L));
                    numbers.ForEach(number => steps.Delete(table, KeyOf(number)));
                },
                cancellation);
        }
    }

    private RowKey KeyOf(long sequence) => RowKey.Of(GrainKeyText.RowKeyOf(service, grain), sequence);
}
