using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Unit.Primitives;

namespace OrleansGeo.Tests.Unit.Rows;

/// <summary>The shortcuts by which a scan reads fields give what the codec of rows gives.</summary>
[Long]
public sealed class StoredColumnsTests
{
    private static readonly int[] s_ids = [1, 2, 3, 5, 200, 201];

    [Fact]
    public void Readers_give_the_values_of_the_decoded_row()
    {
        var (source, context) = (new DatumSource(730), new EvaluationContext());
        var columns = new StoredColumns([.. s_ids.Select(static id => new ColumnSource(id, -1, Datum.Null))]);
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = RowOf(source);
            columns.Load([], bytes);
            foreach (var (slot, value) in RowCodec.DecodeColumns(bytes, s_ids).Index())
            {
                var type = value.Type == DatumType.Decimal && round % 2 == 0
                    ? StoredType.Declared(SqlType.Named("numeric", [30, 2]))
                    : StoredType.Of(value.Type);
                Assert.Equal(value, columns.Read(slot));
                Assert.True(value.Type == DatumType.Json || type.ToSql(value, context) == columns.ReaderOf(slot, type)([], context));
            }
        }
    }

    [Fact]
    public void Damaged_rows_cause_only_codec_errors()
    {
        var (source, context) = (new DatumSource(731), new EvaluationContext());
        var columns = new StoredColumns([.. s_ids.Select(static id => new ColumnSource(id, -1, Datum.Null))]);
        var refused = 0;
        for (var round = 0; round < 40_000; round++)
        {
            var bytes = RowOf(source);
            bytes[source.Chance.Below(Math.Min(bytes.Length, 40))] = (byte)source.Chance.NextUInt64();
            columns.Load([], source.Chance.Chance(0.3) ? bytes[..source.Chance.Below(bytes.Length)] : bytes);
            try
            {
                for (var slot = 0; slot < s_ids.Length; slot++)
                {
                    if (columns.Read(slot).Type is not DatumType.Json and var type)
                    {
                        columns.ReaderOf(slot, StoredType.Of(type))([], context);
                    }
                }
            }
            catch (CodecException)
            {
                refused++;
            }
        }

        Assert.InRange(refused, 5_000, 39_000);
    }

    private static byte[] RowOf(DatumSource source) => RowCodec.Encode(
    [
        .. s_ids.Append(4).Order().Where(_ => source.Chance.Chance(0.8))
            .Select(id => new ColumnValue(id, source.Chance.Chance(0.1) ? Datum.Null : source.Next(), source.Chance.Chance(0.5))),
    ]);
}
