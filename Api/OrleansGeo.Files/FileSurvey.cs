using System.Text.RegularExpressions;
using OrleansGeo.Files.Doubts;
using OrleansGeo.Files.Records;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>The first pass over a file for a table. It settles the conventions of the columns, or refuses the file as ambiguous.</summary>
internal sealed partial class FileSurvey(
    RecordSource source, FieldMap fields, ColumnReader[] readers, MissingColumns missing, ImportOptions options)
{
    /// <summary>False if the survey has shown that no two lines have the same key. That saves a pass over the file.</summary>
    public bool MayRepeatKeys { get; private set; } = true;

    /// <summary>Reads the whole file. Returns the lines that are left out, and the notes.</summary>
    /// <param name="isProposed">Whether the table does not exist yet.</param>
    /// <param name="key">The positions of the key columns; empty if repeated keys do not matter.</param>
    /// <param name="cancellation">Cancels the reading.</param>
    public ReadLog Run(bool isProposed, ImmutableArray<int> key, CancellationToken cancellation)
    {
        var log = new ReadLog();
        var doubts = source is CsvSource csv ? new CsvDoubts(csv, isProposed, ColumnOf) : null;
        var keys = Observe(log, doubts, cancellation).Where(_ => !key.IsEmpty && HasNoDoubt(key)).Select(record => KeyOf(record, key));
        MayRepeatKeys = RepeatedKeys.Find(keys, key, options, cancellation).Count > 0 || key.IsEmpty || !HasNoDoubt(key);
        doubts?.Check(log);
        foreach (var reader in readers)
        {
            reader.Settle(readers.Where(other => other.Convention == reader.Convention)
                .Aggregate(Reading.None, static (all, one) => all | one.ShownToOthers));
        }

        if (options.IgnoresUnknown && fields.LeftOutNames.Select(static name => DatumText.Quote(name)).ToArray() is [_, ..] left)
        {
            log.Note("columns", $"These columns are left out: {string.Join(", ", left)}.");
        }

        log.Add(source.Log);
        return log;
    }

    /// <summary>Whether a record has only empty values in quotes. In a table of texts, that can be a row.</summary>
    public bool IsEmptyRow(FileRecord record) => record.Cells is [{ Kind: not CellKind.Json, Text: null or "" }, ..]
        && record.Cells.All(static cell => cell.Kind != CellKind.Json && cell.Text is null or "")
        && record.Cells.Any(cell => cell.Text is "" && fields.PositionOf(cell.Field) is >= 0 and var at
            && readers[at].Column is { TakesText: false, Type: not DatumType.Bytes });

    private IEnumerable<FileRecord> Observe(ReadLog log, CsvDoubts? doubts, CancellationToken cancellation)
    {
        foreach (var record in source.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            if (IsEmptyRow(record))
            {
                log.Skip(SkipReason.Empty, record.Line, 1);
                continue;
            }

            doubts?.Observe(record);
            if (record.Error is null)
            {
                missing.AddRow();
            }

            foreach (var cell in record.Cells)
            {
                if (fields.PositionOf(cell.Field) is not (>= 0 and var position))
                {
                    continue;
                }

                missing.AddColumn(position);
                if (readers[position].TextOf(cell) is { Length: > 0 } text)
                {
                    readers[position].Observe(record.Line, text);
                    NoteText(record.Line, cell.Kind, text, readers[position].Column, log);
                }
            }

            yield return record;
        }
    }

    private bool HasNoDoubt(ImmutableArray<int> positions)
    {
        foreach (var position in positions)
        {
            if (!readers[position].HasNoDoubt)
            {
                return false;
            }
        }

        return true;
    }

    // The row has only its key. It counts even if another of its values cannot be read.
    private FileRow KeyOf(FileRecord record, ImmutableArray<int> key)
    {
        var values = ImmutableArray.CreateBuilder<FileValue>(key.Length);
        foreach (var cell in record.Cells)
        {
            if (fields.PositionOf(cell.Field) is var at && key.Contains(at) && readers[at].TryRead(cell, out var value, out _))
            {
                values.Add(new(at, value));
            }
        }

        return new(record.Line, values.DrainToImmutable());
    }

    private FileColumn? ColumnOf(int field) => fields.PositionOf(field) is >= 0 and var at ? readers[at].Column : null;

    private void NoteText(long line, CellKind kind, string text, FileColumn column, ReadLog log)
    {
        var hasSpaces = text[0] == ' ' || (text[^1] == ' ' && column.Declared is not { IsPadded: true });
        if (hasSpaces && kind == CellKind.Plain && column.TakesText && !log.HasNote("spaces"))
        {
            log.Note("spaces", $"Texts keep the spaces around them, as in line {line}, column {column.Name}. "
                + $"To remove them, use {options.Spell("trim")}.");
        }

        if (column.Type is DatumType.Int64 or DatumType.String && text is [.., 'E', '+', _, _] && Rounded().IsMatch(text))
        {
            log.Note($"rounded {column.Name}", $"Column {column.Name} has numbers such as {text} in line {line}. If a spreadsheet has "
                + "rounded them, their last digits are missing; format the column as text there, and save the file again.");
        }
    }

    // A spreadsheet shows numbers with twelve or more digits in this form, and saves what it shows.
    [GeneratedRegex(@"^-?[1-9](?:[.,][0-9]{1,9})?E\+(?:1[1-9]|[2-9][0-9])$")]
    private static partial Regex Rounded();
}
