using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a join with its condition, and merges the columns of USING and NATURAL.</summary>
internal static class JoinBinder
{
    public static BoundFrom Bind(JoinSyntax join, Scope scope)
    {
        var kind = join.Form switch
        {
            JoinForm.Left => JoinKind.Left,
            JoinForm.Right => JoinKind.Right,
            JoinForm.Full => JoinKind.Full,
            _ => JoinKind.Inner,
        };
        var keepsRight = kind is JoinKind.Right or JoinKind.Full;
        var nullable = scope with { RecursionBarrier = "an outer join" };
        var left = FromBinder.Bind(join.Left, keepsRight ? nullable : scope);
        var before = scope.Relations.AddRange(left.Relations.Select(relation => relation with { IsForbidden = keepsRight }));
        var right = FromBinder.Bind(join.Right, (kind is JoinKind.Left or JoinKind.Full ? nullable : scope) with { Relations = before });
        BindingBudget.CheckTables(left.TableCount + right.TableCount, "FROM", join.Offset);
        scope.Budget.SpendOnJoin(left.Relations.Concat(right.Relations).Sum(relation => relation.Columns.Length), join.Offset);
        var (condition, relations) = BindCondition(
            join, Optional(left.Relations, keepsRight), Optional(right.Relations, kind is JoinKind.Left or JoinKind.Full), scope);
        if (join.Alias is not null)
            relations = [FromBinder.Rename(null, NameResolution.VisibleColumns(relations), join.Alias)];
        PlanNode plan = right.IsLateral && !keepsRight && Reads(right.Plan, left.Plan, scope, join.Offset)
            ? new ApplyNode(kind, left.Plan, right.Plan, condition)
            : new JoinNode(kind, left.Plan, right.Plan, condition);
        return new(plan, relations, left.IsLateral || right.IsLateral, left.TableCount + right.TableCount);
    }

    private static bool Reads(PlanNode right, PlanNode left, Scope scope, int offset)
    {
        scope.Budget.Measure(left, offset);
        scope.Budget.Measure(right, offset);
        return left.ColumnIds().Overlaps(right.FindOuterColumns().Select(column => column.Column));
    }

    private static (Expression? Condition, ImmutableArray<Relation> Relations) BindCondition(
        JoinSyntax join, ImmutableArray<Relation> left, ImmutableArray<Relation> right, Scope scope)
    {
        var relations = Concatenate(left, right, join.Offset);
        if (join.On is { } on)
            return (ExpressionBinder.BindCondition(on, scope with { Relations = relations, Clause = Clause.On }, "JOIN/ON"), relations);
        if (!join.IsNatural && join.Using.IsEmpty)
            return (null, relations);
        var (condition, merged, others) = Merge(join, Flatten(left), Flatten(right), scope);
        relations = [.. relations.Where(relation => relation.Name is not null).Select(relation => relation with { NeedsQualifier = true })];
        if (join.UsingAlias is { } alias)
            relations = Concatenate(relations, [new(alias.Text, merged) { NeedsQualifier = true }], alias.Offset);
        return (condition, relations.Add(new(null, [.. merged, .. others])));
    }

    public static ImmutableArray<Relation> Concatenate(ImmutableArray<Relation> left, ImmutableArray<Relation> right, int offset)
    {
        // Tables of different schemas may have the same name.
        var schemas = left.ToLookup(relation => relation.Name, relation => relation.Schema, StringComparer.Ordinal);
        if (right.FirstOrDefault(relation => relation.Name is not null
            && schemas[relation.Name].Any(schema => schema is null || (relation.Schema ?? schema) == schema)) is { } repeated)
        {
            throw new SqlException(SqlStates.DuplicateAlias, $"table name \"{repeated.Name}\" specified more than once", offset);
        }

        return left.AddRange(right);
    }

    private static ImmutableArray<Relation> Optional(ImmutableArray<Relation> side, bool isOptional) =>
        isOptional ? [.. side.Select(relation => relation with { IsOptional = true })] : side;

    private static Relation Flatten(ImmutableArray<Relation> side) => new(null, NameResolution.VisibleColumns(side));

    private static (Expression? Condition, ImmutableArray<NamedValue> Merged, IEnumerable<NamedValue> Others) Merge(
        JoinSyntax join, Relation left, Relation right, Scope scope)
    {
        var names = !join.IsNatural ? join.Using : left.Columns
            .Where(column => column.IsPartOfRow && right.Find(column.Name, NameMatch.Exact).Any(other => other.IsPartOfRow))
            .Select(column => new Identifier(column.Name, IsQuoted: true, join.Offset));
        var used = new HashSet<NamedValue>(ReferenceEqualityComparer.Instance);
        var equalities = new List<Expression>();
        var merged = ImmutableArray.CreateBuilder<NamedValue>();
        foreach (var name in names)
        {
            var (first, second) = (FindShared(left, name, "left"), FindShared(right, name, "right"));
            if (!used.Add(first))
                throw new SqlException(SqlStates.DuplicateColumn, $"column \"{name.Text}\" appears more than once in USING", name.Offset);
            used.Add(second);
            try
            {
                var named = first.IsImplicit ? second : first;
                merged.Add(named with { Value = MergeValues(join.Form, first.Value, second.Value, scope.Resolver) });
                equalities.Add(scope.Resolver.Operator("=", first.Value, second.Value));
                scope.Statement.NewView?.NoteColumns(equalities[^1]);
            }
            catch (SqlException error)
            {
                throw error.At(name.Offset);
            }
        }
        var others = left.Columns.Concat(right.Columns).Where(column => !used.Contains(column));
        return (equalities.Count == 0 ? null : And.Of(equalities), merged.DrainToImmutable(), others);
    }

    private static NamedValue FindShared(Relation side, Identifier name, string sideName)
    {
        return side.FindBest(name) switch
        {
            [var single] => single,
            [] => throw new SqlException(
                SqlStates.UndefinedColumn, $"column \"{name.Text}\" of USING does not exist in the {sideName} table", name.Offset),
            _ => throw new SqlException(
                SqlStates.AmbiguousColumn, $"common column \"{name.Text}\" appears more than once in the {sideName} table", name.Offset),
        };
    }

    // Casts and COALESCE give null for nulls. So the value can be computed above later outer joins, and needs no column of its own.
    private static Expression MergeValues(JoinForm form, Expression left, Expression right, Resolver resolver)
    {
        var type = Resolver.CommonType([left.Type, right.Type], "JOIN/USING");

        // A value from only one side keeps the collation of that side.
        Expression Convert(Expression value) => resolver.Convert(value, type, CastContext.Implicit);
        bool HasType(Expression value) => value.Type.WithCollation(type.Collation) == type;
        return form switch
        {
            JoinForm.Full => new Coalesce([Convert(left), Convert(right)], type),
            JoinForm.Right => Convert(right),
            JoinForm.Inner when !HasType(left) && HasType(right) => right,
            _ => Convert(left),
        };
    }
}
