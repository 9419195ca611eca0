using OrleansGeo.Requests;

namespace OrleansGeo;

/// <summary>The result of <see cref="IGeoStore.ImportRowsAsync"/>.</summary>
/// <param name="Written">The number of writes that were executed.</param>
/// <param name="Created">The number of those whose row did not exist before.</param>
/// <param name="Version">The highest version that was written; zero if there is none.</param>
/// <param name="Failures">The other writes, in their order.</param>
[Encoded]
public sealed record ImportedRows(int Written, int Created, HlcTimestamp Version, ImmutableArray<FailedWrite> Failures)
{
    /// <summary>The number of executed writes whose row existed before.</summary>
    public int Replaced => Written - Created;

    /// <summary>Counts the results of a batch.</summary>
    internal static GeoResult<ImportedRows> Of(GeoResult<Listing<GeoResult<WriteResult>>> batch)
    {
        if (!batch.IsOk)
        {
            return new(null, batch.Error, batch.Meta);
        }

        WriteResult[] written = [.. batch.Value.Items.Select(static one => one.Value).OfType<WriteResult>()];
        var failures = batch.Value.Items.Index().Where(static one => !one.Item.IsOk)
            .Select(static one => new FailedWrite(one.Index, one.Item.Error!));
        var version = written.Select(static one => one.Version).DefaultIfEmpty().Max();
        return new(new(written.Length, written.Count(static one => one.Created), version, [.. failures]), null, batch.Meta);
    }
}

/// <summary>A write of a batch that has failed, or whose outcome is unknown.</summary>
/// <param name="Position">Its position in the batch.</param>
/// <param name="Error">The reason.</param>
[Encoded]
public sealed record FailedWrite(int Position, GeoError Error);

/// <summary>The result of <see cref="IGeoStore.AdvanceSequenceAsync"/>.</summary>
/// <param name="WasMoved">False if the sequence had passed the number already.</param>
[Encoded]
internal sealed record AdvancedSequence(bool WasMoved);

public partial interface IGeoStore
{
    /// <summary>
    /// Lets the sequence of a column continue after a number. Unlike setval, it never moves the sequence back, so it can be repeated and
    /// can run beside inserts.
    /// </summary>
    internal sealed Task<GeoResult<AdvancedSequence>> AdvanceSequenceAsync(
        TableRef table, string column, long past, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new AdvanceSequence(table, column, past), options, cancellation);

    /// <summary>
    /// Executes writes as <see cref="WriteRowsAsync"/> does, but returns only their number and the failures. Upserts, puts and inserts
    /// without preconditions are then many times faster, unless the table has indexes or is regional by row, or a key occurs twice. Use
    /// <see cref="WriteKind.Upsert"/> to keep the columns that the writes do not have. An idempotency key must not be used again for other
    /// writes. If a range fails, the rows with higher keys get its error too.
    /// </summary>
    async Task<GeoResult<ImportedRows>> ImportRowsAsync(
        TableRef table, ImmutableArray<RowWrite> writes, RequestOptions options, CancellationToken cancellation)
    {
        if (this is IForwardingStore)
        {
            return await AskAsync(new ImportRows(table, writes), options, cancellation);
        }

        return ImportedRows.Of(await WriteRowsAsync(table, writes, options, cancellation));
    }
}
