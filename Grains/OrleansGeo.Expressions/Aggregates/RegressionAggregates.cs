namespace OrleansGeo.Expressions;

/// <summary>The statistics of two variables. The first argument is the dependent one, y.</summary>
internal static class RegressionAggregates
{
    public static void AddTo(FunctionCatalog catalog)
    {
        (string Name, Func<Sums, double?> Finish)[] forms =
        [
            ("regr_sxx", static s => s.Xx),
            ("regr_syy", static s => s.Yy),
            ("regr_sxy", static s => s.Xy),
            ("regr_avgx", static s => s.X / s.Count),
            ("regr_avgy", static s => s.Y / s.Count),
            ("regr_slope", static s => s.Xx == 0 ? null : s.Xy / s.Xx),
            ("regr_intercept", static s => s.Xx == 0 ? null : (s.Y - (s.X * s.Xy / s.Xx)) / s.Count),
            ("regr_r2", static s => s.Xx == 0 ? null : s.Yy == 0 ? 1 : s.Xy * s.Xy / (s.Xx * s.Yy)),
            ("covar_pop", static s => s.Xy / s.Count),
            ("covar_samp", static s => s.Count < 2 ? null : s.Xy / (s.Count - 1)),
            ("corr", static s => s.Xx == 0 || s.Yy == 0 ? null : s.Xy / Math.Sqrt(s.Xx * s.Yy)),
        ];
        ImmutableArray<SqlType> pair = [SqlType.Double, SqlType.Double];
        catalog.AddAggregate("regr_count", pair, SqlType.BigInt, static _ => new State(static sums => SqlValue.Int64(sums.Count)));
        foreach (var (name, finish) in forms)
        {
            catalog.AddAggregate(name, pair, SqlType.Double,
                _ => new State(sums => sums.Count > 0 && finish(sums) is { } result ? SqlValue.Double(result) : default));
        }
    }

    /// <summary>The sums of the values, and those of the products of their distances from the averages.</summary>
    private sealed record Sums(long Count, double X, double Y, double Xx, double Yy, double Xy)
    {
        public bool IsFinite => double.IsFinite(Xx) && double.IsFinite(Yy) && double.IsFinite(Xy);
    }

    /// <summary>Uses the updates of Youngs and Cramer, as PostgreSQL does, so that both round in the same way.</summary>
    private sealed class State(Func<Sums, SqlValue> finish) : AggregateState
    {
        private Sums _sums = new(0, 0, 0, 0, 0, 0);

        public override long Bytes => 128;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            if (arguments[0].IsNull || arguments[1].IsNull)
            {
                return;
            }

            var (y, x, old) = (arguments[0].AsDouble, arguments[1].AsDouble, _sums);
            var (count, sumX, sumY) = (old.Count + 1, old.X + x, old.Y + y);
            var (dx, dy) = ((x * count) - sumX, (y * count) - sumY);
            var scale = count > 1 ? 1 / ((double)count * old.Count) : 0;
            _sums = new(count, sumX, sumY, old.Xx + (dx * dx * scale), old.Yy + (dy * dy * scale), old.Xy + (dx * dy * scale));
            if (old.IsFinite && !_sums.IsFinite && double.IsFinite(x) && double.IsFinite(y))
            {
                throw new SqlException(SqlStates.NumericOutOfRange, "value out of range: overflow");
            }
        }

        public override SqlValue Result() => finish(_sums);
    }
}
