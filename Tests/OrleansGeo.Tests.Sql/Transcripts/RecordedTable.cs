using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Tests.Sql.Execution;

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

    public void AddTo(MemoryTables tables, EvaluationContext context)
    {
        var columns = Columns.Select(column => new SqlColumn(column.Name, TypeOf(column.Type), column.Nullable)).ToImmutableArray();
        var primaryKey = Indexes.Where(index => index.Primary).SelectMany(index => index.Keys).Select(key => KeyOf(key).Column);
        var indexes = Indexes.Where(index => !index.Primary)
            .Select(index => new SqlIndex(index.Name, [.. index.Keys.Select(KeyOf)], index.Unique));
        tables.Add(
            new(Name, columns, [.. primaryKey], [.. indexes]),
            _rows.Select(row => row.Select((text, i) => text is null ? default : columns[i].Type.Parse(text, context)).ToArray()));
    }

    // The modifiers can be inside the name, as in "timestamp(3) with time zone".
    private static SqlType TypeOf(string name) => name.EndsWith("[]")
        ? TypeOf(name[..^2]).ToArray()
        : SqlType.Named(Regex.Replace(name, @"\(.*\)", ""), [.. Regex.Matches(name, @"-?\d+").Select(number => int.Parse(number.Value))]);

    private SqlIndexColumn KeyOf(string key)
    {
        var isLower = key.StartsWith("lower(");
        var name = (isLower ? key["lower(".Length..^1].Replace("::text", "") : key).Trim('"');
        return new(Columns.Index().Single(column => column.Item.Name == name).Index, isLower);
    }
}

internal sealed record RecordedColumn(string Name, string Type, bool Nullable);

/// <summary>An index. Each key is the name of a column, or <c>lower(...)</c> of one.</summary>
internal sealed record RecordedIndex(string Name, bool Primary, bool Unique, string[] Keys);
