namespace OrleansGeo.Expressions;

/// <summary>Bounds of single values. A function checks them before it allocates its result.</summary>
internal static class ValueLimits
{
    /// <summary>The UTF-16 units of a text, and the bytes of a bytea.</summary>
    public const int LengthMax = 16 << 20;

    public const int ArrayLengthMax = 1 << 20;

    /// <summary>The steps of one call whose work can be the product of two lengths. It cannot yield, so it must end soon.</summary>
    public const long StepsMax = 1 << 28;

    private const int ExcerptLengthMax = 200;

    public static int CheckLength(long length)
    {
        if (length > LengthMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the value would be longer than the limit of {LengthMax} characters or bytes");
        }

        return (int)length;
    }

    public static int CheckArrayLength(long length)
    {
        if (length > ArrayLengthMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the array would have more than the limit of {ArrayLengthMax} elements");
        }

        return (int)length;
    }

    /// <summary>Fails if the elements of an array that were read so far have needed too much work.</summary>
    public static void CheckArrayWork(long workBytes)
    {
        if (workBytes > StepsMax / 4)
        {
            throw TooManySteps("reading an array");
        }
    }

    public static SqlException TooManySteps(string operation) =>
        new(SqlStates.LimitExceeded, $"{operation} needs too many steps for values of this size");

    /// <summary>Shortens a value for an error message.</summary>
    public static string Excerpt(string text) => text.Length <= ExcerptLengthMax ? text
        : string.Concat(text.AsSpan(0, ExcerptLengthMax - (char.IsLowSurrogate(text[ExcerptLengthMax]) ? 1 : 0)), "...");
}
