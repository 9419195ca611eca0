using System.Buffers;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// Records are compared field by field. Here a null equals a null, and is greater than all other values. No record is stored, or sent to
/// another node.
/// </summary>
internal sealed class RecordBehavior : TypeBehavior
{
    private static readonly SearchValues<char> s_needsQuotes = SearchValues.Create(" \t\n\r\v\f(),\"\\");

    public override TypeCategory Category => TypeCategory.Record;

    public override char Alignment => 'd';

    // As in PostgreSQL, the shapes must agree only up to the field that decides.
    public override int Compare(SqlValue left, SqlValue right)
    {
        var (a, b) = (RecordValue.Of(left), RecordValue.Of(right));
        for (var i = 0; i < a.Values.Length && i < b.Values.Length; i++)
        {
            var (type, other) = (a.Shape.Fields[i].Type, b.Shape.Fields[i].Type);
            if (!type.HasKindOf(other))
            {
                throw new SqlException(
                    SqlStates.DatatypeMismatch, $"cannot compare rows whose field {i + 1} has the types {type.Name} and {other.Name}");
            }

            if (type.Collation != other.Collation)
            {
                throw UndecidedOrder.Error("string comparison");
            }

            if (ArrayBehavior.CompareElements(type.Behavior, a.Values[i], b.Values[i]) is not 0 and var order)
            {
                return order;
            }
        }

        if (a.Values.Length != b.Values.Length)
        {
            throw new SqlException(SqlStates.DatatypeMismatch, "cannot compare rows with different numbers of fields");
        }

        return 0;
    }

    public override int Hash(SqlValue value) => RecordValue.Of(value).Members
        .Aggregate(0, static (hash, one) => HashCode.Combine(hash, one.Value.IsNull ? 0 : one.Field.Type.Hash(one.Value)));

    public override SqlValue Parse(string text, EvaluationContext context) => throw NoInput();

    public override string Format(SqlValue value, EvaluationContext context)
    {
        var (text, separator) = (new StringBuilder("("), "");
        foreach (var (field, item) in RecordValue.Of(value).Members)
        {
            text.Append(separator).AppendBounded(item.IsNull ? "" : Quote(field.Type.Format(item, context)));
            separator = ",";
        }

        return text.Append(')').ToString();
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => throw NoInput();

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        var (record, bytes) = (RecordValue.Of(value), new ArrayBufferWriter<byte>());
        output.WriteNumber(record.Values.Length);
        foreach (var (field, item) in record.Members)
        {
            bytes.ResetWrittenCount();
            bytes.WriteNumber(TypeNames.Oid(field.Type));
            bytes.WriteBinaryField(field.Type, item);
            output.Write(bytes.WrittenSpan);
        }
    }

    public override void Encode(CodecWriter writer, SqlValue value) => throw new InvalidOperationException("A fragment has a record.");

    public override SqlValue Decode(ref CodecReader reader) => throw new CodecException("a fragment cannot have a record");

    private static string Quote(string text) => text.Length > 0 && !text.AsSpan().ContainsAny(s_needsQuotes) ? text
        : $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static SqlException NoInput() => SqlException.Unsupported("the input of a value of the type record");
}
