using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the variables in a statement of a routine as its parameters.</summary>
internal static class VariableBinder
{
    /// <summary>Returns null unless a name means a variable.</summary>
    public static Expression? TryBind(ColumnSyntax name, Scope scope)
    {
        if (scope.Statement.Variables is not { } variables)
            return null;
        var parts = name.Qualifier.Add(name.Name).Select(static one => one.Text);
        var index = variables.IndexOf(VariableNames.PathOf(parts));
        if (index < 0)
            return null;
        var parameter = scope.Statement.ParameterAt(index);
        var exists = parameter.Type != VariableNames.MissingField && parameter.Type != VariableNames.Unassigned;
        if ((variables.Conflict != VariableConflict.UseVariable || !exists) && NameResolution.Exists(name, scope))
        {
            if (variables.Conflict == VariableConflict.UseColumn || !exists)
                return null;
            throw new SqlException(
                SqlStates.AmbiguousColumn,
                $"column reference \"{string.Join('.', parts)}\" is ambiguous: it can mean a variable or a column", name.Offset);
        }

        scope.Statement.ResolvedNames[name.Offset] = name.Name.Text;
        if (!exists)
            throw NoField(name.Qualifier[^1].Text, name.Name.Text, parameter.Type);
        return parameter;
    }

    /// <summary>Does the same for the name before a star.</summary>
    public static Expression? TryBind(StarSyntax star, Scope scope) =>
        scope.Statement.Variables is not null && star.Qualifier is [.. var qualifier, var name]
        && !scope.Outwards().Any(outer => outer.Relations.Any(relation => relation.Name == name.Text))
            ? TryBind(new ColumnSyntax(qualifier, name, star.Offset), Scope.Outermost(scope.Statement))
            : null;

    /// <summary>Returns the error for <see cref="VariableNames.MissingField"/> or <see cref="VariableNames.Unassigned"/>.</summary>
    public static SqlException NoField(string record, string field, SqlType marker) => marker == VariableNames.Unassigned
        ? new(SqlStates.WrongObjectState, $"record \"{record}\" is not assigned yet")
        : new(SqlStates.UndefinedColumn, $"record \"{record}\" has no field \"{field}\"");
}
