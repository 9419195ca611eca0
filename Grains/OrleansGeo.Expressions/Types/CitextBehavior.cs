namespace OrleansGeo.Expressions;

/// <summary>citext: a text that keeps its case, and is compared in lower case.</summary>
internal sealed class CitextBehavior() : TextBehavior(isPadded: false)
{
    /// <summary>The name of the type, and of its extension.</summary>
    public const string Name = "citext";

    public override bool KeepsOrder => false;

    public override bool HasUnorderedKeys => true;

    /// <summary>Returns the text that is compared. Indexes store it, so it never changes.</summary>
    public static string KeyOf(string text) => CodePoints.ToLowerWithDottedI(text);

    protected override ReadOnlySpan<char> Significant(SqlValue value) => KeyOf(value.AsText);
}
