namespace OrleansGeo.Expressions;

/// <summary>A type as a value. The value is its number in PostgreSQL.</summary>
internal sealed class RegTypeBehavior : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => (int)value.AsInt64;

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var isArray = text.EndsWith("[]", StringComparison.Ordinal);
        var name = (isArray ? text[..^2] : text).Trim(' ').ToLowerInvariant();
        var type = name is [>= 'a' and <= 'z', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is ' ' or '_') ? SqlType.Named(name)
            : throw SqlException.Unsupported("a regtype that is not the plain name of a type");
        return SqlValue.Int64(TypeNames.Oid(isArray ? type.ToArray() : type));
    }

    public override string Format(SqlValue value) => TypeNames.FindByOid(value.AsInt64)!.Name;
}
