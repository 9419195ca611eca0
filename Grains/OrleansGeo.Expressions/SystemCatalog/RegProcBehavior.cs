namespace OrleansGeo.Expressions;

/// <summary>A function of pg_proc as a value. The text of a regprocedure also has the types of its parameters.</summary>
internal sealed class RegProcBehavior(SqlType type) : NamedOidBehavior(type)
{
    private readonly bool _hasParameters = type.Kind == TypeKind.RegProcedure;

    protected override SqlValue Find(string text, EvaluationContext context)
    {
        var parts = text.Split('(', 2);
        if (_hasParameters && parts.Length == 1)
        {
            throw new SqlException(SqlStates.InvalidTextRepresentation, "expected a left parenthesis");
        }

        var name = Identifiers.OfBuiltIn(_hasParameters ? parts[0] : text);
        var parameters = _hasParameters ? parts[1].Replace(" ", "").ToLowerInvariant() : null;
        if (BuiltInObjects.Functions.FirstOrDefault(one => one.Name == name && (parameters is null || parameters == $"{one.Parameters})"))
            is { } found)
        {
            return SqlValue.Int64(found.Oid);
        }

        throw PostgresNames.Contains(name) ? SqlException.Unsupported($"the oid of the function {ValueLimits.Excerpt(name)}")
            : new SqlException(SqlStates.UndefinedFunction, $"function \"{ValueLimits.Excerpt(name)}\" does not exist");
    }

    protected override string? NameOf(SqlValue value) => BuiltInObjects.FindFunction(value.AsInt64) is not { } found ? null
        : _hasParameters ? $"{found.Name}({found.Parameters})" : found.Name;
}
