using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Makes a stored tree a part of a plan. It resolves no name, so no setting can change its meaning.</summary>
internal static class DefinitionLinker
{
    /// <summary>Returns a tree with the values of a row for its columns, and with the calls that the executor answers.</summary>
    /// <exception cref="SqlException">The catalog lacks a function or sequence.</exception>
    public static Expression Link(Expression tree, ImmutableArray<Expression> row, BindingContext statement) =>
        Link(tree, row, statement, isOfTable: true);

    /// <summary>Does the same for the default of a parameter. No table shows the statement that a function in it was replaced.</summary>
    /// <exception cref="SqlException">The catalog lacks a function or sequence.</exception>
    public static Expression LinkParameter(Expression tree, BindingContext statement) => Link(tree, [], statement, isOfTable: false);

    /// <summary>Returns the table and the column that have the counter of a sequence.</summary>
    /// <exception cref="SqlException">The catalog lacks it.</exception>
    public static (SqlTable Table, int Column) SequenceOf(ObjectLink link, ISqlCatalog catalog) =>
        catalog.FindSequence(link) ?? throw Missing(link);

    /// <summary>Returns the function of a call with its types.</summary>
    /// <exception cref="SqlException">The catalog lacks it.</exception>
    public static BoundRoutine TargetOf(FunctionCall call, ISqlCatalog catalog) =>
        new(catalog.FindRoutine(call.Link) ?? throw Missing(call.Link), call.ParameterTypes, call.Type);

    /// <summary>Returns the error for an object that was dropped after the definition that uses it was read.</summary>
    public static SqlException Missing(ObjectLink link) =>
        new(SqlStates.SerializationFailure, $"{link.Name}, which the definition of a table uses, was dropped or renamed meanwhile");

    private static Expression Link(Expression tree, ImmutableArray<Expression> row, BindingContext statement, bool isOfTable) =>
        tree.RewriteUp(node => node switch
        {
            ColumnRef column => row[column.Column],
            KeywordValue keyword => keyword.Value,
            NextValue { Link: var link } when SequenceOf(link, statement.Catalog!) is var (table, column) =>
                SequenceBinder.Create(table, column, [], statement),
            FunctionCall call => LinkCall(call, statement, isOfTable),
            _ => node,
        });

    private static RoutineCall LinkCall(FunctionCall call, BindingContext statement, bool isOfTable)
    {
        var target = TargetOf(call, statement.Catalog!) with { IsOfDefinition = isOfTable };
        statement.Routines.Add(target);
        return new(target, call.Arguments, call.Type);
    }
}
