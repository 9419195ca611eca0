using System.Text.Json;
using System.Text.Json.Serialization;

namespace OrleansGeo.Api.Views;

/// <summary>The result of an import.</summary>
/// <param name="Rows">The number of rows of the file, including those that failed.</param>
/// <param name="Written">The number of rows that were written.</param>
/// <param name="Created">The number of those whose key was new.</param>
/// <param name="Failed">The number of rows that failed.</param>
/// <param name="Failures">The first rows that failed.</param>
/// <param name="Notes">Sentences about what was left out or kept.</param>
/// <param name="File">How the file was read.</param>
/// <param name="Table">The table, and where its columns are in the file.</param>
/// <param name="Preview">In a dry run, the first rows as they would be written.</param>
internal sealed record ImportView(
    long Rows, long Written, long Created, long Failed, ImmutableArray<ImportFailureView> Failures, ImmutableArray<string> Notes,
    ImportFileView File, ImportTableView Table,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ImmutableArray<JsonElement>? Preview = null)
{
    /// <summary>The number of written rows whose key existed, in the table or in an earlier line. The mode says what they keep.</summary>
    public long Replaced { get; init; }

    /// <summary>The kind of the writes: upsert, put, insert, merge or increment.</summary>
    public required string Mode { get; init; }

    /// <summary>The number of rows that have the key of an earlier row of the file; 0 for increments.</summary>
    public long Repeated { get; init; }

    /// <summary>All lines of CSV, and rows of a sheet, that are neither the header nor a row.</summary>
    public ImmutableArray<ImportSkippedView> Skipped { get; init; } = [];
}

/// <summary>Lines that are left out for one reason: title, empty, comment, rule, totals or footer.</summary>
internal sealed record ImportSkippedView(string Reason, long Lines, long FirstLine);

/// <summary>A row that failed. The column is null if no single one is the cause.</summary>
internal sealed record ImportFailureView(long Line, string? Column, string Code, string Detail);

/// <summary>The format of a file. JSON has no delimiter and no header.</summary>
internal sealed record ImportFileView(string Format, string Encoding, string? Delimiter, long? Header);

/// <summary>The table of an import. Its state is existing, created, or proposed.</summary>
internal sealed record ImportTableView(string State, ImmutableArray<ImportColumnView> Columns, ImmutableArray<string> PrimaryKey);

/// <summary>A column of the table. The source is its name in the file; null if the file lacks it.</summary>
internal sealed record ImportColumnView(string Name, string Type, string? Source)
{
    /// <summary>The number of rows of the file that lack the column. Only in JSON can some rows have it and others not.</summary>
    public long RowsWithout { get; init; }

    /// <summary>True if a new row fails without the column: it cannot be null, and has no default.</summary>
    public bool Required { get; init; }
}

/// <summary>The progress of an import: all rows up to the line are written or have failed.</summary>
internal sealed record ImportProgressView(long Line, long Written, long Failed);

/// <summary>A line of the NDJSON response to an import. It has one member. The last line has the report or a problem.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record ImportLineView(
    ImportFailureView? Failure = null, ImportProgressView? Progress = null, ImportView? Report = null, JsonElement? Problem = null);
