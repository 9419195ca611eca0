using System.Globalization;
using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Values;

/// <summary>Recognises a last row that begins with a word such as Total, and has the sum of a column.</summary>
internal sealed class TotalsRow(int columns)
{
    // A sheet shows rounded numbers, but adds the exact ones.
    private const double Tolerance = 0.005;

    // For each column, one number by each convention.
    private readonly double[] _sums = new double[2 * columns];
    private readonly double[] _last = new double[2 * columns];
    private FileRecord? _record;

    /// <summary>Begins the next record.</summary>
    public void Begin(FileRecord record)
    {
        for (var i = 0; i < _sums.Length; i++)
        {
            (_sums[i], _last[i]) = (_sums[i] + _last[i], 0);
        }

        _record = record;
    }

    /// <summary>Adds a number of the current record.</summary>
    public void Add(int column, Readings number)
    {
        _last[2 * column] = Parse(number.First ?? number.Second);
        _last[(2 * column) + 1] = number.IsAmbiguous ? Parse(number.Second) : _last[2 * column];
    }

    /// <summary>Returns the line and the first cell of the last record if it is such a row; otherwise null.</summary>
    public (long Line, Cell Word)? Find() => _record is { } record && CsvSource.FindTotalWord(record) is { } word
        && _sums.Zip(_last).Any(static pair => pair.First != 0 && Math.Abs(pair.First - pair.Second) <= Tolerance * Math.Abs(pair.First))
            ? (record.Line, word)
            : null;

    private static double Parse(string? text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
