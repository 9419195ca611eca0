namespace OrleansGeo.Localities;

/// <summary>
/// Finds the entries of a scan in an index whose parts have their own orders. The bounds of a scan are values, of which the first is the
/// least. So in a descending part they change places. Pure.
/// </summary>
internal static class OrderedSpans
{
    /// <summary>True if the first part in which the rows of a scan can differ descends.</summary>
    public static bool Descends(RowIndex index, ScanRequest scan) => index.OrderAt(FixedValues(scan).Length).IsDescending;

    /// <summary>Finds the keys of a scan whose values are valid. Returns null, or the error in its bounds.</summary>
    public static GeoError? TryFind(RowIndex index, ScanRequest scan, out KeySpan span)
    {
        var values = FixedValues(scan);
        var prefix = KeyOf(index, scan, values);
        var (from, to) = (Cut(index, scan.From, values.Length), Cut(index, scan.To, values.Length));
        span = new(prefix, prefix.PrefixEnd);
        if (!scan.KnowsIndex && (from?.Length != scan.From?.Length || to?.Length != scan.To?.Length))
        {
            return new(
                GeoErrorKind.Unprocessable, "mixed-order",
                $"the bounds reach into columns that the index {index.Spec.Name} has in different directions; give fewer values", "from");
        }

        // A bound that has lost values includes all keys with the others.
        var excludesFrom = scan.ExcludesFrom && from?.Length == scan.From?.Length;
        var includesTo = scan.IncludesTo || to?.Length != scan.To?.Length;
        var (lower, upper) = (Place(index, scan, from, values), Place(index, scan, to, values));
        if (lower == Position.After || upper == Position.Before || (lower == Position.Equal && excludesFrom)
            || (upper == Position.Equal && !includesTo))
        {
            span = new(prefix, prefix);
            return null;
        }

        var descends = index.OrderAt(values.Length).IsDescending;
        if (lower == Position.Within && KeyOf(index, scan, from!.Value) is var least)
        {
            span = from.Value[values.Length].IsNull ? span : PartOrder.WithoutNulls(prefix);
            span = descends ? span with { End = excludesFrom ? least : least.PrefixEnd }
                : span with { Start = excludesFrom ? least.PrefixEnd : least };
        }

        if (upper == Position.Within && KeyOf(index, scan, to!.Value) is var greatest)
        {
            span = descends ? span with { Start = includesTo ? greatest : greatest.PrefixEnd }
                : span with { End = includesTo ? greatest.PrefixEnd : greatest };
        }

        return null;
    }

    private static Key KeyOf(RowIndex index, ScanRequest scan, ImmutableArray<Datum> values)
    {
        var invalid = index.TryPrefix(values, "prefix", out var key, scan.KnowsIndex);
        Invariant.Holds(invalid is null);
        return key;
    }

    // The prefix, and the further values that both bounds share.
    private static ImmutableArray<Datum> FixedValues(ScanRequest scan)
    {
        var shared = scan is { From: { } from, To: { } to } ? from[..from.AsSpan().CommonPrefixLength(to.AsSpan())] : [];
        return shared.Length > scan.Prefix.Length && shared.AsSpan().StartsWith(scan.Prefix.AsSpan()) ? shared : scan.Prefix;
    }

    // The keys beyond a bound are one span only as far as its parts have one direction.
    private static ImmutableArray<Datum>? Cut(RowIndex index, ImmutableArray<Datum>? bound, int first)
    {
        for (var i = first + 1; i < bound?.Length; i++)
        {
            if (index.OrderAt(i).IsDescending != index.OrderAt(first).IsDescending)
            {
                return bound.Value[..i];
            }
        }

        return bound;
    }

    private static Position? Place(RowIndex index, ScanRequest scan, ImmutableArray<Datum>? bound, ImmutableArray<Datum> values)
    {
        for (var i = 0; i < Math.Min(bound?.Length ?? 0, values.Length); i++)
        {
            var order = KeyOf(index, scan, bound!.Value[..(i + 1)]).CompareTo(KeyOf(index, scan, values[..(i + 1)]));
            if (order != 0)
            {
                return order < 0 != index.OrderAt(i).IsDescending ? Position.Before : Position.After;
            }
        }

        return bound is null ? null : bound.Value.Length > values.Length ? Position.Within : Position.Equal;
    }

    // Where a bound lies, seen from the keys with the fixed values.
    private enum Position
    {
        Before,
        Equal,
        Within,
        After,
    }
}
