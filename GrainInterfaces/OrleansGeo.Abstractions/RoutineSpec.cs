namespace OrleansGeo;

/// <summary>A function or procedure.</summary>
/// <param name="Id">Its number among the routines with its name, from 1. CREATE OR REPLACE keeps it.</param>
/// <param name="Text">Its CREATE statement in a normal form, without the schema.</param>
/// <param name="Comment">Its comment, or null.</param>
internal sealed record RoutineSpec(int Id, string Text, string? Comment)
{
    /// <summary>The bound defaults of its parameters, in their order. If it is empty, each call binds those in the text.</summary>
    [StoredSince(4)]
    public ImmutableArray<ExpressionTree> Defaults { get; init; } = [];

    public bool Equals(RoutineSpec? other) =>
        other is not null && (Id, Text, Comment) == (other.Id, other.Text, other.Comment) && Defaults.SequenceEqual(other.Defaults);

    public override int GetHashCode() => HashCode.Combine(Id, Text);
}
