namespace OrleansGeo.Expressions;

/// <summary>The order and the text form of the values of one type. No method gets a null.</summary>
internal abstract class TypeBehavior
{
    public abstract int Compare(SqlValue left, SqlValue right);

    /// <summary>Returns the same number for values that compare as equal.</summary>
    public abstract int Hash(SqlValue value);

    public abstract SqlValue Parse(string text, EvaluationContext context);

    public abstract string Format(SqlValue value);

    /// <summary>Applies the modifiers of <paramref name="type"/>. It is called only for a type that has some.</summary>
    public virtual SqlValue Fit(SqlValue value, SqlType type, bool truncates) => value;

    protected static SqlException InvalidText(string typeName, string text) =>
        new(SqlStates.InvalidTextRepresentation, $"invalid input syntax for type {typeName}: \"{ValueLimits.Excerpt(text)}\"");
}
