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
    public static BoundRoutine TargetOf(FunctionCall call, ISqlCatalog catalog)
    {
        var routine = catalog.FindRoutine(call.Link) ?? throw Missing(call.Link);
        if (!call.ParameterTypes.Append(call.Type).Any(static type => type.HasRecords))
            return new(routine, call.ParameterTypes, call.Type);

        // The tree lacks the fields of the rows of tables.
        var declared = DeclaredTypes.OfParameters(routine.Syntax, catalog);
        var given = call.Arguments.Select(static one => one.Type.Element ?? one.Type).FirstOrDefault(static one => one.Shape is not null);
        ImmutableArray<SqlType> types = [.. call.ParameterTypes.Zip(declared, Present)];
        return new(routine, types, Present(call.Type, DeclaredTypes.OfResult(routine.Syntax, types, catalog)));

        SqlType Present(SqlType stored, SqlType type) => !stored.HasRecords ? stored : !DeclaredTypes.IsPolymorphic(type) ? type
            : given is null ? stored : stored.Element is null ? given : given.ToArray();
    }

    /// <summary>Returns the position of a field in the rows of its table.</summary>
    /// <exception cref="SqlException">The catalog lacks it.</exception>
    public static int PositionOf(RowField field, ISqlCatalog catalog) => catalog.FindField(field.Link) ?? throw Missing(field.Link);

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
            SequenceValue { IsLast: true } => SequenceBinder.Noted(SequenceCall.Lastval, statement),
            SequenceValue call when SequenceOf(call.Link, statement.Catalog!) is var (table, column) => call.Arguments.IsEmpty
                ? SequenceBinder.Noted(new(table, column, [], SequenceField.Currval), statement)
                : SequenceBinder.Create(table, column, call.Arguments, statement),
            FunctionCall call => LinkCall(call, statement, isOfTable),
            RowField field => RecordForms.Field(field.Arguments[0], PositionOf(field, statement.Catalog!), field.Type),
            _ => node,
        });

    private static RoutineCall LinkCall(FunctionCall call, BindingContext statement, bool isOfTable)
    {
        var target = TargetOf(call, statement.Catalog!) with { IsOfDefinition = isOfTable };
        statement.Routines.Add(target);
        return new(target, call.Arguments, target.Result) { Defaults = call.Defaults };
    }
}
