namespace OrleansGeo.Expressions;

/// <summary>A type as a value. The value is its number in PostgreSQL.</summary>
internal sealed class RegTypeBehavior() : NamedOidBehavior(SqlType.RegType)
{
    // No value has these types. Clients compare the results of functions with them.
    private static readonly BuiltInObject[] s_pseudo = [new(2279, "trigger"), new(3838, "event_trigger")];

    /// <summary>Returns the type that a text names; null if there is none.</summary>
    public static SqlValue TryFind(string text, EvaluationContext context)
    {
        try
        {
            return SqlValue.Int64(OidOf(text));
        }
        catch (SqlException missing) when (missing.State == SqlStates.UndefinedObject)
        {
            return CatalogFunctions.CatalogOf(context).FindRelation(text.TrimEnd('[', ']')) is null ? default
                : throw SqlException.Unsupported("the row type of a table");
        }
    }

    protected override SqlValue Find(string text, EvaluationContext context) => SqlValue.Int64(OidOf(text));

    protected override string? NameOf(SqlValue value) =>
        BuiltInObjects.FindType(value.AsInt64)?.Display ?? Array.Find(s_pseudo, one => one.Oid == value.AsInt64)?.Name;

    private static long OidOf(string text)
    {
        var isArray = text.EndsWith("[]", StringComparison.Ordinal);
        var written = (isArray ? text[..^2] : text).Trim(' ');
        var name = Identifiers.OfBuiltIn(written);
        if (!isArray && Array.Find(s_pseudo, one => one.Name == name) is { } pseudo)
        {
            return pseudo.Oid;
        }

        var isPlain = name is [>= 'a' and <= 'z', ..] && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is ' ' or '_');
        var type = !isPlain ? throw SqlException.Unsupported("a regtype that is not the plain name of a type")
            : written.Contains('"') || written.Contains('.') ? OfExactName(name)
            : SqlType.Named(name);
        return TypeNames.Oid(isArray ? type.ToArray() : type);
    }

    // Only a name without quotes and without a schema can be a keyword, such as integer.
    private static SqlType OfExactName(string name) => TypeNames.FindByShortName(name) ?? throw (TypeNames.IsUnsupported(name)
        ? SqlException.Unsupported($"the type {name}") : new SqlException(SqlStates.UndefinedObject, $"type \"{name}\" does not exist"));
}
