using System.Buffers;

namespace OrleansGeo.Expressions;

internal sealed class JsonbBehavior : TypeBehavior
{
    public const byte BinaryVersion = 1;

    public override DatumType Storage => DatumType.Json;

    public override int Compare(SqlValue left, SqlValue right) => JsonOrder.Compare(Jsonb.Of(left), Jsonb.Of(right));

    public override int Hash(SqlValue value) => JsonOrder.Hash(Jsonb.Of(value));

    public override SqlValue Parse(string text, EvaluationContext context) => JsonParser.Parse(text).ToValue();

    public override string Format(SqlValue value, EvaluationContext context) => JsonText.Format(Jsonb.Of(value));

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context)
    {
        if (reader.Read<byte>() is var version and not BinaryVersion)
        {
            throw WireReader.Malformed($"unsupported jsonb version number {version}");
        }

        return Parse(reader.ReadText(), context);
    }

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        output.WriteNumber(BinaryVersion);
        output.WriteText(JsonText.Format(Jsonb.Of(value)));
    }

    public override void Encode(CodecWriter writer, SqlValue value) => writer.WriteUtf16(JsonText.Format(Jsonb.Of(value)));

    public override SqlValue Decode(ref CodecReader reader)
    {
        var text = reader.ReadUtf16();
        return ValueCodec.Checked(() => JsonParser.ParseStored(text).ToValue());
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) =>
        JsonParser.ParseStored(value.AsJson()).ToValue();

    public override Datum? ToStored(SqlValue value, StoredType column) => StoredJson.Of(JsonText.Format(Jsonb.Of(value)));

    public override SqlException CannotStore(SqlValue value, StoredType column) =>
        new(SqlStates.LimitExceeded, $"stored JSON has at most {DatumJson.DepthMax} levels, and no very long numbers");

    public override void CheckNew(Datum value)
    {
        if (StoredJson.HasZero(value.AsJson()))
        {
            throw JsonParser.ZeroRefusal();
        }
    }
}
