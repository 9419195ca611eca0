using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>A table as PostgreSQL had it. Its file has one line of JSON for each table, followed by one line for each row.</summary>
internal sealed record RecordedTable(string Name, RecordedColumn[] Columns, string[] Checks, RecordedIndex[] Indexes)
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

    public void AddTo(MemoryEngine engine, EvaluationContext context)
    {
        var plain = Array.ConvertAll(Columns, column => new SqlColumn(column.Name, TypeOf(column.Type), column.Nullable));
        var columns = plain.Zip(Columns, (one, column) => one with { Default = column.ToDefault(one.Type, plain) }).ToImmutableArray();
        var primaryKey = Indexes.Where(index => index.Primary).SelectMany(index => index.Keys).Select(key => KeyOf(key, columns).Column);
        var indexes = Indexes.Where(index => !index.Primary)
            .Select(index => new SqlIndex(index.Name, [.. index.Keys.Select(key => KeyOf(key, columns))], index.Unique));
        var table = new SqlTable(Name, columns, [.. primaryKey], [.. indexes]) { HasChecks = Checks.Length > 0 };
        engine.Tables.Add(
            table, _rows.Select(row => row.Select((text, i) => text is null ? default : columns[i].Type.Parse(text, context)).ToArray()));
        Array.ForEach(Checks, check => engine.Sink.AddCheck(table, check));
        foreach (var (position, column) in Columns.Index())
        {
            engine.Sink.SetLastValue(table, position, column.Last);
        }
    }

    // The modifiers can be inside the name, as in "timestamp(3) with time zone".
    private static SqlType TypeOf(string name) => name.EndsWith("[]")
        ? TypeOf(name[..^2]).ToArray()
        : SqlType.Named(Regex.Replace(name, @"\(.*\)", ""), [.. Regex.Matches(name, @"-?\d+").Select(number => int.Parse(number.Value))]);

    private static SqlIndexColumn KeyOf(string key, ImmutableArray<SqlColumn> columns) => key.EndsWith(')')
        ? MemoryIndexes.PartOf(key, columns)
        : new(columns.Index().Single(column => column.Item.Name == key.Trim('"')).Index);
}

/// <summary>A column. Its default is the text that PostgreSQL prints.</summary>
/// <param name="Generated">PostgreSQL's letter: a or d for an identity, always or by default; s for a computed column.</param>
/// <param name="Last">The last value of the column's sequence.</param>
internal sealed record RecordedColumn(string Name, string Type, bool Nullable, string? Generated, string? Default, long Last)
{
    public ColumnDefault? ToDefault(SqlType type, SqlColumn[] columns) => (Generated, Default) switch
    {
        ("a" or "d", _) => new ColumnDefault.Sequence(IsAlways: Generated == "a"),
        (_, null) => null,
        ("s", _) => TextDefaults.Computed(Default, columns),
        _ when Default.StartsWith("nextval(") => new ColumnDefault.Sequence(IsAlways: false) { IsSerial = true },
        _ => TextDefaults.Evaluated(Default, type),
    };
}

/// <summary>An index. Each key is the name of a column, or an expression.</summary>
internal sealed record RecordedIndex(string Name, bool Primary, bool Unique, string[] Keys);
