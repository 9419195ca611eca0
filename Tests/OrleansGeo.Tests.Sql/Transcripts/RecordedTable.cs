using System.Text.Json;

namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>A table as PostgreSQL had it. Its file has one line of JSON for each table, followed by one line for each row.</summary>
internal sealed record RecordedTable(string Name, RecordedColumn[] Columns, RecordedIndex[] Indexes)
{
    private readonly List<string?[]> _rows = [];

    public static List<RecordedTable> Parse(IEnumerable<string> lines)
    {
        var tables = new List<RecordedTable>();
        foreach (var line in lines)
        {
            if (line.StartsWith('{'))
            {
                tables.Add(JsonSerializer.Deserialize<RecordedTable>(line, JsonSerializerOptions.Web)!);
            }
            else
            {
                tables[^1]._rows.Add(JsonSerializer.Deserialize<string?[]>(line)!);
            }
        }

        return tables;
    }

    /// <summary>Returns the rows, each value in its text form.</summary>
    public IReadOnlyList<string?[]> Rows() => _rows;
}

internal sealed record RecordedColumn(string Name, string Type, bool Nullable);

/// <summary>An index. Each key is the name of a column, or <c>lower(...)</c> of one.</summary>
internal sealed record RecordedIndex(string Name, bool Primary, bool Unique, string[] Keys);
