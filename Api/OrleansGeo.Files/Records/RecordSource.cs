using System.Text.Json;

namespace OrleansGeo.Files.Records;

/// <summary>How a value is written in its file.</summary>
internal enum CellKind
{
    Plain,
    Quoted,
    Json,
}

/// <summary>A value of a record, before its type is known.</summary>
/// <param name="Field">The position of its name in <see cref="RecordSource.Names"/>.</param>
/// <param name="Kind">How it is written.</param>
/// <param name="Text">The text without quotes and escapes. Null for a null, and for JSON values other than strings.</param>
/// <param name="Json">The value in a JSON file.</param>
internal readonly record struct Cell(int Field, CellKind Kind, string? Text, JsonElement Json = default)
{
    /// <summary>The number in a cell of a workbook whose text is a code, such as 02134-1234; null for other cells.</summary>
    public string? Number { get; init; }

    /// <summary>The exact text of <see cref="Json"/> that <see cref="JsonTexts"/> gives; null if there is none.</summary>
    public string? JsonText { get; init; }

    public bool IsNull => Kind == CellKind.Json ? Json.ValueKind == JsonValueKind.Null && JsonText is null : Text is null;

    public bool HasText => !string.IsNullOrWhiteSpace(Text);
}

/// <summary>The values of one row of a file, or the reason why they cannot be told apart.</summary>
internal readonly record struct FileRecord(long Line, Cell[] Cells, string? Error = null)
{
    /// <summary>The line after the record. Only CSV sets it.</summary>
    public long NextLine { get; init; }

    /// <summary>The first cell that has more than spaces; its text is null if there is none.</summary>
    public Cell FirstValue => Array.Find(Cells, static cell => cell.HasText);

    public int CountValues() => Cells.Count(static cell => cell.HasText);
}

/// <summary>The records of a file in one format. They can be read several times.</summary>
internal abstract class RecordSource
{
    /// <summary>The maximum number of columns of a file, including those that are left out.</summary>
    public const int FieldsMax = 4_096;

    public abstract FileFormat Format { get; }

    /// <summary>The names of the columns as the file writes them. In JSON, the list grows while records are read.</summary>
    public List<string> Names { get; } = [];

    /// <summary>The log of the last pass that has reached the end of the file.</summary>
    public ReadLog Log { get; protected set; } = new();

    /// <summary>Reads all records. Throws <see cref="FileRefusedException"/> if it is not known where the next one begins.</summary>
    public abstract IEnumerable<FileRecord> Read();
}
