namespace OrleansGeo.Expressions;

/// <summary>Text in the order of code points.</summary>
/// <param name="isPadded">The type is char(n), whose trailing spaces do not count.</param>
internal sealed class TextBehavior(bool isPadded) : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => CodePoints.Compare(Significant(left), Significant(right));

    public override int Hash(SqlValue value) => string.GetHashCode(Significant(value), StringComparison.Ordinal);

    public override SqlValue Parse(string text, EvaluationContext context) => !text.Contains('\0') ? SqlValue.Text(text)
        : throw new SqlException(SqlStates.InvalidCharacter, "invalid byte sequence for encoding \"UTF8\": 0x00");

    public override string Format(SqlValue value) => value.AsText;

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (text, length) = (value.AsText, type.Length!.Value);
        var end = CodePoints.Skip(text, length);
        if (end < text.Length)
        {
            return truncates || !text.AsSpan(end).ContainsAnyExcept(' ') ? SqlValue.Text(text[..end])
                : throw new SqlException(SqlStates.StringTooLong, $"value too long for type {type}");
        }

        return isPadded ? SqlValue.Text(text.PadRight(text.Length + length - CodePoints.Count(text))) : value;
    }

    private ReadOnlySpan<char> Significant(SqlValue value) => isPadded ? value.AsText.AsSpan().TrimEnd(' ') : value.AsText;
}
