namespace OrleansGeo.Expressions;

/// <summary>A type as a value. The value is its number in PostgreSQL.</summary>
internal sealed class RegTypeBehavior() : NamedOidBehavior(SqlType.RegType)
{
    protected override SqlValue Find(string text, EvaluationContext context)
    {
        var isArray = text.EndsWith("[]", StringComparison.Ordinal);
        var name = (isArray ? text[..^2] : text).Trim(' ').ToLowerInvariant();
        var type = name == SqlType.Letter.Name ? SqlType.Letter
            : name is [>= 'a' and <= 'z', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is ' ' or '_') ? SqlType.Named(name)
            : throw SqlException.Unsupported("a regtype that is not the plain name of a type");
        return SqlValue.Int64(TypeNames.Oid(isArray ? type.ToArray() : type));
    }

    protected override string? NameOf(SqlValue value) => BuiltInObjects.FindType(value.AsInt64)?.Display;
}
