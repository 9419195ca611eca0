using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The inputs from which a request generates the defaults of one table.
/// <para>
/// <b>Exactly once.</b> The outcome of a request is recorded beside the key of its row. So every attempt must generate the same key, also
/// from a sequence or from the time. Before a request with an idempotency key writes such a row, it records its inputs at a place that
/// follows from the request. Every attempt uses the first note. It is kept for as long as a client may repeat the request after its first
/// attempt, and no longer: a request that is executed again after its outcome has expired must get new values.
/// </para>
/// </summary>
/// <param name="Now">The result of now().</param>
/// <param name="Region">The result of gateway_region().</param>
/// <param name="Numbers">The values of the sequences in the order of the writes, by the id of their column.</param>
internal sealed record DefaultsNote(HlcTimestamp Now, string Region, ImmutableSortedDictionary<int, long[]> Numbers)
{
    /// <summary>Test builds only: each attempt of a request generates its own key.</summary>
    public const string BugGeneratesAgain = "sequences.generates-again";

    private const byte Format = 1;
    private const byte WithValues = 2;

    /// <summary>The same for the results of <see cref="CalledDefaults"/>. Only a table of cluster version 4 has such defaults.</summary>
    public ImmutableSortedDictionary<int, Datum[]> Values { get; init; } = ImmutableSortedDictionary<int, Datum[]>.Empty;

    /// <summary>Returns the key beside which the note of a request is recorded.</summary>
    /// <param name="table">The table.</param>
    /// <param name="positions">The columns that the request generates.</param>
    /// <param name="region">The home region that the client named; null without one.</param>
    /// <param name="requestId">The id of the request.</param>
    public static Key AnchorOf(TableDescriptor table, IEnumerable<int> positions, string? region, ImmutableArray<byte> requestId)
    {
        // Only the first partition is the same for all attempts, whatever changes. An attempt that misses a note for checked values still
        // has the same key, so it cannot make another row.
        var isNear = region is not null && table.Spec.Locality is TableLocality.RegionalByRow
            && !positions.Any(RowLayout.Of(table).Defaults.DecidesPlace);
        var partition = (isNear ? table.OpenIn(region!)?.Id : null) ?? table.Id;
        return TableKeys.Row(partition, SequenceCounter.Index, Datum.FromInt64(0), Datum.FromBytes([.. requestId]));
    }

    /// <summary>Returns the name of the note of some writes. Other writes with the same idempotency key do not get its values.</summary>
    public static RequestName NameOf(TableDescriptor table, ImmutableArray<RowWrite> writes, ImmutableArray<byte> requestId) =>
        IdempotencyTable.NameOf(
            requestId, RequestIds.Hash(writes.SelectMany(write => RequestIds.BodyHash(table.Identity, write)).ToArray().AsSpan()));

    /// <summary>Returns the note of an earlier attempt. Without an error, null means that there is none.</summary>
    public static async Task<(DefaultsNote? Note, GeoError? Error)> FindAsync(
        GatewayServices core, RequestState scope, Key anchor, RequestName name)
    {
        var end = await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, name));
        return (Of(end), end.Error);
    }

    /// <summary>Records this note unless the request has one. Returns the note that counts.</summary>
    public async Task<(DefaultsNote? Note, GeoError? Error)> RecordAsync(
        GatewayServices core, RequestState scope, Key anchor, RequestName name)
    {
        if (PlantedBug.Is(BugGeneratesAgain))
        {
            return (this, null);
        }

        var content = new RangeOutcome.Refused(0, RefusalReason.Note, Now) { Content = Encode() };
        var end = await core.AskAsync(scope, anchor, new RangeOperation.RefuseRequest(anchor, name, content));
        return Of(end) is { } note ? (note, null)
            : (null, end.Outcome is RangeOutcome.RequestMismatch ? IdempotencyTable.Mismatch
                : end.Error ?? CatalogReader.Unexpected(end.Outcome));
    }

    private static DefaultsNote? Of(CallEnd end)
    {
        if (end.Outcome is not RangeOutcome.Refused { Reason: RefusalReason.Note } recorded)
        {
            return null;
        }

        var reader = new CodecReader(recorded.Content.AsSpan());
        var format = reader.ReadVersion("a note of defaults", WithValues);
        var region = reader.ReadString();
        var numbers = reader.ReadList(static (ref reader) =>
            KeyValuePair.Create(reader.ReadInt32(), reader.ReadArray(static (ref reader) => reader.ReadInt64())));
        var values = format < WithValues ? [] : reader.ReadList(static (ref reader) =>
            KeyValuePair.Create(reader.ReadInt32(), reader.ReadArray(static (ref reader) => reader.ReadDatum())));
        return new(recorded.Current, region, numbers.ToImmutableSortedDictionary()) { Values = values.ToImmutableSortedDictionary() };
    }

    private ImmutableArray<byte> Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Values.IsEmpty ? Format : WithValues);
        writer.WriteString(Region);
        writer.WriteList<KeyValuePair<int, long[]>>(Numbers, static (writer, column) =>
        {
            writer.WriteInt32(column.Key);
            writer.WriteList<long>(column.Value, static (writer, number) => writer.WriteInt64(number));
        });
        if (!Values.IsEmpty)
        {
            writer.WriteList<KeyValuePair<int, Datum[]>>(Values, static (writer, column) =>
            {
                writer.WriteInt32(column.Key);
                writer.WriteList<Datum>(column.Value, static (writer, value) => writer.WriteDatum(value));
            });
        }

        return [.. writer.Written];
    }
}
