using System.Text.Json;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads the body of a request of SQL.</summary>
internal static class SqlReader
{
    // The limit of application_name in PostgreSQL.
    private const int ApplicationCharsMax = 63;

    /// <summary>Returns the statements with their parameters. Errors are recorded in <paramref name="members"/>.</summary>
    public static SqlText Read(JsonMembers members)
    {
        var (text, values, arrays) = (members.RequiredText("sql"), new List<Datum>(), new List<int>());
        foreach (var (value, path) in members.Items("parameters", countMax: SqlText.ParametersMax))
        {
            if (value.ValueKind == JsonValueKind.Array)
            {
                arrays.Add(values.Count);
                values.Add(SqlText.ArrayOf(value.EnumerateArray().Select(item => ValueOf(members, item, ValueForm.Scaled, path))));
            }
            else
            {
                values.Add(ValueOf(members, value, ValueForm.Verbatim, path));
            }
        }

        return new(text, [.. values]) { Arrays = [.. arrays] };
    }

    /// <summary>Returns the name of the request in the lists of sessions, or null.</summary>
    public static string? ReadApplication(JsonMembers members)
    {
        var name = members.Text("application");
        if (name is not null && (name.Length > ApplicationCharsMax || name.AsSpan().ContainsAnyExceptInRange(' ', '~')))
        {
            members.Refuse("application", "bad-name", $"must have at most {ApplicationCharsMax} printable ASCII characters.");
        }

        return name;
    }

    private static Datum ValueOf(JsonMembers members, JsonElement element, ValueForm form, string path)
    {
        var type = element.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => DatumType.Bool,
            JsonValueKind.Number => element.TryGetInt64(out _) ? DatumType.Int64 : DatumType.Decimal,
            JsonValueKind.Object or JsonValueKind.Array => DatumType.Json,
            _ => DatumType.String,
        };
        if (element.ValueKind == JsonValueKind.Null)
        {
            return Datum.Null;
        }

        if (!DatumJson.TryRead(type, element, form, out var value, out var why))
        {
            members.Refuse(Refusal.Wrong(path, "wrong-type", $"'{path}' cannot be read: {why}. Send such a value as a string."));
        }

        return value;
    }
}
