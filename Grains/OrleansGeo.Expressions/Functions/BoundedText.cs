using System.Text;

namespace OrleansGeo.Expressions;

internal static class BoundedText
{
    /// <summary>Appends, or fails with 54000 before the text exceeds <see cref="ValueLimits.LengthMax"/>.</summary>
    public static StringBuilder AppendBounded(this StringBuilder text, ReadOnlySpan<char> more)
    {
        ValueLimits.CheckLength((long)text.Length + more.Length);
        return text.Append(more);
    }
}
