using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// The operators, functions and the aggregate of arrays. An array has one dimension; an empty one has none.
/// </summary>
internal static class ArrayFunctions
{
    private const FunctionTraits AcceptsNulls = FunctionTraits.AcceptsNulls;

    public static void AddTo(FunctionCatalog catalog)
    {
        AddShape(catalog);
        AddEdits(catalog);
        AddSearches(catalog);
        var (array, text) = (SqlType.AnyArray, SqlType.Text);
        catalog.Add("array_to_string", [array, text], text, Join);
        catalog.Add("array_to_string", [array, text, text], text, Join, AcceptsNulls);
        catalog.Add("string_to_array", [text, text], text.ToArray(), Split, AcceptsNulls);
        catalog.Add("string_to_array", [text, text, text], text.ToArray(), Split, AcceptsNulls);
        catalog.Add(new TableFunction("string_to_table", [text, text], text, AcceptsNulls, static call => ElementsOf(Split(call))));
        catalog.Add(new TableFunction("string_to_table", [text, text, text], text, AcceptsNulls, static call => ElementsOf(Split(call))));
        var numbers = SqlType.Integer.ToArray();
        catalog.Add("array_fill", [SqlType.AnyNonArray, numbers], array, Fill, AcceptsNulls);
        catalog.Add("array_fill", [SqlType.AnyNonArray, numbers, numbers], array, Fill, AcceptsNulls);
        catalog.Add("trim_array", [array, SqlType.Integer], array, Trim);
        catalog.AddTable("unnest", [array], SqlType.AnyElement, call => call[0].AsArray);
        catalog.AddAggregate("array_agg", [SqlType.AnyNonArray], array, _ => new Collected());
        catalog.AddUnsupported("array_agg", array);
    }

    private static void AddShape(FunctionCatalog catalog)
    {
        var (array, integer) = (SqlType.AnyArray, SqlType.Integer);
        catalog.Add("cardinality", array, integer, a => SqlValue.Int64(a.AsArray.Length));
        catalog.Add("array_ndims", array, integer, a => Bound(a, 1, 1));
        catalog.Add("array_lower", [array, integer], integer, call => Bound(call[0], call[1].AsInt64, call.LowerBoundOf(0)));
        catalog.Add("array_upper", [array, integer], integer,
            call => Bound(call[0], call[1].AsInt64, call.LowerBoundOf(0) + call[0].AsArray.Length - 1));
        catalog.Add("array_dims", [array], SqlType.Text, Dimensions);
        catalog.Add("array_length", array, integer, integer, (a, dimension) => Bound(a, dimension.AsInt64, a.AsArray.Length));
        catalog.AddTable("generate_subscripts", [array, integer], integer, Subscripts);
        catalog.AddTable("generate_subscripts", [array, integer, SqlType.Boolean], integer,
            call => call[2].IsTrue ? Subscripts(call).Reverse() : Subscripts(call));

        static IEnumerable<SqlValue> Subscripts(Invocation call) => Enumerable
            .Range(call.LowerBoundOf(0), call[1].AsInt64 == 1 ? call[0].AsArray.Length : 0).Select(static at => SqlValue.Int64(at));

        static SqlValue Bound(SqlValue a, long dimension, int bound) =>
            dimension == 1 && a.AsArray.Length > 0 ? SqlValue.Int64(bound) : default;
    }

    private static void AddEdits(FunctionCatalog catalog)
    {
        var (array, element) = (SqlType.AnyCompatibleArray, SqlType.AnyCompatible);
        AddWithOperator("array_append", [array, element], call => Concatenate(ElementsOf(call[0]), [call[1]], call[0]));
        AddWithOperator("array_prepend", [element, array], call => Concatenate([call[0]], ElementsOf(call[1]), call[1]));
        AddWithOperator("array_cat", [array, array], call => call[0].IsNull && call[1].IsNull ? default
            : Concatenate(ElementsOf(call[0]), ElementsOf(call[1]), ElementsOf(call[0]) is [] ? call[1] : call[0]));
        AddSearch(catalog, "array_remove", [array, element], array,
            (call, matches) => SqlValue.Array(Array.FindAll(call[0].AsArray, item => !matches(item)), call[0].LowerBound));
        AddSearch(catalog, "array_replace", [array, element, element], array, (call, matches) =>
        {
            ValueLimits.CheckLength(call[0].AsArray.Count(matches) * call[2].Bytes / 4);
            return SqlValue.Array(Array.ConvertAll(call[0].AsArray, item => matches(item) ? call[2] : item), call[0].LowerBound);
        });

        void AddWithOperator(string name, ImmutableArray<SqlType> parameters, FunctionBody body)
        {
            catalog.Add(name, parameters, array, body, AcceptsNulls);
            catalog.Add("||", parameters, array, body, AcceptsNulls);
        }
    }

    private static void AddSearches(FunctionCatalog catalog)
    {
        var (array, element, integer) = (SqlType.AnyCompatibleArray, SqlType.AnyCompatible, SqlType.Integer);
        AddSearch(catalog, "array_position", [array, element], integer, (call, matches) => Positions(call, matches).FirstOrDefault());
        AddSearch(catalog, "array_position", [array, element, integer], integer, (call, matches) =>
        {
            if (call[2].IsNull && call[0].AsArray.Length > 0)
            {
                throw new SqlException(SqlStates.NullNotAllowed, "initial position must not be null");
            }

            return Positions(call, matches).FirstOrDefault(position => position.AsInt64 >= call[2].AsInt64);
        });
        AddSearch(catalog, "array_positions", [array, element], integer.ToArray(),
            (call, matches) => SqlValue.Array([.. Positions(call, matches)]));

        ImmutableArray<SqlType> pair = [SqlType.AnyArray, SqlType.AnyArray];
        catalog.Add("@>", pair, SqlType.Boolean, call => SqlValue.Boolean(call[1].AsArray.All(MembershipIn(call, 0))));
        catalog.Add("<@", pair, SqlType.Boolean, call => SqlValue.Boolean(call[0].AsArray.All(MembershipIn(call, 1))));
        catalog.Add("&&", pair, SqlType.Boolean, call => SqlValue.Boolean(call[1].AsArray.Any(MembershipIn(call, 0))));
    }

    // The body gets a test for the elements that equal the second argument, which may be null.
    private static void AddSearch(
        FunctionCatalog catalog, string name, ImmutableArray<SqlType> parameters, SqlType result,
        Func<Invocation, Func<SqlValue, bool>, SqlValue> body) =>
        catalog.Add(name, parameters, result, call =>
        {
            var (behavior, sought) = (call.TypeOf(1).Behavior, call[1]);
            call.Context.Spend(ElementsOf(call[0]).Length * Numeric.ExtraWorkBytes(sought));
            return call[0].IsNull ? default : body(call, item => ArrayBehavior.CompareElements(behavior, item, sought) == 0);
        }, AcceptsNulls);

    private static IEnumerable<SqlValue> Positions(Invocation call, Func<SqlValue, bool> matches) => call[0].AsArray.Index()
        .Where(entry => matches(entry.Item)).Select(entry => SqlValue.Int64(entry.Index + call.LowerBoundOf(0)));

    // A null is a member of no array.
    private static Func<SqlValue, bool> MembershipIn(Invocation call, int index)
    {
        var behavior = call.TypeOf(index).Element!.Behavior;
        var members = call[index].AsArray.Where(item => !item.IsNull)
            .ToHashSet(EqualityComparer<SqlValue>.Create((a, b) => behavior.Compare(a, b) == 0, behavior.Hash));
        return item => !item.IsNull && members.Contains(item);
    }

    private static SqlValue[] ElementsOf(SqlValue array) => array.IsNull ? [] : array.AsArray;

    private static SqlValue Concatenate(SqlValue[] left, SqlValue[] right, SqlValue bounded)
    {
        ValueLimits.CheckArrayLength(left.Length + right.Length);
        return SqlValue.Array([.. left, .. right], bounded.LowerBound);
    }

    private static SqlValue Join(Invocation call)
    {
        if (call[0].IsNull || call[1].IsNull)
        {
            return default;
        }

        var (behavior, text, separator) = (call.TypeOf(0).Element!.Behavior, new StringBuilder(), "");
        var forNull = call.Count == 3 ? call[2].AsText : null;
        foreach (var item in call[0].AsArray)
        {
            if ((item.IsNull ? forNull : behavior.Format(item, call.Context)) is { } part)
            {
                ValueLimits.CheckLength((long)text.Length + separator.Length + part.Length);
                text.Append(separator).Append(part);
                separator = call[1].AsText;
            }
        }

        return SqlValue.Text(text.ToString());
    }

    private static SqlValue Split(Invocation call)
    {
        if (call[0].IsNull)
        {
            return default;
        }

        var (parts, forNull) = (new List<SqlValue>(), call.Count == 3 ? call[2].AsText : null);
        foreach (var part in PartsOf(call[0].AsText, call[1].AsText))
        {
            ValueLimits.CheckArrayLength(parts.Count + 1);
            parts.Add(part == forNull ? default : SqlValue.Text(part));
        }

        return SqlValue.Array([.. parts]);
    }

    private static SqlValue Dimensions(Invocation call)
    {
        var (first, length) = (call.LowerBoundOf(0), call[0].AsArray.Length);
        return length == 0 ? default : SqlValue.Text($"[{first}:{first + length - 1}]");
    }

    private static SqlValue Trim(Invocation call)
    {
        if (call[1].AsInt64 < 0 || call[1].AsInt64 > call[0].AsArray.Length)
        {
            throw new SqlException(SqlStates.ArraySubscriptError, $"the number of elements to trim must be 0 to {call[0].AsArray.Length}");
        }

        return SqlValue.Array(call[0].AsArray[..^(int)call[1].AsInt64]);
    }

    private static SqlValue Fill(Invocation call)
    {
        if (call.ToArray().Skip(1).Any(static list => list.IsNull || Array.Exists(list.AsArray, static one => one.IsNull)))
        {
            throw new SqlException(SqlStates.NullNotAllowed, "the lengths and lower bounds of an array must not be null");
        }

        var lengths = call[1].AsArray;
        if (call.Count > 2 && call[2].AsArray.Length != lengths.Length)
        {
            throw new SqlException(SqlStates.ArraySubscriptError, "an array needs one lower bound for each length");
        }

        if (lengths.Length > 1 || (call.Count > 2 && call[2].AsArray is [{ AsInt64: not 1 }]))
        {
            throw SqlException.Unsupported("an array that has several dimensions or does not begin at 1");
        }

        var length = lengths.FirstOrDefault().AsInt64;
        ValueLimits.CheckLength(length * call[0].Bytes / 4);
        SqlException.ThrowIf(length < 0, SqlStates.LimitExceeded, "the length of an array must not be negative");
        return SqlValue.Array([.. Enumerable.Repeat(call[0], ValueLimits.CheckArrayLength(length))]);
    }

    private static IEnumerable<string> PartsOf(string text, string? separator)
    {
        if (text.Length == 0)
        {
            return [];
        }

        if (separator is null)
        {
            return text.EnumerateRunes().Select(rune => rune.ToString());
        }

        if (separator.Length == 0)
        {
            return [text];
        }

        if ((long)text.Length * separator.Length > 16 * ValueLimits.StepsMax)
        {
            throw ValueLimits.TooManySteps("string_to_array");
        }

        return text.Split(separator, ValueLimits.ArrayLengthMax + 1);
    }

    private sealed class Collected : AggregateState
    {
        private readonly List<SqlValue> _elements = [];
        private long _bytes;

        public override long Bytes => base.Bytes + _bytes;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            ValueLimits.CheckArrayLength(_elements.Count + 1);
            _elements.Add(arguments[0]);
            _bytes += arguments[0].Bytes;
        }

        public override SqlValue Result() => _elements.Count == 0 ? default : SqlValue.Array([.. _elements]);
    }
}
