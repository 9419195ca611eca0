using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The inputs from which a request generates the defaults of one table.
/// <para>
/// <b>Exactly once.</b> The outcome of a request is recorded beside the key of its row. So every attempt must generate the same key, also
/// from a sequence or from the time. Before a request with an idempotency key writes such a row, it records its inputs at a place that
/// follows from its id alone. The first note stays for longer than the outcome, and every attempt uses it.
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

    private static readonly long s_retainMs = (long)(2 * IdempotencyTable.Kept).TotalMilliseconds;

    /// <summary>Returns the key beside which the note of a request is recorded.</summary>
    public static Key AnchorOf(TableInfo table, ImmutableArray<byte> requestId) =>
        TableKeys.Row(table.Id, SequenceCounter.Index, Datum.FromInt64(0), Datum.FromBytes([.. requestId]));

    /// <summary>Returns the note of an earlier attempt; null if there is none, or if that is not known.</summary>
    public static async Task<DefaultsNote?> FindAsync(GatewayServices core, RequestState scope, TableInfo table, ImmutableArray<byte> id)
    {
        var anchor = AnchorOf(table, id);
        return Of(await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, NameOf(id))));
    }

    /// <summary>Records this note unless the request has one. Returns the note that counts.</summary>
    public async Task<(DefaultsNote? Note, GeoError? Error)> RecordAsync(
        GatewayServices core, RequestState scope, TableInfo table, ImmutableArray<byte> id)
    {
        if (PlantedBug.Is(BugGeneratesAgain))
        {
            return (this, null);
        }

        var (anchor, content) = (AnchorOf(table, id), new RangeOutcome.Refused(0, RefusalReason.Note, Now) { Content = Encode() });
        var end = await core.AskAsync(scope, anchor, new RangeOperation.RefuseRequest(anchor, NameOf(id), content));
        return Of(end) is { } note ? (note, null) : (null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
    }

    private static RequestName NameOf(ImmutableArray<byte> id) => new(id, RowWrites.EmptyBodyHash, s_retainMs);

    private static DefaultsNote? Of(CallEnd end)
    {
        if (end.Outcome is not RangeOutcome.Refused { Reason: RefusalReason.Note } recorded)
        {
            return null;
        }

        var reader = new CodecReader(recorded.Content.AsSpan());
        reader.ReadVersion("a note of defaults", Format);
        var region = reader.ReadString();
        var numbers = reader.ReadList(static (ref reader) =>
            KeyValuePair.Create(reader.ReadInt32(), reader.ReadArray(static (ref reader) => reader.ReadInt64())));
        return new(recorded.Current, region, numbers.ToImmutableSortedDictionary());
    }

    private ImmutableArray<byte> Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Format);
        writer.WriteString(Region);
        writer.WriteList<KeyValuePair<int, long[]>>(Numbers, static (writer, column) =>
        {
            writer.WriteInt32(column.Key);
            writer.WriteList<long>(column.Value, static (writer, number) => writer.WriteInt64(number));
        });
        return [.. writer.Written];
    }
}
