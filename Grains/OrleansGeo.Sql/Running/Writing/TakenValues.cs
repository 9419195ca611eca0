using System.Globalization;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The values that the attempts at one transaction have taken from sequences. No caller has seen those of an attempt that has ended, so the
/// next attempt uses them again, and a repetition leaves no gap.
/// </summary>
internal sealed class TakenValues
{
    // More than an ordinary statement has taken when it becomes a large write.
    private const int KeptMax = 250_000;
    private const int RunsMax = 1_000;

    private int _attempt;
    private int _kept;

    private Dictionary<(long Table, int Column), Sequence> Sequences => field ??= [];

    public void BeginAttempt() => _attempt++;

    /// <summary>Returns up to a number of values that this attempt has not used yet.</summary>
    public long[] Reuse(TableDescriptor table, int column, int count)
    {
        var sequence = Find(table.Identity, column);
        long[] values = [.. sequence.Values.Skip(sequence.Used).Take(count)];
        sequence.Used += values.Length;
        return values;
    }

    /// <summary>Adds new values, which this attempt uses after all earlier ones.</summary>
    public void Add(TableDescriptor table, int column, long[] values)
    {
        if (Find(table.Identity, column) is { WasSet: false } sequence && _kept < KeptMax)
        {
            sequence.Values.AddRange(values);
            (sequence.Used, _kept) = (sequence.Values.Count, _kept + values.Length);
        }
    }

    /// <summary>Keeps no more values of a sequence. The next attempt sets it again, and then it would give the same values twice.</summary>
    public void Forget(TableDescriptor table, int column) => Sequences[(table.Identity, column)] = new() { WasSet = true };

    /// <summary>Returns the values for another execution: the table, column, first value, step and count of each run.</summary>
    public string Export() => string.Join(' ', Sequences.OrderBy(static one => one.Key)
        .SelectMany(static one => RunsOf(one.Value.Values), static (one, run) => (long[])[one.Key.Table, one.Key.Column, .. run])
        .Take(RunsMax).SelectMany(static numbers => numbers).Select(static number => number.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Adds the result of <see cref="Export"/>, before the first attempt.</summary>
    public void Import(string runs)
    {
        var numbers = runs.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static text => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0);
        foreach (var run in numbers.Chunk(5))
        {
            if (run is [var table, var column, var first, var step, var count and > 0] && count <= KeptMax - _kept)
            {
                Find(table, (int)column).Values.AddRange(Enumerable.Range(0, (int)count).Select(i => first + (i * step)));
                _kept += (int)count;
            }
        }
    }

    private static IEnumerable<long[]> RunsOf(List<long> values)
    {
        for (int first = 0, end; first < values.Count; first = end)
        {
            var step = first + 1 < values.Count ? values[first + 1] - values[first] : 0;
            for (end = first + 1; end < values.Count && values[end] - values[end - 1] == step;)
            {
                end++;
            }

            yield return [values[first], step, end - first];
        }
    }

    private Sequence Find(long table, int column)
    {
        var sequence = Sequences.GetValueOrDefault((table, column)) ?? (Sequences[(table, column)] = new());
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
