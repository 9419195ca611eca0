namespace OrleansGeo.Ranges;

/// <summary>The result of evaluating writes and checks against the current data.</summary>
/// <param name="Refusal">The reason why nothing is written; null if the writes may be made.</param>
/// <param name="Values">The new value of each written key; null for a deletion.</param>
/// <param name="Created">Whether each written key was absent.</param>
/// <param name="Checked">The value found for each check.</param>
/// <param name="Newest">The newest version of all these keys.</param>
internal sealed record Evaluation(
    RangeOutcome.Refused? Refusal, byte[]?[] Values, bool[] Created, ImmutableArray<FoundValue> Checked, HlcTimestamp Newest)
{
    /// <summary>The result before anything was evaluated.</summary>
    public static Evaluation Nothing { get; } = new(null, [], [], [], HlcTimestamp.Zero);

    /// <summary>If set, the evaluation has ended early, and says nothing about the keys.</summary>
    public RangeOutcome.TooHeavy? TooHeavy { get; init; }

    /// <summary>The answer for each write.</summary>
    public ImmutableArray<KeyWritten> Written()
    {
        var keys = ImmutableArray.CreateBuilder<KeyWritten>(Values.Length);
        for (var i = 0; i < Values.Length; i++)
        {
            keys.Add(new(Created[i], Values[i]));
        }

        return keys.MoveToImmutable();
    }
}
