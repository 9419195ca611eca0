using System.Buffers;

namespace OrleansGeo.Expressions;

internal sealed class BooleanBehavior : TypeBehavior
{
    public override TypeCategory Category => TypeCategory.Boolean;

    public override int Length => 1;

    public override DatumType Storage => DatumType.Bool;

    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => (int)value.AsInt64;

    public override SqlValue Parse(string text, EvaluationContext context) =>
        text.AsSpan().Trim(NumericText.Spaces).ToString().ToLowerInvariant() switch
        {
            "t" or "tr" or "tru" or "true" or "y" or "ye" or "yes" or "on" or "1" => SqlValue.True,
            "f" or "fa" or "fal" or "fals" or "false" or "n" or "no" or "of" or "off" or "0" => SqlValue.False,
            _ => throw InvalidText("boolean", text),
        };

    public override string Format(SqlValue value, EvaluationContext context) => value.IsTrue ? "t" : "f";

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => SqlValue.Boolean(reader.Read<byte>() != 0);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteNumber((byte)(value.IsTrue ? 1 : 0));

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Boolean(reader.ReadInt64() != 0);

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Boolean(value.AsBool());

    public override Datum? ToStored(SqlValue value, StoredType column) => Datum.FromBool(value.IsTrue);
}
