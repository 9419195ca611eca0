using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>The formats of files with rows.</summary>
public enum FileFormat
{
    /// <summary>Values with a delimiter between them (RFC 4180).</summary>
    Csv,

    /// <summary>The same with tabs.</summary>
    Tsv,

    /// <summary>One JSON object on each line.</summary>
    Ndjson,

    /// <summary>A JSON array of objects.</summary>
    Json,

    /// <summary>A workbook of Excel. It is only imported.</summary>
    Xlsx,
}

/// <summary>A column of a table.</summary>
/// <param name="Name">The name.</param>
/// <param name="Type">The type.</param>
/// <param name="IsNullable">Whether the column can be null.</param>
/// <param name="HasDefault">Whether the store fills in a value that a row lacks. In a proposed table, it is a random UUID.</param>
internal sealed record FileColumn(string Name, DatumType Type, bool IsNullable = true, bool HasDefault = false)
{
    /// <summary>The names that the column had before it was renamed. Files can still use them.</summary>
    public ImmutableArray<string> FormerNames { get; init; } = [];

    /// <summary>The declared type of SQL; null if there is none. Only with one does a column take long decimals and infinities.</summary>
    public DeclaredType? Declared { get; init; }

    /// <summary>True for a generated column and the region column. A write that lacks such a column resets nothing.</summary>
    public bool IsMaintained { get; init; }

    /// <summary>True if a new row must have a value for the column.</summary>
    public bool IsRequired => !IsNullable && !HasDefault;

    /// <summary>The distance between two numbers of the column's sequence; zero if it has none.</summary>
    public long SequenceIncrement { get; init; }

    /// <summary>True if its default may come from a sequence object that it owns. The direction of that sequence is not known.</summary>
    public bool MayOwnSequence { get; init; }

    /// <summary>The part of the spelling of a value that the column keeps.</summary>
    public ValueForm Form => ValueForms.Of(Declared?.Name);

    /// <summary>True if any text is a value of the column.</summary>
    public bool TakesText => Type == DatumType.String && Declared is not { IsTimeInString: true };
}

/// <summary>A foreign key from a table to itself.</summary>
/// <param name="Columns">The positions of its columns.</param>
/// <param name="Referenced">The positions of the columns that it refers to.</param>
internal sealed record SelfReference(ImmutableArray<int> Columns, ImmutableArray<int> Referenced);

/// <summary>The table that a file is read for.</summary>
/// <param name="Name">The name, for messages.</param>
/// <param name="Columns">The columns.</param>
/// <param name="Key">The positions of the key columns.</param>
internal sealed record FileTable(string Name, ImmutableArray<FileColumn> Columns, ImmutableArray<int> Key)
{
    /// <summary>The foreign keys by which rows refer to other rows of the table.</summary>
    public ImmutableArray<SelfReference> SelfReferences { get; init; } = [];

    /// <summary>True if the table has checks or unique indexes.</summary>
    public bool HasConstraints { get; init; }

    /// <summary>Whether other rows can name a row by the column at a position, or the column names another row.</summary>
    public bool IdentifiesRows(int position) => Key.Contains(position)
        || SelfReferences.Any(reference => reference.Columns.Contains(position) || reference.Referenced.Contains(position));

    /// <summary>Returns the names of the key columns, for messages.</summary>
    public string DescribeKey() => string.Join(", ", Key.Select(at => Columns[at].Name));
}

/// <summary>The value for the column at a position of the table.</summary>
internal readonly record struct FileValue(int Position, Datum Value);

/// <summary>A row of a file, or the reason why a line is not one.</summary>
/// <param name="Line">The number of the line at which the row begins.</param>
/// <param name="Values">The columns that the row has.</param>
/// <param name="Error">Why the row cannot be read; null if it can.</param>
/// <param name="Column">The column that caused the error, if a single one did.</param>
internal readonly record struct FileRow(long Line, ImmutableArray<FileValue> Values, string? Error = null, string? Column = null)
{
    /// <summary>Identifies a row that <see cref="Ordering.WriteOrder"/> completes later; null for a row with all its values.</summary>
    public long? IncompleteId { get; init; }

    /// <summary>Returns the values of the columns at these positions. A value that the row lacks is null.</summary>
    public Datum[] ValuesAt(ImmutableArray<int> positions)
    {
        var values = new Datum[positions.Length];
        foreach (var (position, value) in Values)
        {
            if (positions.IndexOf(position) is >= 0 and var at)
            {
                values[at] = value;
            }
        }

        return values;
    }

    /// <summary>Encodes the values of a key. Returns null if one is missing, because it is generated or the row cannot be read.</summary>
    public static Key? EncodeKey(Datum[] values) =>
        Array.Exists(values, static value => value.IsNull) ? null : new Key(KeyEncoding.EncodeTuple(values));
}
