using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Lets a function in PL/pgSQL declare a result of full-text search. Marten installs such functions also if it never calls them. Each
/// call is refused, because it cannot bind that type.
/// </summary>
internal static class TextSearchResults
{
    /// <summary>Returns such a result as it is stored; null for any other.</summary>
    public static DeclaredType? Of(RoutineSyntax routine) =>
        routine is { Language: RoutineSyntax.PlPgSql, Result.Type: { Name: "tsvector" or "tsquery", IsArray: false } type }
        && !routine.Parameters.Any(static one => one.IsOutput)
            ? DeclaredTypeParser.Parse(new(type.Name))
            : null;

    /// <summary>Returns a definition with text instead of such a result, so that all its other parts can be checked.</summary>
    public static RoutineSyntax AsText(RoutineSyntax routine) =>
        Of(routine) is null ? routine : routine with { Result = DeclaredTypeParser.Parse(new("text")) };
}
