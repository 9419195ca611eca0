using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Makes a stored tree a part of a plan. It resolves no name, so no setting can change its meaning.</summary>
internal static class DefinitionLinker
{
    /// <summary>Returns a tree with the values of a row for its columns, and with the calls that the executor answers.</summary>
    /// <exception cref="SqlException">The catalog lacks a function or sequence.</exception>
    public static Expression Link(Expression tree, ImmutableArray<Expression> row, BindingContext statement) =>
        tree.RewriteUp(node => node switch
        {
            ColumnRef column => row[column.Column],
            KeywordValue keyword => keyword.Value,
            NextValue { Link: var link } when SequenceOf(link, statement.Catalog!) is var (table, column) =>
                SequenceBinder.Create(table, column, [], statement),
            FunctionCall call => Noted(new(TargetOf(call, statement.Catalog!), call.Arguments, call.Type), statement),
            _ => node,
        });

    /// <summary>Returns the table and the column that have the counter of a sequence.</summary>
    /// <exception cref="SqlException">The catalog lacks it.</exception>
    public static (SqlTable Table, int Column) SequenceOf(ObjectLink link, ISqlCatalog catalog) =>
        catalog.FindSequence(link) ?? throw Missing(link);

    /// <summary>Returns the function of a call with its types.</summary>
    /// <exception cref="SqlException">The catalog lacks it.</exception>
    public static BoundRoutine TargetOf(FunctionCall call, ISqlCatalog catalog) =>
        new(catalog.FindRoutine(call.Link) ?? throw Missing(call.Link), call.ParameterTypes, call.Type) { IsOfDefinition = true };

    /// <summary>Returns the error for an object that was dropped after the definition that uses it was read.</summary>
    public static SqlException Missing(ObjectLink link) =>
        new(SqlStates.SerializationFailure, $"{link.Name}, which the definition of a table uses, was dropped or renamed meanwhile");

    private static RoutineCall Noted(RoutineCall call, BindingContext statement)
    {
        statement.Routines.Add(call.Target);
        return call;
    }
}
