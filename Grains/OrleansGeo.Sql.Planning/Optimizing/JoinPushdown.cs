using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Moves conditions through joins, carries equalities across them, and makes outer joins inner where nulls cannot survive. It turns a left
/// join into an anti join if the filter rejects all matched rows.
/// </summary>
internal static class JoinPushdown
{
    /// <summary>Moves the parts of a join's own condition that concern one side.</summary>
    public static PlanNode PlaceCondition(JoinNode join)
    {
        var conjuncts = Conjuncts.Of(join.Condition);
        if (join.Kind is JoinKind.Inner or JoinKind.Full)
        {
            return join.Kind == JoinKind.Full ? join : FilterPushdown.Place(join with { Condition = null }, conjuncts);
        }

        var left = join.Left.ColumnIds();
        var forRight = Conjuncts.MakeMovable(conjuncts.Where(item => !item.Reads(left)));
        var kept = conjuncts.Where(item => item.Reads(left) || !item.IsMovable()).OrderBy(item => !item.IsMovable());
        return join with { Right = FilterPushdown.Sink(join.Right, forRight), Condition = Conjuncts.Combine(kept) };
    }

    public static PlanNode Sink(JoinNode join, List<Expression> conjuncts)
    {
        var (left, right) = (join.Left.ColumnIds(), join.Right.ColumnIds());
        var stricter = (join.Kind, Rejects(conjuncts, left), Rejects(conjuncts, right)) switch
        {
            (JoinKind.Left, _, true) => join with { Kind = JoinKind.Inner },
            (JoinKind.Full, true, _) => join with { Kind = JoinKind.Left },
            (JoinKind.Full, _, true) => new JoinNode(JoinKind.Left, join.Right, join.Left, join.Condition),
            _ => null,
        };
        if (stricter is not null || join.Kind == JoinKind.Full)
        {
            return stricter is null ? SinkIntoFull(join, conjuncts) : FilterPushdown.Sink(PlaceCondition(stricter), conjuncts);
        }

        if (join.Kind == JoinKind.Left && conjuncts.Exists(item => RejectsPairs(item, join)) && !join.HasEffects())
        {
            return FilterPushdown.Sink(AsAnti(join), conjuncts.FindAll(item => !RejectsPairs(item, join)));
        }

        var own = Conjuncts.Of(join.Condition);
        if (join.Kind == JoinKind.Inner)
        {
            List<Expression> all = [.. own, .. conjuncts];
            all.AddRange(Derive(conjuncts, all, id => left.Contains(id) || right.Contains(id)));
            return new JoinNode(
                JoinKind.Inner,
                FilterPushdown.Sink(join.Left, all.FindAll(item => !item.Reads(right))),
                FilterPushdown.Sink(join.Right, all.FindAll(item => item.Reads(right) && !item.Reads(left))),
                Conjuncts.Combine(all.Where(item => item.Reads(right) && item.Reads(left))));
        }

        var forLeft = conjuncts.FindAll(item => !item.Reads(right));
        var forRight = Derive(forLeft, own, id => left.Contains(id) || right.Contains(id)).FindAll(item => item.Reads(right));
        return Conjuncts.Attach(
            join with { Left = FilterPushdown.Sink(join.Left, forLeft), Right = FilterPushdown.Sink(join.Right, forRight) },
            conjuncts.FindAll(item => item.Reads(right)));
    }

    public static PlanNode Sink(ApplyNode apply, List<Expression> conjuncts)
    {
        var right = apply.Right.ColumnIds();
        var (forRight, left) = (conjuncts.FindAll(item => item.Reads(right)), conjuncts.FindAll(item => !item.Reads(right)));
        apply = apply with { Left = FilterPushdown.Sink(apply.Left, left) };
        return apply.Kind == JoinKind.Inner || (apply.Kind == JoinKind.Left && Rejects(forRight, right))
            ? apply with { Kind = JoinKind.Inner, Right = FilterPushdown.Sink(apply.Right, forRight) }
            : Conjuncts.Attach(apply, forRight);
    }

    /// <summary>Moves a condition on <c>coalesce(a, b)</c> to both sides of a full join by <c>a = b</c>, as USING writes it.</summary>
    private static PlanNode SinkIntoFull(JoinNode join, List<Expression> conjuncts)
    {
        var (left, right) = (join.Left.ColumnIds(), join.Right.ColumnIds());
        var keys = Conjuncts.FindKeys(Conjuncts.Of(join.Condition), left.Contains, right.Contains)
            .Where(key => key.Left.IsNullFor(left) && key.Right.IsNullFor(right) && !key.Left.Type.HasLooseEquality)
            .ToList();
        var sides = conjuncts.ConvertAll(item =>
            (Whole: item, Left: ForSide(item, static key => key.Left), Right: ForSide(item, static key => key.Right)));
        var moves = sides.ToLookup(item => !item.Left.Reads(right) && !item.Right.Reads(left) && item.Whole.IsRepeatable()
            && item.Left.IsMovable() && item.Right.IsMovable() && !FilterPushdown.TellsEqualValuesApart(item.Whole));
        var filtered = join with
        {
            Left = FilterPushdown.Sink(join.Left, [.. moves[true].Select(static item => item.Left)]),
            Right = FilterPushdown.Sink(join.Right, [.. moves[true].Select(static item => item.Right)]),
        };
        return Conjuncts.Attach(filtered, [.. moves[false].Select(static item => item.Whole)]);

        Expression ForSide(Expression condition, Func<EquiJoin, Expression> side) => condition.Rewrite(node =>
            node is Coalesce { Children: [var a, var b] } && a.Type.Collation == node.Type.Collation && b.Type.Collation == a.Type.Collation
                ? keys.Where(key => (key.Left, key.Right) == (a, b) || (key.Left, key.Right) == (b, a)).Select(side).FirstOrDefault()
                : null);
    }

    // Tells if a condition asks for a null in a right column that has none in any pair.
    private static bool RejectsPairs(Expression conjunct, JoinNode join) =>
        conjunct is IsNull { Operand: ColumnRef column } && join.Right.ColumnIds().Contains(column.Column)
        && (join.Condition?.RejectsNulls([column.Column]) == true || (join.Right.AsTable() is var (scan, _)
            && new KeyConditions(scan).PartsOf(column) is [var part, ..] && !part.IsNullableIn(scan.Table)));

    private static ProjectNode AsAnti(JoinNode left) => new(
        left with { Kind = JoinKind.Anti },
        [
            .. left.Left.Columns.Select(Projection.Keep),
            .. left.Right.Columns.Select(static column => new Projection(column, new Constant(SqlValue.Null, column.Type))),
        ]);

    private static bool Rejects(List<Expression> conjuncts, HashSet<int> columns) => conjuncts.Exists(item => item.RejectsNulls(columns));

    /// <summary>From <c>a = 1</c> and <c>a = b</c> follows <c>b = 1</c>. Each column gets at most one such condition.</summary>
    private static List<Expression> Derive(List<Expression> facts, List<Expression> equalities, Func<int, bool> isOfRow)
    {
        var neighbors = equalities
            .SelectMany(item => item is Comparison { Operator: ComparisonOperator.Equal, Left: ColumnRef a, Right: ColumnRef b }
                && isOfRow(a.Column) && isOfRow(b.Column) ? new[] { (From: a.Column, To: b), (From: b.Column, To: a) } : [])
            .ToLookup(edge => edge.From, edge => edge.To);
        var known = facts.Select(fact => (Fact: fact, Column: FixedColumn(fact, isOfRow))).Where(item => item.Column is not null).ToList();
        var (reached, given) = (known.Select(item => item.Column!.Column).ToHashSet(), known.Count);
        for (var i = 0; i < known.Count; i++)
        {
            var (fact, from) = known[i];
            foreach (var to in neighbors[from!.Column].Where(to => reached.Add(to.Column)))
            {
                known.Add((fact.ReplaceColumns(column => column.Column == from.Column ? to : null), to));
            }
        }

        return [.. known.Skip(given).Select(item => item.Fact)];
    }

    private static ColumnRef? FixedColumn(Expression fact, Func<int, bool> isOfRow)
    {
        var operands = fact switch
        {
            Comparison { Operator: ComparisonOperator.Equal } => fact.Children,
            InList or Quantified { Operator: ComparisonOperator.Equal, IsAll: false } => fact.Children[..1],
            _ => [],
        };
        return !operands.IsEmpty && !fact.HasSubquery() && fact.FindColumns().FindAll(column => isOfRow(column.Column)) is [var only]
            && operands.Contains(only) ? only : null;
    }
}
