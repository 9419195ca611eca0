namespace OrleansGeo.Expressions;

internal sealed class BooleanBehavior : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => (int)value.AsInt64;

    public override SqlValue Parse(string text, EvaluationContext context) =>
        text.AsSpan().Trim(NumericText.Spaces).ToString().ToLowerInvariant() switch
        {
            "t" or "tr" or "tru" or "true" or "y" or "ye" or "yes" or "on" or "1" => SqlValue.True,
            "f" or "fa" or "fal" or "fals" or "false" or "n" or "no" or "of" or "off" or "0" => SqlValue.False,
            _ => throw InvalidText("boolean", text),
        };

    public override string Format(SqlValue value) => value.IsTrue ? "t" : "f";
}
