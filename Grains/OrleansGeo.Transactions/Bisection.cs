namespace OrleansGeo.Transactions;

/// <summary>Searches in sorted items.</summary>
internal static class Bisection
{
    /// <summary>Returns the number of items for which a condition holds. These must come before all others.</summary>
    public static int CountWhile<T, TState>(ReadOnlySpan<T> items, TState state, Func<T, TState, bool> holds)
        where TState : allows ref struct
    {
        var (low, high) = (0, items.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = holds(items[middle], state) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Does the same in a list, without a copy of it.</summary>
    public static int CountWhile<T, TState>(ImmutableList<T> items, TState state, Func<T, TState, bool> holds)
        where TState : allows ref struct
    {
        var (low, high) = (0, items.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = holds(items[middle], state) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
