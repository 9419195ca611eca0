namespace OrleansGeo.Expressions;

/// <summary>The casts, the arithmetic and the aggregates of dates, times and intervals.</summary>
internal static class TimeOperators
{
    public static void AddTo(FunctionCatalog catalog)
    {
        AddCasts(catalog);
        AddDates(catalog);
        AddIntervals(catalog);
        foreach (var type in new[] { SqlType.Timestamp, SqlType.TimestampTz })
        {
            catalog.Add("-", type, type, SqlType.Interval, (a, b) => Interval.Between(a.AsInt64, b.AsInt64).ToValue());
        }

        AddShifts(catalog, SqlType.Timestamp, SqlType.Timestamp, Calendar.Add);
        AddShiftsInZone(catalog);
        AddShifts(catalog, SqlType.Time, SqlType.Time, (time, by) => Calendar.TimeOf(time + (by.Microseconds % Calendar.Day)));
        catalog.Add("-", SqlType.Time, SqlType.Time, SqlType.Interval, (a, b) => new Interval(0, 0, a.AsInt64 - b.AsInt64).ToValue());
        catalog.AddAggregate("sum", [SqlType.Interval], SqlType.Interval, _ => new IntervalSum(isAverage: false));
        catalog.AddAggregate("avg", [SqlType.Interval], SqlType.Interval, _ => new IntervalSum(isAverage: true));
    }

    private static void AddCasts(FunctionCatalog catalog)
    {
        var (local, instant) = (SqlType.Timestamp, SqlType.TimestampTz);
        catalog.AddCast(SqlType.Date, local, CastContext.Implicit, (date, _) => SqlValue.Int64(Calendar.MidnightOf(date.AsInt64)));
        catalog.AddCast(local, SqlType.Date, CastContext.Assignment, (value, _) => SqlValue.Int64(Calendar.DateOf(value.AsInt64)));
        catalog.AddCast(local, SqlType.Time, CastContext.Assignment,
            (value, _) => Calendar.IsInfinite(value.AsInt64) ? default : SqlValue.Int64(Calendar.TimeOf(value.AsInt64)));
        catalog.AddCast(SqlType.Date, instant, CastContext.Implicit,
            (date, context) => InstantOf(Calendar.MidnightOf(date.AsInt64), context));
        catalog.AddCast(instant, SqlType.Date, CastContext.Assignment,
            (value, context) => SqlValue.Int64(Calendar.DateOf(context.Times.Zone.ToLocal(value.AsInt64))));
        catalog.AddCast(instant, SqlType.Time, CastContext.Assignment, (value, context) => Calendar.IsInfinite(value.AsInt64)
            ? default
            : SqlValue.Int64(Calendar.TimeOf(value.AsInt64 + context.Times.Zone.OffsetAt(value.AsInt64))));
        catalog.AddCast(local, instant, CastContext.Implicit, (value, context) => InstantOf(value.AsInt64, context));
        catalog.AddCast(instant, local, CastContext.Assignment,
            (value, context) => SqlValue.Int64(context.Times.Zone.ToLocal(value.AsInt64)));
        catalog.AddCast(SqlType.Time, SqlType.Interval, CastContext.Implicit, (time, _) => new Interval(0, 0, time.AsInt64).ToValue());
        catalog.AddCast(SqlType.Interval, SqlType.Time, CastContext.Assignment,
            (interval, _) => SqlValue.Int64(Calendar.TimeOf(Interval.Of(interval).Microseconds)));
    }

    // Programs use the first and the last time for "always" and "never". Their instants can be compared, also if none can be stored.
    private static SqlValue InstantOf(long local, EvaluationContext context) =>
        SqlValue.Int64(Calendar.IsInfinite(local) ? local : (long)context.Times.Zone.ToInstantWithoutBounds(local));

    private static void AddDates(FunctionCatalog catalog)
    {
        var date = SqlType.Date;
        AddBothOrders(catalog, "+", date, SqlType.Integer, date, (a, days) => SqlValue.Int64(Calendar.AddDays(a.AsInt64, days.AsInt64)));
        catalog.Add("-", date, SqlType.Integer, date, (a, days) => SqlValue.Int64(Calendar.AddDays(a.AsInt64, -days.AsInt64)));
        catalog.Add("-", date, date, SqlType.Integer, (a, b) =>
        {
            if (Calendar.IsInfinite(a.AsInt64) || Calendar.IsInfinite(b.AsInt64))
            {
                throw new SqlException(SqlStates.DatetimeOverflow, "cannot subtract infinite dates");
            }

            return SqlValue.Int64(a.AsInt64 - b.AsInt64);
        });
        AddBothOrders(catalog, "+", date, SqlType.Time, SqlType.Timestamp,
            (a, time) => SqlValue.Int64(Calendar.Add(Calendar.MidnightOf(a.AsInt64), new(0, 0, time.AsInt64))));
        AddShifts(catalog, date, SqlType.Timestamp, (day, by) => Calendar.Add(Calendar.MidnightOf(day), by));
    }

    private static void AddIntervals(FunctionCatalog catalog)
    {
        var interval = SqlType.Interval;
        catalog.Add("-", interval, interval, a => Interval.Of(a).Negate().ToValue());
        catalog.Add("+", interval, interval, interval, (a, b) => Interval.Of(a).Add(Interval.Of(b)).ToValue());
        catalog.Add("-", interval, interval, interval, (a, b) => Interval.Of(a).Subtract(Interval.Of(b)).ToValue());
        AddBothOrders(catalog, "*", interval, SqlType.Double, interval, (a, b) => Interval.Of(a).Multiply(b.AsDouble).ToValue());
        catalog.Add("/", interval, SqlType.Double, interval, (a, b) => Interval.Of(a).Divide(b.AsDouble).ToValue());
    }

    private static void AddShifts(FunctionCatalog catalog, SqlType type, SqlType result, Func<long, Interval, long> add)
    {
        AddBothOrders(catalog, "+", type, SqlType.Interval, result, (a, by) => SqlValue.Int64(add(a.AsInt64, Interval.Of(by))));
        catalog.Add("-", type, SqlType.Interval, result, (a, by) => SqlValue.Int64(add(a.AsInt64, Interval.Of(by).Negate())));
    }

    private static void AddShiftsInZone(FunctionCatalog catalog)
    {
        var (instant, interval) = (SqlType.TimestampTz, SqlType.Interval);
        catalog.Add("+", [instant, interval], instant, call => Shift(call, 0, Interval.Of(call[1])), FunctionTraits.ReadsZone);
        catalog.Add("+", [interval, instant], instant, call => Shift(call, 1, Interval.Of(call[0])), FunctionTraits.ReadsZone);
        catalog.Add("-", [instant, interval], instant, call => Shift(call, 0, Interval.Of(call[1]).Negate()), FunctionTraits.ReadsZone);

        static SqlValue Shift(Invocation call, int index, Interval by) =>
            SqlValue.Int64(call.Context.Times.Zone.Add(call[index].AsInt64, by));
    }

    private static void AddBothOrders(
        FunctionCatalog catalog, string symbol, SqlType left, SqlType right, SqlType result, Func<SqlValue, SqlValue, SqlValue> body)
    {
        catalog.Add(symbol, left, right, result, body);
        catalog.Add(symbol, right, left, result, (a, b) => body(b, a));
    }

    private sealed class IntervalSum(bool isAverage) : AggregateState
    {
        private Interval _sum;
        private long _count;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            if (!arguments[0].IsNull)
            {
                _sum = _sum.Add(Interval.Of(arguments[0]));
                _count++;
            }
        }

        public override bool CanAbsorb => true;

        public override void Absorb(AggregateState later)
        {
            var other = (IntervalSum)later;
            (_sum, _count) = (_sum.Add(other._sum), _count + other._count);
        }

        public override SqlValue Result() => _count == 0 ? default : (isAverage ? _sum.Divide(_count) : _sum).ToValue();
    }
}
