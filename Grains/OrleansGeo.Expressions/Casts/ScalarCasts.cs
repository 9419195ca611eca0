using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>The casts among numbers, among strings, and of booleans.</summary>
internal static class ScalarCasts
{
    public static void AddTo(FunctionCatalog catalog)
    {
        SqlType[] numbers = [SqlType.SmallInt, SqlType.Integer, SqlType.BigInt, SqlType.Numeric, SqlType.Real, SqlType.Double];
        foreach (var (i, from) in numbers.Index())
        {
            foreach (var (j, to) in numbers.Index().Where(other => other.Index != i))
            {
                var convert = j > i && from.SharesBehaviorWith(to) ? null : to.IsInteger ? ToInteger(from, IntegerBehavior.Of(to))
                    : to.IsFloat ? ToFloat(from, to) : ToNumeric(from);
                catalog.AddCast(from, to, j > i ? CastContext.Implicit : CastContext.Assignment, convert);
            }
        }

        SqlType[] strings = [SqlType.Text, SqlType.VarChar, SqlType.Char];
        foreach (var to in strings)
        {
            catalog.AddCast(SqlType.Boolean, to, CastContext.Assignment, (value, _) => SqlValue.Text(value.IsTrue ? "true" : "false"));
            foreach (var from in strings.Where(from => from != to))
            {
                catalog.AddCast(
                    from, to, CastContext.Implicit, from == SqlType.Char ? (value, _) => SqlValue.Text(value.AsText.TrimEnd(' ')) : null);
            }
        }

        catalog.AddCast(SqlType.Boolean, SqlType.Integer, CastContext.Explicit, null);
        catalog.AddCast(SqlType.Integer, SqlType.Boolean, CastContext.Explicit, (value, _) => SqlValue.Boolean(value.AsInt64 != 0));
    }

    private static Conversion ToInteger(SqlType from, IntegerBehavior to)
    {
        if (from.IsInteger)
        {
            return (value, _) => to.Checked(value.AsInt64);
        }

        if (from.IsFloat)
        {
            return (value, _) => value.AsDouble switch
            {
                > -1e19 and < 1e19 => to.Checked((Int128)Math.Round(value.AsDouble)),
                _ => throw to.OutOfRange(),
            };
        }

        return (value, _) => value.AsNumeric.Round(0) switch
        {
            { IsFinite: false } => throw new SqlException(SqlStates.FeatureNotSupported, "cannot convert NaN or infinity to an integer"),
            var whole when whole.Unscaled.GetBitLength() < 64 => to.Checked((long)whole.Unscaled),
            _ => throw to.OutOfRange(),
        };
    }

    private static Conversion ToFloat(SqlType from, SqlType to)
    {
        var (behavior, isReal) = (FloatBehavior.Of(to), to == SqlType.Real);
        if (from.IsInteger)
        {
            return isReal ? (value, _) => SqlValue.Double((float)value.AsInt64) : (value, _) => SqlValue.Double(value.AsInt64);
        }

        if (from.IsFloat)
        {
            return (value, _) => behavior.Checked(value.AsDouble, double.IsInfinity(value.AsDouble), value.AsDouble == 0);
        }

        // A real comes from the text, because a detour over double would round twice.
        return (value, context) => !isReal && Numeric.ScaleIfSmall(value) >= 0 ? SqlValue.Double(value.AsNumeric.ToDouble())
            : behavior.Parse(value.AsNumeric.ToString(), context);
    }

    private static Conversion ToNumeric(SqlType from)
    {
        if (from.IsInteger)
        {
            return (value, _) => Numeric.Small(value.AsInt64, 0);
        }

        // PostgreSQL keeps only the digits that each float of the type has for certain.
        var format = from == SqlType.Real ? "E5" : "E14";
        return (value, _) => Numeric.Parse(value.AsDouble.ToString(format, CultureInfo.InvariantCulture)).WithoutTrailingZeros().ToValue();
    }
}
