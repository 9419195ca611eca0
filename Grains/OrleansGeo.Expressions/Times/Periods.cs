namespace OrleansGeo.Expressions;

/// <summary>The predicate OVERLAPS. A period contains its start, and not its end.</summary>
internal static class Periods
{
    public static void AddTo(FunctionCatalog catalog)
    {
        foreach (var type in (SqlType[])[SqlType.Time, SqlType.Timestamp, SqlType.TimestampTz])
        {
            var plus = (ScalarFunction)catalog.Find("+").First(one => one.Parameters.SequenceEqual([type, SqlType.Interval]));
            SqlType[] ends = [type, SqlType.Interval];
            foreach (var (first, second) in ends.SelectMany(_ => ends, static (a, b) => (a, b)))
            {
                var traits = FunctionTraits.AcceptsNulls;
                if (type == SqlType.TimestampTz && (first != type || second != type))
                {
                    traits |= FunctionTraits.Stable | FunctionTraits.ReadsZone;
                }

                catalog.Add(new ScalarFunction("overlaps", [type, first, type, second], SqlType.Boolean, traits,
                    written => call => Overlaps(Read(written, call, 0, plus), Read(written, call, 2, plus))));
            }
        }
    }

    // The earlier time is the start. If only one time is known, it is the start.
    private static (long? Start, long? End) Read(Call written, Invocation call, int index, ScalarFunction plus)
    {
        var (a, b) = (call[index], call[index + 1]);
        if (call.TypeOf(index + 1).Kind == TypeKind.Interval)
        {
            var sum = new Call(plus, written.Arguments.Slice(index, 2), plus.Result);
            b = a.IsNull || b.IsNull ? default : plus.CreateBody(sum)(new([a, b], sum.Arguments, sum.Type, call.Context));
        }

        return (a.IsNull, b.IsNull) switch
        {
            (true, true) => (null, null),
            (true, false) => (b.AsInt64, null),
            (false, true) => (a.AsInt64, null),
            _ => (Math.Min(a.AsInt64, b.AsInt64), Math.Max(a.AsInt64, b.AsInt64)),
        };
    }

    private static SqlValue Overlaps((long? Start, long? End) a, (long? Start, long? End) b)
    {
        if ((a.Start > b.Start && a.Start < b.End) || (b.Start > a.Start && b.Start < a.End))
        {
            return SqlValue.True;
        }

        return a.End is null || b.End is null ? default : SqlValue.Boolean(a.Start == b.Start);
    }
}
