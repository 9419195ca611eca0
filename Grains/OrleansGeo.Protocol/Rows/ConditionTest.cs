using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The conditions of REST as a compiled expression. They see more than SQL does, so their operands have other types: a time becomes a
/// count of nanoseconds, and JSON becomes the result of comparing it with the literal. Not thread-safe. Pure.
/// </summary>
internal sealed class ConditionTest
{
    private const long NanosPerSecond = 1_000_000_000;

    private readonly EvaluationContext _context = new();
    private readonly Func<RowCheck, Datum> _read;
    private readonly Evaluator _holds;

    /// <summary>Compiles conditions, all of which must hold.</summary>
    /// <param name="checks">The conditions.</param>
    /// <param name="read">Returns the column of a comparison in the current row.</param>
    public ConditionTest(ImmutableArray<RowCheck> checks, Func<RowCheck, Datum> read)
    {
        _read = read;
        _holds = ExpressionCompiler.Compile(And.Of(checks.Select(Translate)), static _ => -1);
    }

    public int Comparisons { get; private set; }

    /// <summary>Tests the current row. No condition has a negation, so an unknown result is as good as false.</summary>
    public bool Holds() => _holds([], _context).IsTrue;

    // A widened column has integers beside decimals.
    private static DatumType Widened(DatumType type) => type == DatumType.Int64 ? DatumType.Decimal : type;

    private static SqlValue NanosOf((long Seconds, int Nanos) time, int infinitySign) =>
        ((Int128)time.Seconds * NanosPerSecond) + time.Nanos + infinitySign is var nanos && nanos == (long)nanos
            ? Numeric.Small((long)nanos, 0)
            : new Numeric(nanos, 0).ToValue();

    // In the order of JSON values, every string is greater than every number. A comparison with a number must not find strings.
    private static SqlValue OrderOfJson(Datum value, RowCheck check) => value.Type != DatumType.Json ? SqlValue.Null
        : check.Path.IsEmpty || JsonPath.HaveSameType(value.AsJson(), check.Literal.AsJson())
            ? SqlValue.Int64(value.CompareTo(check.Literal))
        : check.Operator == ScanOperator.NotEqual ? SqlValue.Int64(1)
        : SqlValue.Null;

    private Expression Translate(RowCheck check)
    {
        if (check.Operator is ScanOperator.And or ScanOperator.Or)
        {
            return check.Operator == ScanOperator.And ? And.Of(check.Operands.Select(Translate)) : Or.Of(check.Operands.Select(Translate));
        }

        Comparisons++;
        if (check.Operator is ScanOperator.IsNull or ScanOperator.IsNotNull)
        {
            var isNull = new IsNull(new InputValue((_, _) => Read(check).IsNull ? SqlValue.Null : SqlValue.True, SqlType.Boolean));
            return check.Operator == ScanOperator.IsNull ? isNull : new Not(isNull);
        }

        var comparison = check.Operator switch
        {
            ScanOperator.Equal => ComparisonOperator.Equal,
            ScanOperator.NotEqual => ComparisonOperator.NotEqual,
            ScanOperator.Less => ComparisonOperator.Less,
            ScanOperator.LessOrEqual => ComparisonOperator.LessOrEqual,
            ScanOperator.Greater => ComparisonOperator.Greater,
            _ => ComparisonOperator.GreaterOrEqual,
        };
        if (check.DeclaredType is { } declared)
        {
            var column = new StoredType(check.Literal.Type, declared, IsDeclared: true);
            return new Comparison(
                comparison,
                new InputValue((_, _) => DeclaredComparison.ValueOf(column, Read(check), check.Path, _context), declared),
                new Constant(DeclaredComparison.ValueOf(column, check.Literal, check.Path, _context), declared));
        }

        if (check.Literal.Type == DatumType.Json)
        {
            var order = new InputValue((_, _) => OrderOfJson(Read(check), check), SqlType.BigInt);
            return new Comparison(comparison, order, new Constant(SqlValue.Int64(0), SqlType.BigInt));
        }

        var stored = StoredType.Of(Widened(check.Literal.Type));
        var type = stored.HasNanoseconds ? SqlType.Numeric : stored.Sql;
        return new Comparison(
            comparison, new InputValue((_, _) => ValueOf(Read(check), stored), type), new Constant(ValueOf(check.Literal, stored), type));
    }

    private Datum Read(RowCheck check)
    {
        var column = _read(check);
        return check.Path.IsEmpty ? column : column.Type == DatumType.Json ? JsonPath.Find(column.AsJson(), check.Path) : Datum.Null;
    }

    private SqlValue ValueOf(Datum value, StoredType type) => Widened(value.Type) != type.Storage ? SqlValue.Null : value.Type switch
    {
        DatumType.Int64 => Numeric.Small(value.AsInt64(), 0),
        DatumType.Timestamp => NanosOf(value.AsTimestamp(), value.InfinitySign),
        DatumType.DateTime => NanosOf(value.AsDateTime(), value.InfinitySign),
        _ => type.ToSql(value, _context),
    };
}
