using System.Text.Json;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Files;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Cli.Rows;

/// <summary>A value for a column.</summary>
internal readonly record struct ColumnValue(FileColumn Column, Datum Value);

/// <summary>The columns of a table, which decide how text is read.</summary>
internal sealed class TableSchema
{
    /// <summary>Reads the description of a table, as the cluster answers it.</summary>
    public TableSchema(TableName name, JsonElement table)
    {
        Name = name;
        Id = table.Text("id");

        // The cluster fills in the region of a row, like a default.
        var regionColumn = table.Has("locality") ? table.GetProperty("locality").Name("column") : null;
        Columns =
        [
            .. table.Items("columns").Select(column => new FileColumn(
                column.Name("name"), ColumnText.TypeOf(column.Text("type")) ?? DatumType.Json, column.IsTrue("nullable"),
                column.Has("default") || column.Has("sequence") || IsMaintained(column)
                || (column.Has("sqlType") && DeclaredType.HasDefault(column.Text("sqlType"))))
            {
                IsMaintained = IsMaintained(column),
                Declared = column.Has("sqlType") ? DeclaredType.Parse(column.Text("sqlType")) : null,
                SequenceIncrement = column.Has("sequence") ? column.GetProperty("sequence").GetProperty("increment").GetInt64() : 0,
                MayOwnSequence = column.Text("defaultExpression").StartsWith("nextval(", StringComparison.Ordinal),
                FormerNames = [.. column.Items("formerNames").Select(static former => former.GetString()!)],
            }),
        ];
        Key = [.. table.Items("primaryKey").Select(name => Columns.First(column => name.ValueEquals(column.Name)))];
        ForFiles = new(name.ToString(), Columns, PositionsOf(table, "primaryKey"))
        {
            SelfReferences =
            [
                .. table.Items("foreignKeys").Where(key => key.Text("referencedTable") == table.Text("name"))
                    .Select(key => new SelfReference(PositionsOf(key, "columns"), PositionsOf(key, "referencedColumns"))),
            ],
            HasConstraints = table.Items("checks").Any() || table.Items("indexes").Any(static index => index.IsTrue("unique"))
                || table.Items("columns").Any(static column => column.Has("sqlType") && DeclaredType.IsDefined(column.Text("sqlType"))),
        };

        bool IsMaintained(JsonElement column) => column.Has("generatedAs") || column.Name("name") == regionColumn;

        ImmutableArray<int> PositionsOf(JsonElement item, string member) =>
            [.. item.Items(member).Select(column => Columns.IndexOf(Find(column.GetString()!)!))];
    }

    public TableName Name { get; }

    /// <summary>The id of the table. A table that is dropped and created again has another one.</summary>
    public string Id { get; }

    public ImmutableArray<FileColumn> Columns { get; }

    public ImmutableArray<FileColumn> Key { get; }

    /// <summary>The table as the reader of files needs it.</summary>
    public FileTable ForFiles { get; }

    /// <summary>Asks the cluster for the columns of a table.</summary>
    public static async Task<TableSchema> ReadAsync(CliSession session, TableName name) =>
        new(name, (await session.SendAsync(RestRequest.Get(name.Path()))).Json);

    /// <summary>Returns a column by its name or a former one; null if the table has none.</summary>
    public FileColumn? Find(string name) =>
        Columns.FirstOrDefault(column => column.Name == name) ?? Columns.FirstOrDefault(column => column.FormerNames.Contains(name));

    /// <summary>Reads the key at the start of the arguments of a command.</summary>
    public ImmutableArray<Datum> ReadKey(IReadOnlyList<string> words)
    {
        if (words.Count < Key.Length)
        {
            throw WrongKey(words.Count);
        }

        return [.. Key.Select((column, i) => Parse(column, words[i]))];
    }

    /// <summary>Reads assignments: <c>COLUMN=VALUE</c> by the type of the column, or <c>COLUMN:=JSON</c>.</summary>
    public ImmutableArray<ColumnValue> ReadAssignments(IEnumerable<string> words) => [.. words.Select(ReadAssignment)];

    private ColumnValue ReadAssignment(string word)
    {
        var equals = QuotedNames.IndexOf(word, '=');
        if (equals < 1)
        {
            throw Wrong($"a value has the form COLUMN=VALUE; '{word}' has not. "
                + $"The key of {Name} is {string.Join(", ", Key.Select(static column => column.Name))}");
        }

        var isJson = word[equals - 1] == ':';
        var name = QuotedNames.Unquote(word[..(isJson ? equals - 1 : equals)]);
        var column = Find(name) ?? throw Wrong($"{Name} has no column '{name}'");
        var text = word[(equals + 1)..];
        return new(column, isJson ? ParseJson(column, text) : Parse(column, text));
    }

    private Datum Parse(FileColumn column, string text)
    {
        if (!DatumText.TryParse(column.Type, text, column.Form, out var value, out var why))
        {
            throw Wrong($"{column.Name}: {why}");
        }

        return value;
    }

    private Datum ParseJson(FileColumn column, string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            if (!DatumJson.TryRead(column.Type, json.RootElement, column.Form, out var value, out var why))
            {
                throw Wrong($"{column.Name}: {why}");
            }

            return value;
        }
        catch (JsonException)
        {
            throw Wrong($"{column.Name}:={text} is no JSON. For text, write {column.Name}={text}");
        }
    }

    /// <summary>Returns the error for a key with too many or too few values.</summary>
    public CommandFailedException WrongKey(int count) =>
        Wrong($"the key of {Name} is {string.Join(", ", Key.Select(static column => column.Name))}, but {count} values are given");

    private CommandFailedException Wrong(string message) =>
        CommandFailedException.Usage(PrintableText.Of(message), $"geo table show {Failures.WordOf(Name.ToString())}");
}
