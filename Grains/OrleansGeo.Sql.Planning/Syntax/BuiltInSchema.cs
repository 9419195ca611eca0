namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The schema <c>pg_catalog</c>, which has all functions and types.</summary>
internal static class BuiltInSchema
{
    /// <summary>Returns the name under which a qualified function or type is looked up. Only extensions are in other schemas.</summary>
    public static string Resolve(Token schema, string name) => schema.Text switch
    {
        "pg_catalog" => name,
        _ when BuiltInExtension.OfFunction(name) is not null || name == CitextBehavior.Name => name,
        "public" => $"public.{name}",
        "information_schema" when $"{schema.Text}.{name}" == RecordFunctions.ExpandArray => RecordFunctions.ExpandArray,
        "information_schema" => throw SqlException.Unsupported("the schema information_schema", schema.Offset),
        _ => throw new SqlException(
            SqlStates.UndefinedSchema, $"schema \"{schema.Text}\" does not exist, or has no functions and types", schema.Offset),
    };
}
