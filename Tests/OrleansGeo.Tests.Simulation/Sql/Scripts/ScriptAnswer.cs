using System.Text.Json;
using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>The result of one statement, with the values and the command tag as PostgreSQL prints them.</summary>
internal sealed record StatementResult(List<(string Name, string Type)> Columns, List<string?[]> Rows, string Tag);

/// <summary>The answer to a request, in the same form for PostgreSQL and for the store.</summary>
internal sealed record ScriptAnswer(List<StatementResult> Results)
{
    /// <summary>The SQLSTATE and the message; null after success.</summary>
    public string? Error { get; init; }

    public static ScriptAnswer Of(GeoResult<SqlResults> answer) => answer.IsOk
        ? new([.. answer.Value.Items.Select(ResultOf)])
        : new([]) { Error = $"{answer.State()} {answer.Error.Detail}" };

    /// <summary>Returns the lines of a transcript. The tag of a query is left out if it only counts the rows above it.</summary>
    public List<string> Print(TranscriptEntry entry) => Error is not null ? ResultText.Error(Error) :
    [
        .. Results.SelectMany((result, i) => Print(result, entry.Statements.Length == Results.Count ? entry.Statements[i] : entry.Sql)),
    ];

    private static List<string> Print(StatementResult result, string sql) =>
    [
        .. result.Columns.Count == 0 ? [] : ResultText.Rows(sql, result.Columns, result.Rows),
        .. result.Tag == $"SELECT {result.Rows.Count}" ? [] : new[] { result.Tag },
    ];

    private static StatementResult ResultOf(SqlResult result) => new(
        [.. result.Columns.Select(static column => (column.Name, column.Type))],
        [.. result.Rows.Select(row => row.Select((value, i) => TextOf(value, result.Columns[i].Type)).ToArray())],
        $"{result.Command}{(result.Command == "INSERT" ? " 0" : "")} {result.RowCount}".TrimEnd());

    private static string? TextOf(Datum value, string typeName)
    {
        if (value.IsNull || value.Type is DatumType.String or DatumType.Int64)
        {
            return value.IsNull ? null : value.ToString();
        }

        // Without a length, the name "character" would mean char(1).
        var name = typeName.TrimEnd('[', ']') is var plain and not "character" ? plain : "text";
        var (type, context) = (SqlType.Named(name), new EvaluationContext());
        if (!typeName.EndsWith(']'))
        {
            return type.Format(StoredType.Declared(type).ToSql(value, context));
        }

        // The elements have the form that to_jsonb gives them.
        var elements = JsonElement.Parse(value.AsJson()).EnumerateArray().Select(element =>
            element.ValueKind == JsonValueKind.Null ? SqlValue.Null
            : type.Parse(type.IsJson ? element.GetRawText() : element.ToString(), context));
        return type.ToArray().Format(SqlValue.Array([.. elements]));
    }
}
