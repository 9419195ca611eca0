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
    public bool IsNull => Kind == CellKind.Json ? Json.ValueKind == JsonValueKind.Null : Text is null;
}

/// <summary>The values of one row of a file, or the reason why they cannot be told apart.</summary>
internal readonly record struct FileRecord(long Line, Cell[] Cells, string? Error = null);

/// <summary>The records of a file in one format. They can be read several times.</summary>
internal abstract class RecordSource
{
    /// <summary>The maximum number of columns of a file, including those that are left out.</summary>
    public const int FieldsMax = 4_096;

    public abstract FileFormat Format { get; }

    /// <summary>The names of the columns as the file writes them. In JSON, the list grows while records are read.</summary>
    public List<string> Names { get; } = [];

    /// <summary>Reads all records. Throws <see cref="FileRefusedException"/> if it is not known where the next one begins.</summary>
    public abstract IEnumerable<FileRecord> Read();
}
