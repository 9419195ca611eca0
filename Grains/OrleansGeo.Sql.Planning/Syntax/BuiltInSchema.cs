namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The schema <c>pg_catalog</c>, which has the built-in functions and types.</summary>
internal static class BuiltInSchema
{
    /// <summary>Returns the name under which a qualified function or type is looked up. Only extensions are in other schemas.</summary>
    public static string Resolve(Token schema, string name) => schema.Text switch
    {
        "pg_catalog" => name,
        _ when BuiltInExtension.OfFunction(name) is not null || name == CitextBehavior.Name => name,
        "information_schema" when FunctionCatalog.BuiltIn.Find($"{schema.Text}.{name}").Count > 0 => $"{schema.Text}.{name}",
        "information_schema" => throw SqlException.Unsupported("the schema information_schema", schema.Offset),
        _ => $"{schema.Text}.{name}",
    };

    /// <summary>True for the name of a function, also of one that the binder handles itself.</summary>
    public static bool HasFunction(string name) =>
        FunctionCatalog.BuiltIn.Find(name).Count > 0 || Binding.WindowBinder.IsWindowFunction(name)
        || TypeNames.FindByShortName(name) is not null
        || name is "nextval" or "setval" or "currval" or "lastval" or "pg_get_serial_sequence" or "merge_action" or "pg_get_keywords"
            or "pg_options_to_table";
}
