using System.Text;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Explaining;

/// <summary>Writes expressions for EXPLAIN. The text resembles SQL, and long lists are cut off.</summary>
internal sealed class ExpressionPrinter
{
    private const int ListLengthMax = 1000;

    private readonly Dictionary<int, string> _names = [];

    public ExpressionPrinter(PlanNode root)
    {
        // Inputs come first, so that a column that is only passed on has the name of its origin.
        var nodes = root.Descendants().Reverse().ToList();
        var qualifies = nodes.Count(node => node.Inputs.IsEmpty && node is not ValuesNode) > 1
            || nodes.Exists(node => node is InsertNode { Arbiters.IsEmpty: false } or MergeNode);
        foreach (var node in nodes.Where(node => node.Inputs.IsEmpty))
        {
            var table = (node as ScanNode)?.Alias ?? (node as CteScanNode)?.Name ?? (node as WorkTableNode)?.Name;
            foreach (var column in node.Columns)
            {
                _names.TryAdd(column.Id, qualifies && table is not null ? $"{table}.{column.Name}" : column.Name);
            }
        }

        foreach (var node in nodes)
        {
            var items = node switch { ProjectNode project => project.Items, AggregateNode aggregate => aggregate.Keys, _ => [] };
            foreach (var item in items.Where(item => item.Value is ColumnRef column && _names.ContainsKey(column.Column)))
            {
                _names.TryAdd(item.Column.Id, _names[((ColumnRef)item.Value).Column]);
            }

            foreach (var column in node.Columns)
            {
                _names.TryAdd(column.Id, column.Name is "" or "?column?" ? $"column{column.Id}" : column.Name);
            }
        }
    }

    private ExpressionPrinter(SqlTable table) => _names = table.Columns.Index().ToDictionary(one => one.Index, one => one.Item.Name);

    /// <summary>The subqueries that were printed so far. Their numbers count from 1.</summary>
    public List<Subquery> Subqueries { get; } = [];

    /// <summary>Writes a part of a key or index.</summary>
    public static string Print(SqlIndexColumn part, SqlTable table) =>
        new ExpressionPrinter(table).Operand(NormalForms.Of(part.ValueIn(table)));

    public static string Join(string separator, IEnumerable<string> items)
    {
        var text = new StringBuilder();
        foreach (var item in items)
        {
            text.Append(text.Length == 0 ? "" : separator);
            if (text.Length > ListLengthMax)
            {
                return text.Append("...").ToString();
            }

            text.Append(item);
        }

        return text.ToString();
    }

    public string Print(Expression expression) => expression switch
    {
        Constant constant => PrintConstant(constant),
        ColumnRef column => _names.GetValueOrDefault(column.Column, "?"),
        Parameter parameter => $"${parameter.Index + 1}",
        Prefilter prefilter => $"possibly({Print(prefilter.Condition)})",
        Comparison comparison => $"{Operand(comparison.Left)} {comparison.Operator.Symbol()} {Operand(comparison.Right)}",
        Junction junction =>
            Join(junction is And ? " AND " : " OR ", junction.Operands.Select(item => item is Junction ? Operand(item) : Print(item))),
        Not { Operand: IsNull test } => $"{Operand(test.Operand)} IS NOT NULL",
        Not not => $"NOT {Operand(not.Operand)}",
        IsNull test => $"{Operand(test.Operand)} IS NULL",
        IsDistinct test => $"{Operand(test.Left)} IS DISTINCT FROM {Operand(test.Right)}",
        InList list => Print($"{Operand(list.Operand)} IN ", list.Items),
        Quantified test => $"{Operand(test.Left)} {test.Operator.Symbol()} {(test.IsAll ? "ALL" : "ANY")} ({Print(test.Array)})",
        Cast cast when cast.ChangesCollation =>
            $"({Operand(cast.Operand)} COLLATE {cast.Type.Collation?.QuotedName ?? "\"default\""})",
        Cast cast => $"{Operand(cast.Operand)}::{cast.Type}",
        Call { Function.IsOperator: true, Arguments: [var left, var right] } call =>
            $"{Operand(left)} {call.Function.Name} {Operand(right)}",
        Call call => Print(call.Function.Name, call.Arguments),
        Case choice => $"CASE {(choice.Operand is null ? "" : $"{Operand(choice.Operand)} ")}"
            + $"{Join(" ", choice.Branches.Select(branch => $"WHEN {Print(branch.When)} THEN {Print(branch.Then)}"))} "
            + $"ELSE {Print(choice.Else)} END",
        ArrayConstructor array => $"ARRAY[{Join(", ", array.Elements.Select(Print))}]",
        Subquery query => PrintSubquery(query),
        TriggerCall call => call.IsBefore ? "before_triggers()" : "after_triggers()",
        RoutineCall call => Print(call.Target.Routine.Syntax.Name, call.Arguments),
        UnchangedRow row => Print("is_unchanged", row.Arguments),
        ParentRegion region => Print("region_of_parent", region.Arguments),
        FoldCall call => Print(call.Aggregate.Syntax.Name, [call.Arguments[0]]),
        GatewayCall call => Print(call.Function.Name, call.Arguments),
        SequenceCall { Field: SequenceField.Lastval } => "lastval()",
        SequenceCall { Field: SequenceField.Currval } call => Print("currval", [Constant.Unknown(call.Name)]),
        SequenceCall { Field: { } part } call =>
            Print(part == SequenceField.IsCalled ? "is_called" : "last_value", [Constant.Unknown(call.Name)]),
        SequenceCall call => Print(call.Arguments.IsEmpty ? "nextval" : "setval", [Constant.Unknown(call.Name), .. call.Arguments]),
        _ => Print(expression.GetType().Name.ToLowerInvariant(), expression.Children),
    };

    public string Print(string function, ImmutableArray<Expression> arguments) => $"{function}({Join(", ", arguments.Select(Print))})";

    public string Print(SortKey key) =>
        $"{Print(key.Value)}{(key.Descending ? " DESC" : "")}"
            + $"{(key.NullsFirst == key.Descending ? "" : key.NullsFirst ? " NULLS FIRST" : " NULLS LAST")}";

    public string Print(AggregateColumn aggregate)
    {
        var arguments = aggregate.Call.Arguments.IsEmpty ? "*" : Join(", ", aggregate.Call.Arguments.Select(Print));
        var order = aggregate.Order.IsEmpty ? "" : $" ORDER BY {Join(", ", aggregate.Order.Select(Print))}";
        return $"{aggregate.Call.Function.Name}({(aggregate.Distinct ? "DISTINCT " : "")}{arguments}{order})"
            + PrintFilter(aggregate.Filter);
    }

    public string Print(WindowColumn window) => Print(window.Aggregate?.Function.Name ?? window.Kind.Name(), window.Arguments)
        + PrintFilter(window.Filter) + (window.Frame == BoundFrame.Default ? "" : PrintFrame(window.Frame));

    private static string PrintConstant(Constant constant) => constant switch
    {
        { Value.IsNull: true } => "NULL",
        { Type.Kind: TypeKind.Boolean } => constant.Value.IsTrue ? "true" : "false",
        { Type: { IsInteger: true } or { IsFloat: true } or { Kind: TypeKind.Numeric } } =>
            ValueLimits.Excerpt(constant.Type.Format(constant.Value)),
        _ => Identifiers.QuoteText(ValueLimits.Excerpt(constant.Type.Format(constant.Value)).ReplaceLineEndings(" ")),
    };

    private string PrintFrame(BoundFrame bound)
    {
        var (unit, start, end, exclusion) = bound.Frame;
        var excluded = exclusion switch
        {
            FrameExclusion.NoOthers => "",
            FrameExclusion.CurrentRow => " EXCLUDE CURRENT ROW",
            FrameExclusion.Group => " EXCLUDE GROUP",
            _ => " EXCLUDE TIES",
        };
        return $" {unit.ToString().ToUpperInvariant()} BETWEEN {PrintBound(start, bound.Start)} AND {PrintBound(end, bound.End)}{excluded}";
    }

    private string PrintBound(FrameBound bound, Expression? offset) => bound == FrameBound.CurrentRow ? "CURRENT ROW"
        : $"{(offset is null ? "UNBOUNDED" : Operand(offset))} {(bound < FrameBound.CurrentRow ? "PRECEDING" : "FOLLOWING")}";

    private string PrintFilter(Expression? filter) => filter is null ? "" : $" FILTER (WHERE {Print(filter)})";

    private string Operand(Expression operand) =>
        operand is Comparison or Junction or Not or IsNull or IsDistinct or InList or Quantified or Call { Function.IsOperator: true }
            ? $"({Print(operand)})" : Print(operand);

    private string PrintSubquery(Subquery query)
    {
        var index = Subqueries.FindIndex(other => ReferenceEquals(other.Plan, query.Plan));
        if (index < 0)
        {
            index = Subqueries.Count;
            Subqueries.Add(query);
        }

        return query.Kind switch
        {
            SubqueryKind.Scalar => $"(subquery {index + 1})",
            SubqueryKind.Exists => $"EXISTS (subquery {index + 1})",
            SubqueryKind.Array => $"ARRAY(subquery {index + 1})",
            _ => $"ANY (subquery {index + 1}: {Print(query.Test!)})",
        };
    }
}
