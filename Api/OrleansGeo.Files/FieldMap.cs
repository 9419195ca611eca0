using OrleansGeo.Files.Records;

namespace OrleansGeo.Files;

/// <summary>Assigns the fields of a file to the columns of a table.</summary>
/// <param name="source">The file. In JSON, its names grow while it is read.</param>
/// <param name="table">The table.</param>
/// <param name="isProposed">True if the table was proposed from this file. Only then does a name in another script have a column.</param>
/// <param name="options">The options.</param>
internal sealed class FieldMap(RecordSource source, FileTable table, bool isProposed, ImportOptions options)
{
    /// <summary>The position of a field that the table does not have.</summary>
    public const int Unknown = -1;

    /// <summary>The position of a field that the options leave out.</summary>
    public const int LeftOut = -2;

    private readonly ColumnNames _columns = new(table);
    private readonly HashSet<string> _plainNames = new(StringComparer.Ordinal);
    private readonly List<int> _positions = [];

    /// <summary>The names of the first fields that the options leave out.</summary>
    public IEnumerable<string> LeftOutNames => source.Names.Where((_, at) => PositionOf(at) == LeftOut).Take(20);

    /// <summary>Returns the position of a field's column, or <see cref="Unknown"/> or <see cref="LeftOut"/>.</summary>
    public int PositionOf(int field)
    {
        if (_positions.Count < source.Names.Count)
        {
            AddNewFields();
        }

        return _positions[field];
    }

    /// <summary>Returns the first field of the column at a position; -1 if the file lacks the column.</summary>
    public int FieldOf(int position) => _positions.IndexOf(position);

    public string DescribeUnknown(int field) =>
        (source.Names[field] is { Length: > 0 } name
            ? $"{table.Name} has no column {DatumText.Quote(name)}; its columns are "
            : $"column {field + 1} of the file has no name; the columns of {table.Name} are ")
        + $"{string.Join(", ", table.Columns.Select(static column => column.Name))}. To leave it out, use {options.Spell("ignoreUnknown")}";

    private void AddNewFields()
    {
        var hasTwins = false;
        for (var field = _positions.Count; field < source.Names.Count; field++)
        {
            var name = source.Names[field];
            var plain = ColumnNames.Propose(name, field);
            hasTwins |= !_plainNames.Add(plain);
            var position = name == "-" && !options.Names.IsEmpty ? LeftOut : _columns.Find(isProposed || name.Length == 0 ? plain : name);
            _positions.Add(position == Unknown && options.IgnoresUnknown ? LeftOut : position);
        }

        if (hasTwins)
        {
            SeparateTwins();
        }
    }

    // Names that differ only in their signs have columns with a suffix, if the table was made from such a file.
    private void SeparateTwins()
    {
        var proposed = ColumnNames.Propose(source.Names);
        foreach (var twins in source.Names.Index().GroupBy(static one => ColumnNames.Propose(one.Item, one.Index)))
        {
            if (twins.Select(static one => one.Item).Distinct().Count(_columns.Has) == twins.Count())
            {
                continue;
            }

            foreach (var (field, _) in twins)
            {
                if (_positions[field] != LeftOut && proposed[field] != twins.Key && _columns.Find(proposed[field]) is >= 0 and var position)
                {
                    _positions[field] = position;
                }
            }
        }
    }
}
