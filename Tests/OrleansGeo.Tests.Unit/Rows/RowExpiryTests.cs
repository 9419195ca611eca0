using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Expiry;
using OrleansGeo.Tests.Unit.Parsers;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Rows;

/// <summary>When a stored row expires, and the formats that carry the rule.</summary>
public sealed class RowExpiryTests
{
    private static readonly TableSpec s_spec = new(
        "t", [new("k", DatumType.String, Nullable: false), new("until", DatumType.Timestamp)], ["k"], new TableLocality.Regional())
    {
        Expiry = TableExpiry.At("until", TimeSpan.FromSeconds(2)),
    };

    private static readonly TableDescriptor s_table = new(7, "d", s_spec, [1, 5], 1, "east", SurvivalGoal.Zone);
    private static readonly Key s_key = TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromString("a"));

    [Fact]
    public void A_row_expires_at_the_next_whole_millisecond()
    {
        var row = new FoundValue(s_key, new(1), RowCodec.Encode([new(5, Datum.FromTimestamp(10, 1))]));
        var expiry = RowLayout.Of(s_table).Expiry!;
        Assert.False(expiry.IsExpired(row, HlcTimestamp.FromMillis(12_001).Previous));
        Assert.True(expiry.IsExpired(row, HlcTimestamp.FromMillis(12_001)));
    }

    [Fact]
    public void A_row_without_the_column_expires_only_by_an_added_default()
    {
        var row = new FoundValue(s_key, new(1), RowCodec.Encode([]));
        var added = s_table with { AddedDefaults = [new(5, Datum.FromTimestamp(10, 0))] };
        Assert.Equal(HlcTimestamp.Max, RowLayout.Of(s_table).Expiry!.ExpiresAt(row));
        Assert.Equal(HlcTimestamp.FromMillis(12_000), RowLayout.Of(added).Expiry!.ExpiresAt(row));
    }

    [Fact]
    public void The_stored_rule_follows_its_column_when_that_is_renamed()
    {
        var stored = Store(s_table);
        var renamed = stored with { Spec = stored.Spec with { Columns = [s_spec.Columns[0], s_spec.Columns[1] with { Name = "ends" }] } };
        Assert.Equal(s_spec.Expiry! with { Column = "ends" }, Store(renamed).Spec.Expiry);

        static TableDescriptor Store(TableDescriptor table) =>
            SystemRecords.DecodeTable(SystemRecords.Encode(table), HlcTimestamp.Zero).Info;
    }

    [Fact]
    public void Older_clients_get_a_table_with_expiry_in_their_format()
    {
        var (with, without) = (new CodecWriter(), new CodecWriter());
        StoreCodec.Write(with, s_table.ToInfo());
        StoreCodec.Write(without, s_table.ToInfo() with { Spec = s_spec with { Expiry = null } });
        Assert.Equal(without.ToArray(), with.ToArray());
    }

    [Fact]
    public async Task A_remote_store_creates_a_table_with_its_expiry()
    {
        var answer = StoreWire.EncodeAnswer(
            1, new GeoResult<TableInfo>(s_table.ToInfo(), null, ResponseMeta.Local()), StoreCodec.WriteTableWithExpiry);
        var (remote, node) = (new RecordingStore { Answer = answer }, new CreatingStore());
        var created = await remote.CreateTableAsync("d", s_spec, RequestOptions.Default, TestContext.Current.CancellationToken);
        Assert.Equal(s_spec.Expiry, created.Value!.Spec.Expiry);
        Assert.Equal(answer, StoreSamples.Answer(node, (remote.Area, remote.Last!)));
    }

    [Fact]
    public void A_changed_write_with_expiry_is_rejected_or_decoded()
    {
        var write = new RangeOperation.Write([KeyWrite.Nothing(s_key)], [1], [2], 3, false)
        {
            Expiry = new(5, -1, 2_000, Datum.FromTimestamp(10, 0)),
            Before = new(9),
        };
        var received = Assert.IsType<RangeOperation.Write>(Decode(Encode(write)));
        Assert.Equal((write.Expiry, write.Before), (received.Expiry, received.Before));
        ParserProperty.Holds("write with expiry", _ => Encode(write), static bytes => Encode(Decode(bytes)));

        static byte[] Encode(RangeOperation operation)
        {
            var writer = new CodecWriter();
            ProtocolCodec.Write(writer, operation);
            return writer.ToArray();
        }

        static RangeOperation Decode(byte[] bytes)
        {
            var reader = new CodecReader(bytes);
            return ProtocolCodec.ReadRangeOperation(ref reader);
        }
    }

    [Fact]
    public void A_changed_state_of_a_deletion_is_rejected_or_decoded()
    {
        var rows = new RowSelection([Datum.FromString("a")], [new("n", ScanOperator.Less, Datum.FromInt64(3))]);
        ParserProperty.Holds(
            "state of a deletion", _ => [.. new RowDeletionState(7, rows, [("n", 2)], s_key).Encode()],
            static bytes => [.. RowDeletionState.Decode(bytes).Encode()]);
    }

    private sealed class CreatingStore : IGeoStore
    {
        public Task<GeoResult<TableInfo>> CreateTableAsync(
            string database, TableSpec spec, RequestOptions options, CancellationToken cancellation) =>
            Task.FromResult(new GeoResult<TableInfo>(s_table.ToInfo() with { Spec = spec }, null, ResponseMeta.Local()));
    }
}
