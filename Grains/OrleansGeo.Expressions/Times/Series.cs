namespace OrleansGeo.Expressions;

/// <summary>The table function <c>generate_series</c>, for numbers and timestamps.</summary>
internal static class Series
{
    private const string Name = "generate_series";

    public static void AddTo(FunctionCatalog catalog)
    {
        foreach (var type in new[] { SqlType.Integer, SqlType.BigInt })
        {
            catalog.AddTable(Name, [type, type], type, call => Integers(call[0].AsInt64, call[1].AsInt64, 1));
            catalog.AddTable(Name, [type, type, type], type, call => Integers(call[0].AsInt64, call[1].AsInt64, call[2].AsInt64));
        }

        var numeric = SqlType.Numeric;
        catalog.AddTable(Name, [numeric, numeric], numeric, call => Numerics(call[0].AsNumeric, call[1].AsNumeric, new(1, 0)));
        catalog.AddTable(Name, [numeric, numeric, numeric], numeric,
            call => Numerics(call[0].AsNumeric, call[1].AsNumeric, call[2].AsNumeric));
        foreach (var type in new[] { SqlType.Timestamp, SqlType.TimestampTz })
        {
            catalog.AddTable(Name, [type, type, SqlType.Interval], type,
                call => Timestamps(call[0].AsInt64, call[1].AsInt64, Interval.Of(call[2]), TimeFunctions.ZoneFor(type, call)));
        }
    }

    private static IEnumerable<SqlValue> Integers(long first, long last, long step)
    {
        var direction = Direction(Math.Sign(step));
        for (Int128 value = first; direction > 0 ? value <= last : value >= last; value += step)
        {
            yield return SqlValue.Int64((long)value);
        }
    }

    private static IEnumerable<SqlValue> Numerics(Numeric first, Numeric last, Numeric step)
    {
        if (!first.IsFinite || !last.IsFinite || !step.IsFinite)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "the bounds and the step of a series must be finite");
        }

        var direction = Direction(step.Unscaled.Sign);
        var scale = Math.Max(first.Scale, step.Scale);
        var addend = step.Round(scale).Unscaled;
        for (var value = first; value.CompareTo(last) * direction <= 0; value = new(value.Round(scale).Unscaled + addend, scale))
        {
            yield return value.ToValue();
        }
    }

    private static IEnumerable<SqlValue> Timestamps(long first, long last, Interval step, Zone zone)
    {
        var direction = Direction(Int128.Sign(step.Length));
        for (Int128 value = first; direction > 0 ? value <= last : value >= last; value = zone.AddWithoutBounds((long)value, step))
        {
            yield return SqlValue.Int64(Calendar.CheckedTimestamp(value));
        }
    }

    private static int Direction(int sign)
    {
        SqlException.ThrowIf(sign == 0, SqlStates.InvalidParameterValue, "step size cannot equal zero");
        return sign;
    }
}
