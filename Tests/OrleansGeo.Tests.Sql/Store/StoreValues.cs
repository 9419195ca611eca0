using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>Converts between the texts that PostgreSQL takes and prints, and the values of requests and answers.</summary>
internal static partial class StoreValues
{
    private static readonly Dictionary<string, DatumType> s_parameterTypes = new()
    {
        ["int4"] = DatumType.Int64,
        ["numeric"] = DatumType.Decimal,
        ["float8"] = DatumType.Float64,
        ["bool"] = DatumType.Bool,
        ["uuid"] = DatumType.Uuid,
        ["date"] = DatumType.Date,
        ["timestamp"] = DatumType.DateTime,
        ["timestamptz"] = DatumType.Timestamp,
        ["bytea"] = DatumType.Bytes,
        ["jsonb"] = DatumType.Json,
    };

    /// <summary>Replaces the quoted literals of a generated text with parameters. One with the type of a cast replaces that too.</summary>
    public static SqlText WithParameters(string sql)
    {
        var parameters = new List<Datum>();
        var text = QuotedLiteral().Replace(sql, match =>
        {
            var (literal, cast) = (match.Groups["text"].Value, match.Groups["cast"].Value);
            var typed = s_parameterTypes.TryGetValue(cast.TrimStart(':'), out var storage) && StoredType.Of(storage) is var type
                ? type.TryStore(type.Sql.Parse(literal, new())) : null;
            parameters.Add(typed ?? Datum.FromString(literal));
            return $"${parameters.Count}{(typed is null ? cast : "")}";
        });
        return new(text, [.. parameters]);
    }

    /// <summary>Changes the literals that have a cast. With parameters, the text stays the same, so a node may reuse its plan.</summary>
    public static string WithOtherValues(string sql, Prng random) => QuotedLiteral().Replace(sql, match =>
        match.Groups["cast"].Value is var cast && TypeFamily.DrawValue(random, cast.TrimStart(':')) is { } value
            ? $"'{value}'{cast}" : match.Value);

    /// <summary>Returns the lines of a result, as <see cref="ReferenceDatabase"/> does.</summary>
    public static List<string> Lines(string sql, SqlResult result) => ResultText.Rows(
        sql, result.Columns.Select(column => (column.Name, column.Type)),
        result.Rows.Select(row => row.Zip(result.Columns, (value, column) => TextOf(value, column.Type))),
        result.Command is "INSERT" or "UPDATE" or "DELETE" or "MERGE" ? result.RowCount : null);

    private static string? TextOf(Datum value, string typeName)
    {
        if (value.IsNull || value.Type == DatumType.String)
        {
            return value.IsNull ? null : value.AsString();
        }

        // The elements of an array of rows are texts. Their type is record, or has the name of their table.
        var name = typeName.TrimEnd('[', ']');
        var type = BuiltInObjects.Types.FirstOrDefault(one => one.Display == name && !one.Type.HasRecords)?.Type ?? SqlType.Text;
        return !typeName.EndsWith("[]") ? type.Format(StoredType.Declared(type).ToSql(value, new()))
            : type.ToArray().Format(SqlValue.Array([.. JsonElement.Parse(value.AsJson()).EnumerateArray().Select(Element)]));

        SqlValue Element(JsonElement item) => item.ValueKind == JsonValueKind.Null ? default
            : type.Parse(item.ValueKind == JsonValueKind.String && type != SqlType.Jsonb ? item.GetString()! : item.GetRawText(), new());
    }

    [GeneratedRegex(@"'(?<text>[^']*)'(?<cast>::\w+(?![\w(\[]| with))?", RegexOptions.ExplicitCapture)]
    private static partial Regex QuotedLiteral();
}
