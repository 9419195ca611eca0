namespace OrleansGeo.Expressions;

/// <summary>The variance and the standard deviation, of a population and of a sample.</summary>
internal static class VarianceAggregates
{
    public static void AddTo(FunctionCatalog catalog)
    {
        (string Name, bool IsSample, bool IsRoot)[] forms =
        [
            ("var_pop", false, false), ("var_samp", true, false), ("variance", true, false),
            ("stddev_pop", false, true), ("stddev_samp", true, true), ("stddev", true, true),
        ];
        foreach (var (name, isSample, isRoot) in forms)
        {
            foreach (var type in (SqlType[])[SqlType.SmallInt, SqlType.Integer, SqlType.BigInt, SqlType.Numeric])
            {
                catalog.AddAggregate(name, [type], SqlType.Numeric, _ => new ExactState(type.IsInteger, isSample, isRoot));
            }

            catalog.AddAggregate(name, [SqlType.Real], SqlType.Double, _ => new FloatState(isSample, isRoot));
            catalog.AddAggregate(name, [SqlType.Double], SqlType.Double, _ => new FloatState(isSample, isRoot));
        }
    }

    private sealed class ExactState(bool isInteger, bool isSample, bool isRoot) : AggregateState
    {
        private long _count;
        private Numeric _sum;
        private Numeric _squares;

        public override long Bytes => 128 + (_squares.Unscaled.GetBitLength() / 4);

        public override bool CanAbsorb => true;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            if (!arguments[0].IsNull)
            {
                var value = isInteger ? new(arguments[0].AsInt64, 0) : arguments[0].AsNumeric;
                Add(1, value, Square(value));
            }
        }

        public override void Absorb(AggregateState later)
        {
            var other = (ExactState)later;
            Add(other._count, other._sum, other._squares);
        }

        public override SqlValue Result()
        {
            var freedom = _count - (isSample ? 1 : 0);
            if (freedom <= 0 || !_squares.IsFinite)
            {
                return freedom <= 0 ? default : Numeric.NaN.ToValue();
            }

            var spread = NumericArithmetic.Add(_squares with { Unscaled = _squares.Unscaled * _count }, Square(_sum).Negate());
            if (spread.IsZero)
            {
                return Numeric.Small(0, 0);
            }

            var variance = NumericArithmetic.Divide(spread, new((Int128)_count * freedom, 0));
            return (isRoot ? NumericPowers.Sqrt(variance, variance.Scale) : variance).ToValue();
        }

        private static Numeric Square(Numeric value) =>
            value.IsFinite ? new(value.Unscaled * value.Unscaled, 2 * value.Scale) : Numeric.NaN;

        private void Add(long count, Numeric sum, Numeric squares) =>
            (_count, _sum, _squares) = (_count + count, NumericArithmetic.Add(_sum, sum), NumericArithmetic.Add(_squares, squares));
    }

    /// <summary>Uses the updates of Youngs and Cramer, as PostgreSQL does, so that both round in the same way.</summary>
    private sealed class FloatState(bool isSample, bool isRoot) : AggregateState
    {
        private double _count;
        private double _sum;
        private double _deviations;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            if (arguments[0].IsNull)
            {
                return;
            }

            var (value, wasFinite) = (arguments[0].AsDouble, double.IsFinite(_sum));
            (_count, _sum) = (_count + 1, _sum + value);
            var distance = (value * _count) - _sum;
            _deviations += _count > 1 ? distance * distance / (_count * (_count - 1)) : 0;
            if (!wasFinite || !double.IsFinite(value))
            {
                _deviations = double.NaN;
            }
            else if (double.IsInfinity(_sum) || double.IsInfinity(_deviations))
            {
                throw new SqlException(SqlStates.NumericOutOfRange, "value out of range: overflow");
            }
        }

        public override SqlValue Result() => _count - (isSample ? 1 : 0) is > 0 and var freedom
            ? SqlValue.Double(isRoot ? Math.Sqrt(_deviations / freedom) : _deviations / freedom)
            : default;
    }
}
