using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Converts the CASE of a computed region column to a rule.</summary>
internal sealed class RegionRuleReader(TableDraft table)
{
    private const int ValuesMax = 10_000;

    private int _values;

    /// <summary>Returns the rule. A CASE without ELSE also adds a check to the table, because a rule gives every row a region.</summary>
    public RegionRule Read(ExpressionSyntax computed)
    {
        if (RegionColumns.WithoutCasts(computed, table.Catalog) is not CaseSyntax choice)
        {
            if (computed is not (LiteralSyntax or CastSyntax))
            {
                throw Unsupported(computed);
            }

            return new([new(RegionOf(computed), [])]);
        }

        List<RegionCase> cases =
        [
            .. from branch in choice.Branches
               let condition = choice.Operand is { } left
                   ? new OperatorSyntax("=", left, branch.Condition, branch.Offset) : branch.Condition
               from alternative in Operands(condition, isAnd: false)
               select new RegionCase(RegionOf(branch.Result), [.. Operands(alternative, isAnd: true).Select(TestOf)]),
        ];
        if (choice.Else is null)
        {
            var text = $"({string.Join(" OR ", cases.Select(one => TablePrinter.ConditionOf(one, table.Spec)))}) IS TRUE";
            table.AddCheck(new(null, new(SchemaExpressions.Parse(text), text), computed.Offset));
        }

        return new([.. cases, new(choice.Else is { } otherwise ? RegionOf(otherwise) : cases[^1].Region, [])]);
    }

    private static IEnumerable<ExpressionSyntax> Operands(ExpressionSyntax condition, bool isAnd) =>
        condition is LogicalSyntax logical && logical.IsAnd == isAnd
            ? logical.Operands.SelectMany(one => Operands(one, isAnd)) : [condition];

    private static SqlException Unsupported(ExpressionSyntax part) =>
        SqlException.Unsupported("a computed region other than a CASE that compares columns with constants by = and IN", part.Offset);

    private string RegionOf(ExpressionSyntax result) => RegionColumns.RegionOf(result, table.Catalog);

    private RegionTest TestOf(ExpressionSyntax test) => test switch
    {
        OperatorSyntax { Symbol: "=", Left: ColumnSyntax column } equal => TestOf(column, [equal.Right]),
        OperatorSyntax { Symbol: "=", Left: { } value, Right: ColumnSyntax column } => TestOf(column, [value]),
        InListSyntax { IsNegated: false, Operand: ColumnSyntax column } list => TestOf(column, list.Items),
        _ => throw Unsupported(test),
    };

    private RegionTest TestOf(ColumnSyntax name, ImmutableArray<ExpressionSyntax> constants)
    {
        DefinitionPlan.CheckLimit(_values += constants.Length, ValuesMax, "a computed region", "values", name.Offset);

        if (!name.Qualifier.IsEmpty)
        {
            throw Unsupported(name);
        }

        var column = table.ColumnOf(name.Name);
        var type = RowLayout.TypeOf(column);
        if (!type.KeepsOrder)
        {
            throw Unsupported(name);
        }

        return new(column.Name, [.. constants.Select(ValueOf)]);

        // The cast to the column's type may round the constant. Then the rule would match a value that the condition does not.
        Datum ValueOf(ExpressionSyntax constant)
        {
            var context = table.Context;
            var equal = SchemaExpressions.Bind(
                new OperatorSyntax("=", name, constant, constant.Offset),
                new(PlaceKind.Check, table.Spec.Name, [new(column.Name, type.Sql, true)]), context);
            var bound = SchemaExpressions.Bind(constant, ExpressionPlace.OfDefault(type.Sql), context);
            var value = bound.IsImmutable() ? ColumnSpecs.ValueOf(bound, type, constant.Offset, context) : Datum.Null;
            if (!context.EvaluateBounded(ExpressionCompiler.Compile(equal, static _ => 0), [type.ToSql(value, context)]).IsTrue)
            {
                throw SqlException.Unsupported("a value that the column cannot have, in a computed region,", constant.Offset);
            }

            return value;
        }
    }
}
