using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Arrays are compared element by element. Here a null equals a null, and is greater than all other values.</summary>
/// <param name="arrayType">The type, without modifiers.</param>
/// <param name="element">The behavior of its elements.</param>
internal class ArrayBehavior(SqlType arrayType, TypeBehavior element) : TypeBehavior
{
    public override TypeCategory Category => TypeCategory.Array;

    public override char CategoryLetter => (arrayType.HasRecords ? TypeCategory.Record : Category).Letter();

    public override char Alignment => element.Alignment is 'd' ? 'd' : 'i';

    public override long CollationOid => element.CollationOid;

    public override DatumType Storage => element.Storage is DatumType.None or DatumType.Json ? DatumType.None : DatumType.Json;

    protected TypeBehavior Element => element;

    public static int CompareElements(TypeBehavior element, SqlValue left, SqlValue right) =>
        left.IsNull || right.IsNull ? left.IsNull.CompareTo(right.IsNull) : element.Compare(left, right);

    public override int Compare(SqlValue left, SqlValue right)
    {
        var (a, b) = (left.AsArray, right.AsArray);
        for (var i = 0; i < a.Length && i < b.Length; i++)
        {
            if (CompareElements(element, a[i], b[i]) is not 0 and var order)
            {
                return order;
            }
        }

        return (a.Length, left.LowerBound).CompareTo((b.Length, right.LowerBound));
    }

    public override int Hash(SqlValue value) =>
        value.AsArray.Aggregate(0, (hash, item) => HashCode.Combine(hash, item.IsNull ? 0 : element.Hash(item)));

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var work = 0L;
        return SqlValue.Array([.. ArrayText.Parse(text).Select(item =>
        {
            // A short text such as 1e100000 can be a large value.
            var value = item is null ? default : element.Parse(item, context);
            work += value.WorkBytes;
            ValueLimits.CheckArrayWork(work);
            return value;
        })]);
    }

    public override string Format(SqlValue value, EvaluationContext context) =>
        (value.LowerBound == 0 ? $"[0:{value.AsArray.Length - 1}]=" : "")
        + ArrayText.Format(value.AsArray.Select(item => item.IsNull ? null : element.Format(item, context)));

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        BinaryArray.Read(ref reader, arrayType, context);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => BinaryArray.Write(output, arrayType, value.AsArray);

    public override void Encode(CodecWriter writer, SqlValue value) =>
        writer.WriteList<SqlValue>(value.AsArray, (w, item) => w.WriteValue(arrayType.Element!, item));

    public override SqlValue Decode(ref CodecReader reader) => SqlValue.Array(reader.ReadArray((ref r) => r.ReadValue(arrayType.Element!)));

    public override void CheckColumn(SqlType type)
    {
        element.CheckColumn(type.Element!);
        base.CheckColumn(type);
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context)
    {
        var stored = column.Element;
        return SqlValue.Array(Array.ConvertAll(StoredJson.ElementsOf(value.AsJson(), stored.Storage), item => stored.ToSql(item, context)));
    }

    public override Datum? ToStored(SqlValue value, StoredType column) =>
        value.LowerBound == 0 ? null : StoredJson.OfArray(value.AsArray, column.Element);

    public override SqlException CannotStore(SqlValue value, StoredType column) => value.LowerBound == 0
        ? new(SqlStates.FeatureNotSupported, "a column cannot store an array that begins at 0; use a slice, such as TG_ARGV[0:]")
        : column.Element.RefusalOf(value.AsArray.First(item => column.Element.TryStore(item) is null));

    public override bool HasLimits(SqlType type) => true;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context)
    {
        var stored = column.Element;
        var items = StoredJson.ElementsOf(value.AsJson(), stored.Storage);
        return column.Store(SqlValue.Array(Array.ConvertAll(items, item => stored.ToSql(stored.Assign(item, context), context))));
    }

    public override bool Holds(SqlType type, SqlType other) =>
        other.Element is { } others && others.IsInteger == type.Element!.IsInteger && element.Holds(type.Element, others);
}
