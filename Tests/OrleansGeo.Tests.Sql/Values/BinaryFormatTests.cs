using System.Buffers;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Tests.Sql.Values;

public sealed class BinaryFormatTests
{
    /// <summary>Values, with the results of PostgreSQL 15's functions <c>*_send</c>.</summary>
    private static readonly (string Type, string Text, string Hex)[] s_recorded =
    [
        ("bool", "t", "01"),
        ("bool", "f", "00"),
        ("int2", "-32768", "8000"),
        ("int2", "258", "0102"),
        ("int4", "-2", "fffffffe"),
        ("int4", "2147483647", "7fffffff"),
        ("int8", "-9223372036854775808", "8000000000000000"),
        ("int8", "1", "0000000000000001"),
        ("float4", "1.1", "3f8ccccd"),
        ("float4", "NaN", "7fc00000"),
        ("float4", "-Infinity", "ff800000"),
        ("float4", "-0", "80000000"),
        ("float8", "1.1", "3ff199999999999a"),
        ("float8", "NaN", "7ff8000000000000"),
        ("float8", "Infinity", "7ff0000000000000"),
        ("numeric", "0", "0000000000000000"),
        ("numeric", "0.000", "0000000000000003"),
        ("numeric", "1", "00010000000000000001"),
        ("numeric", "-12345.678", "0003000140000003000109291a7c"),
        ("numeric", "10000", "00010001000000000001"),
        ("numeric", "100000000.00", "00010002000000020001"),
        ("numeric", "0.00001", "0001fffe0000000503e8"),
        ("numeric", "0.1234", "0001ffff0000000404d2"),
        ("numeric", "9999.99995", "0003000000000005270f270f1388"),
        ("numeric", "123456789012345678901234567890.000000000000000000000001",
            "000e000700000018000c0d801ed204d2162e23340d801ed2000000000000000000000001"),
        ("numeric", "NaN", "00000000c0000000"),
        ("numeric", "Infinity", "00000000d0000020"),
        ("numeric", "-Infinity", "00000000f0000020"),
        ("text", "", ""),
        ("text", "é😀", "c3a9f09f9880"),
        ("varchar", "a", "61"),
        ("bpchar", "a  ", "612020"),
        ("bytea", "\\x00ff", "00ff"),
        ("uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a0eebc999c0b4ef8bb6d6bb9bd380a11"),
        ("date", "0001-01-01", "fff4dbf9"),
        ("date", "2024-02-29", "00002279"),
        ("date", "9999-12-31", "002c95d3"),
        ("date", "infinity", "7fffffff"),
        ("date", "-infinity", "80000000"),
        ("time", "04:05:06.789", "000000036c97ca88"),
        ("time", "24:00:00", "000000141dd76000"),
        ("timestamp", "1969-12-31 23:59:59.999999", "fffca2fec4c81fff"),
        ("timestamp", "infinity", "7fffffffffffffff"),
        ("timestamp", "-infinity", "8000000000000000"),
        ("timestamptz", "2024-01-01 10:00:00+00", "0002b0de36ada800"),
        ("interval", "-1 years -2 mons +3 days 04:05:06.5", "000000036c9361a000000003fffffff2"),
        ("jsonb", "{\"a\": [1, null]}", "017b2261223a205b312c206e756c6c5d7d"),
        ("citext", "aB", "6142"),
        ("money", "-$1,000.50", "fffffffffffe792e"),
        ("inet", "192.168.0.1/24", "02180004c0a80001"),
        ("cidr", "2001:db8::/32", "0320011020010db8000000000000000000000000"),
        ("regtype", "integer", "00000017"),
        ("_int4", "{}", "000000000000000000000017"),
        ("_int4", "{1,NULL}", "00000001000000010000001700000002000000010000000400000001ffffffff"),
        ("_text", "{a,\"\"}", "0000000100000000000000190000000200000001000000016100000000"),
        ("_numeric", "{1.50}", "0000000100000000000006a400000001000000010000000c000200000000000200011388"),
        ("_jsonb", "{1}", "000000010000000000000eda0000000100000001000000020131"),
    ];

    [Fact]
    public void Values_have_the_bytes_that_PostgreSQL_sends() => Assert.All(s_recorded, recorded =>
    {
        var type = SqlType.Named(recorded.Type);
        var value = type.Parse(recorded.Text, new());
        Assert.Equal(recorded.Hex, Convert.ToHexStringLower(Write(type, value)));
        Assert.Equal(value, type.ReadBinary(Convert.FromHexString(recorded.Hex), new()));
    });

    [Theory]
    [InlineData(18, "a", "61")]
    [InlineData(18, "", "00")]
    [InlineData(19, "ab", "6162")]
    [InlineData(26, "4294967295", "ffffffff")]
    [InlineData(28, "7", "00000007")]
    [InlineData(24, "array_recv", "00000960")]
    [InlineData(4089, "pg_catalog", "0000000b")]
    [InlineData(2278, "", "")]
    [InlineData(22, "1 2", "0000000100000000000000150000000200000000000000020001000000020002")]
    [InlineData(30, "", "00000001000000000000001a0000000000000000")]
    public void Values_of_the_system_tables_have_the_bytes_that_PostgreSQL_sends(int oid, string text, string hex)
    {
        var type = WireTypes.TypeOf(oid)!;
        Assert.Equal(hex, Convert.ToHexStringLower(Write(type, type.Parse(text, new()))));
        Assert.Equal(text, type.Format(type.ReadBinary(Convert.FromHexString(hex), new())));
    }

    [Fact]
    public void A_record_has_the_bytes_that_PostgreSQL_sends()
    {
        var row = SchemaExpressions.Parse("ROW(1, NULL::text, ROW(true), ARRAY[ROW(2::int2)])");
        var bound = SchemaExpressions.Bind(row, ExpressionPlace.OfDefault(SqlType.Record), new EvaluationContext());
        Assert.Equal(
            "00000004" + "000000170000000400000001" + "00000019ffffffff" + "000008c90000000d00000001000000100000000101"
            + "000008ef000000260000000100000000000008c900000001000000010000000e0000000100000015000000020002",
            Convert.ToHexStringLower(Write(bound.Type, ExpressionCompiler.Evaluate(bound, new()))));
    }

    [Theory]
    [InlineData("record", "00000000", "0A000")]
    [InlineData("int4", "000001", "22P03")]
    [InlineData("int4", "0000000100", "22P03")]
    [InlineData("text", "61c3", "22021")]
    [InlineData("text", "6100", "22021")]
    [InlineData("date", "7ffffffe", "22008")]
    [InlineData("time", "ffffffffffffffff", "22008")]
    [InlineData("timestamp", "7ffffffffffffffe", "22008")]
    [InlineData("numeric", "00010000000000002710", "22P03")]
    [InlineData("numeric", "0000000012340000", "22P03")]
    [InlineData("inet", "02210004c0a80001", "22P03")]
    [InlineData("cidr", "02180104c0a80001", "22P03")]
    [InlineData("jsonb", "0231", "22P03")]
    [InlineData("jsonb", "017b", "22P02")]
    [InlineData("_int4", "000000000000000000000014", "42804")]
    [InlineData("_int4", "0000000100000000000000177fffffff00000001", "22P03")]
    [InlineData("_int4", "0000000100000000000000170000000100000000ffffffff", "0A000")]
    [InlineData("_int4", "00000002000000000000001700000001000000010000000100000001ffffffff", "0A000")]
    public void Malformed_values_are_refused(string type, string hex, string state) => Assert.Equal(
        state, Assert.Throws<SqlException>(() => SqlType.Named(type).ReadBinary(Convert.FromHexString(hex), new())).State);

    [Fact]
    public void Changed_bytes_are_refused_or_read_back_as_written()
    {
        // All bytes are a bytea.
        var refusable = s_recorded.Where(recorded => recorded.Type != "bytea");
        foreach (var values in refusable.GroupBy(recorded => recorded.Type, recorded => Convert.FromHexString(recorded.Hex)))
        {
            var type = SqlType.Named(values.Key);
            ParserProperty.Holds($"binary {type.Name}", prng => values.ElementAt(prng.Below(values.Count())), bytes =>
            {
                try
                {
                    return Write(type, type.ReadBinary(bytes, new()));
                }
                catch (SqlException refusal)
                {
                    throw new RefusedException(refusal.Message);
                }
            });
        }
    }

    [Fact]
    public void A_parameter_of_the_type_json_keeps_its_text()
    {
        Assert.Equal("[ 1]", SqlType.Json.Format(WireTypes.TypeOf(114)!.ReadBinary("[ 1]"u8, new())));
        var array = Convert.FromHexString("0000000100000000000000720000000100000001000000025b5d");
        Assert.Equal("{[]}", SqlType.Json.ToArray().Format(WireTypes.TypeOf(199)!.ReadBinary(array, new())));
    }

    [Fact]
    public void Only_the_binary_format_has_the_character_zero()
    {
        var row = new RowEncoder([SqlType.Text, SqlType.Text], [false, true], new()).Encode([SqlValue.Text("a\0"), SqlValue.Text("a\0")]);
        Assert.Equal("0002" + "0000000461EFBFBD" + "000000026100", Convert.ToHexString(row.AsSpan()));
    }

    [Fact]
    public void Modifiers_are_those_of_PostgreSQL() => Assert.Equal(
        [-1, 9, 655_366, 198_658, 3, 2_147_418_114, 6],
        new[]
        {
            SqlType.Text, SqlType.Named("varchar", 5), SqlType.Named("numeric", 10, 2), SqlType.Named("numeric", 3, -2),
            SqlType.Named("timestamp", 3), SqlType.Named("interval", 2), SqlType.Named("char", 2).ToArray(),
        }.Select(WireTypes.ModifierOf));

    [Theory]
    [InlineData("0003" + "000000022d31" + "ffffffff" + "0000000174")]
    [InlineData("0003" + "00000002ffff" + "ffffffff" + "0000000101", true)]
    [InlineData("0003" + "00000002ffff" + "ffffffff" + "0000000174", true, true, false)]
    public void A_row_has_the_format_of_each_column(string hex, params bool[] binary) => Assert.Equal(hex, Convert.ToHexStringLower(
        new RowEncoder([SqlType.SmallInt, SqlType.Text, SqlType.Boolean], [.. binary], new())
            .Encode([SqlValue.Int64(-1), SqlValue.Null, SqlValue.True]).AsSpan()));

    private static byte[] Write(SqlType type, SqlValue value)
    {
        var output = new ArrayBufferWriter<byte>();
        type.Behavior.WriteBinary(output, value);
        return output.WrittenSpan.ToArray();
    }
}
