namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>Draws the values of rows and the inputs of transactions.</summary>
internal sealed class TpccRandom(TpccOptions size, ulong seed)
{
    // Moves the frequent values of a skewed distribution.
    private const int Shift = 123;

    private static readonly string[] s_syllables = ["BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"];

    private readonly Prng _prng = new(seed);

    public static string LastNameOf(int number) => s_syllables[number / 100] + s_syllables[number / 10 % 10] + s_syllables[number % 10];

    /// <summary>Returns a number from the first to the last, both included.</summary>
    public int Between(int first, int last) => first + _prng.Below(last - first + 1);

    public bool Percent(int share) => _prng.Below(100) < share;

    /// <summary>Returns an amount with two decimals.</summary>
    public decimal Cents(int first, int last) => Between(first, last) * 0.01m;

    /// <summary>Returns a rate with four decimals.</summary>
    public decimal Rate(int last) => Between(0, last) * 0.0001m;

    public string Text(int shortest, int longest) =>
        new([.. Enumerable.Range(0, Between(shortest, longest)).Select(_ => (char)('a' + _prng.Below(26)))]);

    public int District() => Between(1, TpccOptions.Districts);

    public int Customer() => Skewed(1_023, 1, size.Customers);

    public int Item() => Skewed(8_191, 1, size.Items);

    public string LastName() => LastNameOf(Skewed(255, 0, size.LastNames - 1));

    /// <summary>Returns another warehouse with a chance in percent, if there is one; else the given one.</summary>
    public int Warehouse(int home, int otherPercent) =>
        size.Warehouses > 1 && Percent(otherPercent) ? 1 + ((home - 1 + Between(1, size.Warehouses - 1)) % size.Warehouses) : home;

    public T[] Shuffled<T>(IEnumerable<T> items)
    {
        T[] all = [.. items];
        _prng.Shuffle<T>(all);
        return all;
    }

    private int Skewed(int mask, int first, int last) => first + (((Between(0, mask) | Between(first, last)) + Shift) % (last - first + 1));
}
