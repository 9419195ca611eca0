using System.Buffers;
using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>
/// JSON that keeps its text. PostgreSQL cannot compare it. Here it compares as jsonb, because programs rely on that from the time when
/// both were one type.
/// </summary>
internal sealed class JsonBehavior : TypeBehavior
{
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = Jsonb.DepthMax };

    public override DatumType Storage => DatumType.Json;

    /// <summary>Checks only the syntax, so it allows any number and any escape.</summary>
    public static JsonElement Read(string text)
    {
        try
        {
            return JsonElement.Parse(text, s_options);
        }
        catch (Exception failure) when (failure is JsonException or ArgumentException)
        {
            // This parser knows the place of the mistake, and tells it from too many levels.
            JsonParser.ParseStored(text);
            throw InvalidText("json", text);
        }
    }

    public override int Compare(SqlValue left, SqlValue right) =>
        JsonOrder.Compare(JsonParser.ParseStored(left.AsText), JsonParser.ParseStored(right.AsText));

    public override int Hash(SqlValue value) => JsonOrder.Hash(JsonParser.ParseStored(value.AsText));

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        Read(text);
        return SqlValue.Text(text);
    }

    public override string Format(SqlValue value, EvaluationContext context) => value.AsText;

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => Parse(reader.ReadText(), context);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => output.WriteText(value.AsText);

    public override void Encode(CodecWriter writer, SqlValue value) => writer.WriteUtf16(value.AsText);

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Text(reader.ReadUtf16());

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Text(value.AsJson());

    public override Datum? ToStored(SqlValue value, StoredType column) =>
        DatumText.IsWellFormed(value.AsText) ? Datum.FromJson(value.AsText) : null;

    // Keys and conditions need a canonical form.
    public override void CheckNew(Datum value)
    {
        if (!DatumJson.TryGetText(Read(value.AsJson()), ValueForm.Verbatim, out _, out var why))
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a column cannot hold the value: {why}");
        }
    }
}
