namespace OrleansGeo;

/// <summary>The values that a sequence can have.</summary>
/// <param name="Min">The least value.</param>
/// <param name="Max">The greatest value.</param>
/// <param name="Cycles">Whether it continues at one limit after it has passed the other.</param>
internal sealed record SequenceLimits(long Min, long Max, bool Cycles)
{
    public bool Contain(decimal value) => value >= Min && value <= Max;

    /// <summary>
    /// Returns the value for a position of the counter. A counter never turns back, so every position past the end stands for a value of a
    /// later round. Without a cycle, it stands for the last value.
    /// </summary>
    public long ValueAt(decimal position, long increment)
    {
        var (excess, step) = (increment > 0 ? position - Max : Min - position, Math.Abs((decimal)increment));
        if (excess <= 0)
        {
            return (long)position;
        }

        var stepsPast = Quotient(excess - 1, step);
        return (long)(Cycles
            ? (increment > 0 ? Min : Max) + (stepsPast % (Quotient((decimal)Max - Min, step) + 1) * increment)
            : position - ((stepsPast + 1) * increment));
    }

    // A division of decimals rounds its last digit.
    private static decimal Quotient(decimal dividend, decimal divisor) => (dividend - (dividend % divisor)) / divisor;
}

/// <summary>The ids of some sequences. Unlike an array, it is equal to another list with the same ids.</summary>
internal sealed record SequenceIds(ImmutableArray<long> Items)
{
    public bool Equals(SequenceIds? other) => other is not null && Items.SequenceEqual(other.Items);

    public override int GetHashCode() => Items.Length;
}
