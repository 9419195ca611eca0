namespace OrleansGeo.Sql;

/// <summary>
/// The values that the attempts at one transaction have taken from sequences. No caller has seen those of an attempt that has ended, so the
/// next attempt uses them again, and a repetition leaves no gap.
/// </summary>
internal sealed class TakenValues
{
    private const int KeptMax = 100_000;

    private int _attempt;
    private int _kept;

    private Dictionary<(long Table, int Column), Sequence> Sequences => field ??= [];

    public void BeginAttempt() => _attempt++;

    /// <summary>Returns up to a number of values that this attempt has not used yet.</summary>
    public long[] Reuse(TableInfo table, int column, int count)
    {
        var sequence = Find(table, column);
        long[] values = [.. sequence.Values.Skip(sequence.Used).Take(count)];
        sequence.Used += values.Length;
        return values;
    }

    /// <summary>Adds new values, which this attempt uses after all earlier ones.</summary>
    public void Add(TableInfo table, int column, long[] values)
    {
        if (Find(table, column) is { WasSet: false } sequence && _kept < KeptMax)
        {
            sequence.Values.AddRange(values);
            (sequence.Used, _kept) = (sequence.Values.Count, _kept + values.Length);
        }
    }

    /// <summary>Keeps no more values of a sequence. The next attempt sets it again, and then it would give the same values twice.</summary>
    public void Forget(TableInfo table, int column) => Sequences[(table.Id, column)] = new() { WasSet = true };

    private Sequence Find(TableInfo table, int column)
    {
        var sequence = Sequences.GetValueOrDefault((table.Id, column)) ?? (Sequences[(table.Id, column)] = new());
        (sequence.Used, sequence.Attempt) = (sequence.Attempt == _attempt ? sequence.Used : 0, _attempt);
        return sequence;
    }

    private sealed class Sequence
    {
        public List<long> Values { get; } = [];

        public bool WasSet { get; init; }

        public int Attempt { get; set; }

        public int Used { get; set; }
    }
}
