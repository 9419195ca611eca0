using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>The binary formats of groups, paths and tests for null, and the checks of conditions that arrive in them.</summary>
public sealed class ConditionFormatTests
{
    private static readonly TableDescriptor s_table = new(
        1, "d", new("t", [new("n", DatumType.Int64), new("j", DatumType.Json)], ["n"], new TableLocality.Regional()), [1, 2], 1, "east",
        SurvivalGoal.Zone);

    private static readonly ScanCondition s_isNull = new("n", ScanOperator.IsNull, Datum.Null);
    private static readonly ScanCondition s_inJson = new ScanCondition("j", ScanOperator.Less, Datum.FromJson("5")).At("a");

    [Fact]
    public void Changed_conditions_are_rejected_or_parsed() =>
        ParserProperty.Holds("condition", static prng => Encode(Any(prng, 3)), static bytes => Encode(Decode(bytes)));

    [Fact]
    public void Changed_row_checks_are_rejected_or_parsed() => ParserProperty.Holds(
        "row check",
        static prng => Encode(CheckOf(Any(prng, 3))),
        static bytes =>
        {
            var reader = new CodecReader(bytes);
            return Encode(RowCheck.Read(ref reader));
        });

    [Fact]
    public void Changed_checks_of_a_declared_type_are_rejected_or_evaluated()
    {
        var columns = s_table.Spec.Columns.Select(static one => one.Name == "j" ? one with { SqlType = "interval[]" } : one);
        var layout = RowLayout.Of(s_table with { Spec = s_table.Spec with { Columns = [.. columns] } });
        var terms = Datum.FromJson("""["30 days"]""");
        var check = RowCheck.Of(layout, new("j", ScanOperator.Less, terms), [Datum.FromInt64(7)]);
        var row = RowCodec.Encode([new(check.ColumnId, terms)]);
        ParserProperty.Holds("typed row check", _ => Encode(check), bytes =>
        {
            var reader = new CodecReader(bytes);
            var read = RowCheck.Read(ref reader);
            read.Holds(row);
            return Encode(read);
        });
    }

    // The first version accepts the operators 1 to 6, and row checks of version 1.
    [Fact]
    public void New_conditions_have_bytes_that_the_first_version_refuses()
    {
        Assert.Equal("000902016e0700016a8301090135010161", Convert.ToHexStringLower(Encode(s_isNull.Or(s_inJson))));
        Assert.Equal(
            "02000900000202020701020e00000204030901350001016100", Convert.ToHexStringLower(Encode(CheckOf(s_isNull.Or(s_inJson)))));
        Assert.All([s_isNull, s_inJson, s_isNull.And(s_inJson)], static condition =>
        {
            Assert.InRange(Encode(condition)[1 + condition.Column.Length], 7, 255);
            Assert.Equal(2, Encode(CheckOf(condition))[0]);
        });
    }

    [Fact]
    public void Groups_are_accepted_up_to_their_depth_limit()
    {
        Assert.Null(CodeOf(Nested(ScanCondition.DepthMax)));
        var reader = new CodecReader(Encode(CheckOf(Nested(ScanCondition.DepthMax))));
        Assert.Single(RowCheck.Read(ref reader).Operands);
        Assert.Equal("condition-too-deep", CodeOf(Decode(Encode(Nested(ScanCondition.DepthMax + 1)))));
        Assert.Throws<CodecException>(() => Decode(Encode(Nested(100))));

        static ScanCondition Nested(int depth) => depth == 0 ? s_isNull : ScanCondition.Group(ScanOperator.Or, [Nested(depth - 1)]);
    }

    [Fact]
    public void Invalid_conditions_are_refused()
    {
        Assert.Equal("bad-condition", CodeOf(ScanCondition.Group(ScanOperator.Or, [])));
        Assert.Equal("too-many-conditions", CodeOf(Enumerable.Repeat(s_isNull, 101).Aggregate(static (a, b) => a.Or(b))));
        Assert.Equal("unknown-column", CodeOf(s_isNull.Or(s_isNull with { Column = "x" })));
        Assert.All(
            [
                s_isNull with { Literal = Datum.FromInt64(1) }, s_isNull.At("a"), s_inJson with { Literal = Datum.FromJson("null") },
                s_inJson with { Literal = Datum.FromJson("1e999") }, s_inJson with { Literal = Datum.FromJson(" 5") },
            ],
            static condition => Assert.Equal("wrong-type", CodeOf(condition)));
    }

    private static string? CodeOf(ScanCondition condition) => RowFilter.TryCreate(s_table, [condition], out _)?.Code;

    private static ScanCondition Any(Prng prng, int depth) => prng.Below(depth == 0 ? 3 : 6) switch
    {
        0 => s_isNull,
        1 => s_inJson,
        2 => new("n", ScanOperator.Equal, Datum.FromInt64(prng.Below(1000))),
        3 => Any(prng, depth - 1).And(Any(prng, depth - 1)),
        _ => Any(prng, depth - 1).Or(Any(prng, depth - 1)),
    };

    private static RowCheck CheckOf(ScanCondition condition) => RowCheck.Of(RowLayout.Of(s_table), condition, [Datum.FromInt64(7)]);

    private static ScanCondition Decode(byte[] bytes)
    {
        var reader = new CodecReader(bytes);
        return StoreCodec.ReadScanCondition(ref reader);
    }

    private static byte[] Encode(ScanCondition condition)
    {
        var writer = new CodecWriter();
        StoreCodec.Write(writer, condition);
        return writer.ToArray();
    }

    private static byte[] Encode(RowCheck check)
    {
        var writer = new CodecWriter();
        check.Write(writer);
        return writer.ToArray();
    }
}
