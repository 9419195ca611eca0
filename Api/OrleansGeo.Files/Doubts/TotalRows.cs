using System.Globalization;
using OrleansGeo.Files.Records;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files.Doubts;

/// <summary>
/// Finds the rows of a CSV file that have the sum of a column: of all other rows, or of those since the last such row. They must begin with
/// a word such as Total, or be the last row and begin with an empty cell.
/// </summary>
internal sealed class TotalRows(CsvLayout layout)
{
    // A sheet shows rounded numbers, but adds the exact ones.
    private const double Tolerance = 0.005;

    // With so many rows, the last one is hardly their exact sum by chance.
    private const int TellingRows = 5;

    private readonly Sums _all = new();
    private readonly Sums _group = new();
    private readonly List<long> _lines = [];
    private FileRecord? _firstRow;
    private FileRecord? _pending;

    /// <summary>The first row of totals with a word; null if there is none.</summary>
    public FileRecord? First { get; private set; }

    /// <summary>The last row, if it has no such word, but is the sum of the others.</summary>
    public FileRecord? Unlabelled { get; private set; }

    /// <summary>The lines of the rows of totals with a word.</summary>
    public IReadOnlyList<long> Lines => _lines;

    /// <summary>Returns the lines that <c>totals=skip</c> leaves out. A last row with the word needs no sum.</summary>
    public static HashSet<long> LinesOf(IEnumerable<FileRecord> records, CsvLayout layout, CancellationToken cancellation)
    {
        var (totals, last) = (new TotalRows(layout), default(FileRecord?));
        foreach (var record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            totals.Observe(record);
            last = record.Error is null ? record : last;
        }

        totals.End();
        var isLastTotal = last is { FirstValue.Text: { } text } && TextForms.IsTotalLabel(text);
        return (isLastTotal ? last : totals.Unlabelled) is { } row ? [.. totals._lines, row.Line] : [.. totals._lines];
    }

    public void Observe(FileRecord record)
    {
        if (record.Error is not null || (record.CountValues() == 1 && !BeginsLikeNumber(record.FirstValue)))
        {
            return;
        }

        AddPending();
        if (!HasLabel(record))
        {
            _pending = record;
        }
        else if (_all.Rows == 0 && _firstRow is null)
        {
            _firstRow = record;
        }
        else if (_all.Matches(record, Tolerance) || _group.Matches(record, Tolerance))
        {
            Found(record);
            _group.Clear();
        }
        else
        {
            _pending = record;
        }
    }

    public void End()
    {
        if (_pending is { } last && _all.Rows >= (last.Cells[0].HasText ? TellingRows : 2) && _all.Matches(last, 1e-9))
        {
            Unlabelled = last;
        }

        AddPending();
        if (_firstRow is { } first && _all.Rows > 1 && _all.Matches(first, Tolerance))
        {
            Found(first);
        }
    }

    private bool HasLabel(FileRecord record) =>
        record.FirstValue is { Text: { } text } first && !layout.IsMarked(first) && TextForms.IsTotalLabel(text);

    private static bool BeginsLikeNumber(Cell cell) => cell.Text.AsSpan().TrimStart() is [(>= '0' and <= '9') or '-' or '(' or '.', ..];

    private void Found(FileRecord record)
    {
        First ??= record;
        _lines.Add(record.Line);
    }

    private void AddPending()
    {
        if (_pending is { } record)
        {
            foreach (var cell in record.Cells)
            {
                var numbers = NumbersOf(cell);
                _all.Add(cell.Field, numbers);
                _group.Add(cell.Field, numbers);
            }

            (_all.Rows, _group.Rows, _pending) = (_all.Rows + 1, _group.Rows + 1, null);
        }
    }

    // Returns the number by each convention; zeros if the cell has none.
    private static (double First, double Second) NumbersOf(Cell cell)
    {
        var readings = BeginsLikeNumber(cell) ? NumberText.Read(cell.Text!.Trim()) : default;
        var first = Parse(readings.First ?? readings.Second);
        return (first, readings.IsAmbiguous ? Parse(readings.Second) : first);

        static double Parse(string? text) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var one) ? one : 0;
    }

    private sealed class Sums
    {
        private readonly List<(double First, double Second)> _columns = [];

        public long Rows { get; set; }

        public void Add(int field, (double First, double Second) number)
        {
            while (_columns.Count <= field)
            {
                _columns.Add(default);
            }

            _columns[field] = (_columns[field].First + number.First, _columns[field].Second + number.Second);
        }

        public void Clear()
        {
            _columns.Clear();
            Rows = 0;
        }

        // The sum of one row is not rounded.
        public bool Matches(FileRecord record, double tolerance) => record.Cells.Zip(_columns).Any(pair =>
            NumbersOf(pair.First) is var number
            && (IsNear(number.First, pair.Second.First, tolerance) || IsNear(number.Second, pair.Second.Second, tolerance)));

        private bool IsNear(double number, double sum, double tolerance) =>
            sum != 0 && Math.Abs(sum - number) <= (Rows > 1 ? tolerance : 0) * Math.Abs(sum);
    }
}
