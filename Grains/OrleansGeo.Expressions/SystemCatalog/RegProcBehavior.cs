namespace OrleansGeo.Expressions;

/// <summary>
/// A function of pg_proc as a value. The text of a regprocedure also has the types of its parameters. The value keeps the text of a
/// function that is not built in, as a regclass does.
/// </summary>
internal sealed class RegProcBehavior(SqlType type) : NamedOidBehavior(type)
{
    private readonly bool _hasParameters = type.Kind == TypeKind.RegProcedure;

    /// <summary>True if a cast looks for a function of the database. Drivers name built-in ones, which must need no quorum.</summary>
    public static bool NeedsDefinitions(Expression operand, SqlType target) =>
        (target.Element ?? target).Kind is TypeKind.RegProc or TypeKind.RegProcedure
        && (operand is not Constant { Type.Kind: TypeKind.Unknown, Value.IsNull: false } literal
            || FindBuiltIn(literal.Value.AsText) is null);

    public override SqlValue FromOid(long oid, EvaluationContext context) =>
        oid != 0 && BuiltInObjects.FindFunction(oid) is null && CatalogFunctions.CatalogOf(context).DescribeRoutine(oid) is { } routine
            ? SqlValue.Object(_hasParameters ? routine.Signature : routine.Name, oid)
            : SqlValue.Int64(oid);

    public override void Encode(CodecWriter writer, SqlValue value) => SqlType.RegNamespace.Behavior.Encode(writer, value);

    public override SqlValue Decode(ref CodecReader reader) => SqlType.RegNamespace.Behavior.Decode(ref reader);

    /// <summary>Returns the function that a text names; null unless there is exactly one.</summary>
    public SqlValue TryFind(string text, EvaluationContext context)
    {
        try
        {
            return Find(text, context);
        }
        catch (SqlException error)
            when (error.State is SqlStates.UndefinedFunction or SqlStates.AmbiguousFunction or SqlStates.UndefinedSchema)
        {
            return SqlValue.Null;
        }
    }

    protected override SqlValue Find(string text, EvaluationContext context)
    {
        if (_hasParameters != text.TrimEnd().EndsWith(')'))
        {
            throw _hasParameters ? new SqlException(SqlStates.InvalidTextRepresentation, "expected types in parentheses") : Missing(text);
        }

        if ((FindBuiltIn(text)?.Oid ?? CatalogFunctions.CatalogOf(context).FindRoutine(text)) is { } oid)
        {
            return FromOid(oid, context);
        }

        var name = Identifiers.OfBuiltIn(text.Split('(')[0]);
        throw PostgresNames.Contains(name) ? SqlException.Unsupported($"the oid of the function {ValueLimits.Excerpt(name)}")
            : Missing(text);
    }

    protected override string? NameOf(SqlValue value)
    {
        if (BuiltInObjects.FindFunction(value.AsInt64) is not { } found)
        {
            return value.Reference as string;
        }

        return _hasParameters ? $"{found.Name}({found.Parameters})" : found.Name;
    }

    private static BuiltInFunction? FindBuiltIn(string text)
    {
        var parts = text.Split('(', 2);
        var (name, parameters) = (Identifiers.OfBuiltIn(parts[0]), parts.ElementAtOrDefault(1)?.Replace(" ", "").ToLowerInvariant());
        return BuiltInObjects.Functions
            .FirstOrDefault(one => one.Name == name && (parameters is null || parameters == $"{one.Parameters})"));
    }

    private static SqlException Missing(string text) =>
        new(SqlStates.UndefinedFunction, $"function \"{ValueLimits.Excerpt(text)}\" does not exist");
}
