namespace OrleansGeo.Sql.Execution;

/// <summary>The sort key of a RANGE with an offset. It tells on which side of a bound a row lies.</summary>
internal sealed class RangeKey
{
    private readonly SortSlot _key;
    private readonly SqlType _type;
    private readonly Evaluator? _earlier;
    private readonly Evaluator? _later;

    public RangeKey(SortSlot key, SqlType type)
    {
        (_key, _type) = (key, type);
        if (type.Kind is TypeKind.Date or TypeKind.Timestamp or TypeKind.TimestampTz)
        {
            (_earlier, _later) = (CompileShift("-", type), CompileShift("+", type));
        }
    }

    /// <summary>Compares a row, in the order of the window, with the bound that is an offset away from the current row.</summary>
    public int Compare(SqlValue[] row, SqlValue[] current, SqlValue offset, bool isPreceding, EvaluationContext context)
    {
        var (value, origin) = (row[_key.Slot], current[_key.Slot]);
        if (value.IsNull || origin.IsNull)
        {
            return value.IsNull == origin.IsNull ? 0 : value.IsNull == _key.NullsFirst ? -1 : 1;
        }

        if (!IsValid(offset))
        {
            throw new SqlException(SqlStates.InvalidFrameOffset, "the offset of a frame must not be negative or NaN");
        }

        var order = CompareShifted(value, origin, offset, isPreceding == _key.Descending ? 1 : -1, context);
        return _key.Descending ? -order : order;
    }

    private static Evaluator CompileShift(string symbol, SqlType type) => ExpressionCompiler.Compile(
        new Resolver(new()).Operator(symbol, new ColumnRef(0, type), new ColumnRef(1, SqlType.Interval)), static column => column);

    private bool IsValid(SqlValue offset) => _type switch
    {
        { IsInteger: true } => offset.AsInt64 >= 0,
        { IsFloat: true } => offset.AsDouble >= 0,
        { Kind: TypeKind.Numeric } => offset.AsNumeric is { IsNaN: false, Sign: >= 0 },
        { Kind: TypeKind.Time } => Interval.Of(offset).Microseconds >= 0,
        _ => Interval.Of(offset).Length >= 0,
    };

    // An infinite offset from the opposite infinity gives NaN. PostgreSQL then takes every number as within the bound.
    private int CompareShifted(SqlValue value, SqlValue origin, SqlValue offset, int sign, EvaluationContext context)
    {
        switch (_type.Kind)
        {
            case TypeKind.Real or TypeKind.Double:
                var edge = origin.AsDouble + (sign * offset.AsDouble);
                return double.IsNaN(edge) && !double.IsNaN(origin.AsDouble) ? (double.IsNaN(value.AsDouble) ? 1 : 0)
                    : _key.Behavior.Compare(value, SqlValue.Double(edge));
            case TypeKind.Numeric:
                var sum = NumericArithmetic.Add(origin.AsNumeric, sign > 0 ? offset.AsNumeric : offset.AsNumeric.Negate());
                context.WorkBytes += origin.WorkBytes + offset.WorkBytes;
                return sum.IsNaN && !origin.AsNumeric.IsNaN ? (value.AsNumeric.IsNaN ? 1 : 0) : value.AsNumeric.CompareTo(sum);
            case TypeKind.Interval:
                return Interval.Of(value).Length.CompareTo(Interval.Of(origin).Length + (sign * Interval.Of(offset).Length));
            case TypeKind.Date or TypeKind.Timestamp or TypeKind.TimestampTz:
                var time = _type.Kind == TypeKind.Date ? Calendar.MidnightOf(value.AsInt64) : value.AsInt64;
                return time.CompareTo((sign > 0 ? _later : _earlier)!([origin, offset], context).AsInt64);
            default:
                Int128 distance = _type.Kind == TypeKind.Time ? Interval.Of(offset).Microseconds : offset.AsInt64;
                return ((Int128)value.AsInt64).CompareTo(origin.AsInt64 + (sign * distance));
        }
    }
}
