using System.Text.Json;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Answers;

/// <summary>Reads and writes rows as JSON, according to the columns of a table.</summary>
internal static class RowJson
{
    /// <summary>
    /// Returns the version of a row. It is null for no row, for a row that an open transaction has written but not committed, and for a row
    /// that was read from an index only.
    /// </summary>
    public static string? VersionOf(VersionedRow? row) =>
        row is null || row.Version == HlcTimestamp.Zero ? null : row.Version.ToString();

    /// <summary>Writes all columns of a row, or the requested ones, also under former names. A missing value is written as null.</summary>
    public static void Write(
        Utf8JsonWriter writer, TableInfo table, Row row, bool int64AsString = false, ImmutableArray<string> wanted = default)
    {
        // Rows are in column order and have no nulls, so one pass finds each value. In a row of another schema version, columns are looked
        // up by name.
        var (values, next) = (row.Values, 0);
        var isInOrder = IsInOrder(table, values);
        writer.WriteStartObject();
        foreach (var column in table.Spec.Columns)
        {
            var isNext = next < values.Count && string.Equals(values[next].Key, column.Name, StringComparison.Ordinal);
            var value = isNext ? values[next].Value : isInOrder ? Datum.Null : row[column.Name];
            next += isNext ? 1 : 0;
            if (wanted.IsDefaultOrEmpty || wanted.Contains(column.Name))
            {
                writer.WritePropertyName(column.Name);
                WriteValue(writer, value, int64AsString);
            }
        }

        foreach (var history in table.ColumnHistories)
        {
            foreach (var name in history.FormerNames)
            {
                if (wanted.IsDefaultOrEmpty || wanted.Contains(name))
                {
                    writer.WritePropertyName(name);
                    WriteValue(writer, row[table.Spec.Columns[table.IndexOf(name)].Name], int64AsString);
                }
            }
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes a member with the values that a row has, whatever columns its table has now. The row may be null.</summary>
    public static void WriteMember(Utf8JsonWriter writer, string name, Row? row, bool int64AsString)
    {
        if (row is null)
        {
            writer.WriteNull(name);
            return;
        }

        writer.WriteStartObject(name);
        foreach (var (column, value) in row.Values)
        {
            writer.WritePropertyName(column);
            WriteValue(writer, value, int64AsString);
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes a value, which may be null.</summary>
    public static void WriteValue(Utf8JsonWriter writer, Datum value, bool int64AsString)
    {
        if (int64AsString && value.Type == DatumType.Int64)
        {
            writer.WriteStringValue(DatumText.Format(value));
        }
        else
        {
            DatumJson.Write(writer, value);
        }
    }

    /// <summary>Writes a key as the member <c>key</c>, a JSON array.</summary>
    public static void WriteKey(Utf8JsonWriter writer, ImmutableArray<Datum> key, bool int64AsString)
    {
        writer.WritePropertyName("key");
        WriteValues(writer, key, int64AsString);
    }

    /// <summary>Writes values as a JSON array.</summary>
    public static void WriteValues(Utf8JsonWriter writer, ImmutableArray<Datum> values, bool int64AsString)
    {
        writer.WriteStartArray();
        foreach (var value in values)
        {
            WriteValue(writer, value, int64AsString);
        }

        writer.WriteEndArray();
    }

    /// <summary>
    /// Reads a row. If <paramref name="key"/> is given, key columns are optional in the body, and must be equal to it. Otherwise missing
    /// key columns are null, and the store generates them. Returns an error if the row is invalid.
    /// </summary>
    public static GeoError? Read(
        JsonElement body, TableInfo table, string path, ref ImmutableArray<Datum> key,
        out ImmutableArray<KeyValuePair<string, Datum>> values)
    {
        values = [];
        if (body.ValueKind != JsonValueKind.Object)
        {
            return JsonMembers.WrongType(path.Length == 0 ? "body" : path, "an object with the columns of the row", body);
        }

        var columns = table.Spec.Columns;
        var seen = new bool[columns.Length];
        var read = ImmutableArray.CreateBuilder<KeyValuePair<string, Datum>>(columns.Length);
        var fromBody = key.IsDefault ? new Datum[table.Spec.PrimaryKey.Length] : null;
        foreach (var member in body.EnumerateObject())
        {
            if (ReadMember(member, table, path, seen, out var name, out var column, out var value) is { } error)
            {
                return error;
            }

            var keyAt = table.Spec.PrimaryKey.IndexOf(column!, StringComparer.Ordinal);
            if (keyAt < 0)
            {
                read.Add(new(name, value));
            }
            else if (fromBody is not null && fromBody[keyAt].IsNull)
            {
                fromBody[keyAt] = value;
            }
            else if ((fromBody?[keyAt] ?? key[keyAt]) is var expected && value != expected)
            {
                return Refusal.Wrong(
                    Under(path, column!), "key-mismatch",
                    $"The key column {column} is {Show(value)} in the body and {Show(expected)} in the key.");
            }
        }

        key = fromBody is null ? key : ImmutableArray.Create(fromBody);
        values = read.DrainToImmutable();
        return null;
    }

    /// <summary>Reads a key from a JSON array, with all key columns or only the first ones. Returns an error if it is invalid.</summary>
    public static GeoError? ReadKey(JsonElement list, TableInfo table, string path, bool whole, out ImmutableArray<Datum> key)
    {
        key = default;
        var columns = table.Spec.PrimaryKey;
        if (list.ValueKind != JsonValueKind.Array)
        {
            return JsonMembers.WrongType(path, "a list of key values", list);
        }

        var count = list.GetArrayLength();
        if (count == 0 || count > columns.Length || (whole && count != columns.Length))
        {
            return Refusal.Wrong(
                path, "wrong-key-length",
                $"The key of {table.Spec.Name} is {string.Join(", ", columns)}; '{path}' has {count} of {columns.Length} values.");
        }

        var values = ImmutableArray.CreateBuilder<Datum>(count);
        foreach (var element in list.EnumerateArray())
        {
            var column = table.Spec.Columns[table.IndexOf(columns[values.Count])];
            if (!DatumJson.TryRead(column.Type, element, column.Form, out var value, out var why) || value.IsNull)
            {
                why = why.Length == 0 ? "a key column is never null" : why;
                return Refusal.Wrong($"{path}[{values.Count}]", "wrong-type", $"The key column {column.Name}: {why}.");
            }

            values.Add(value);
        }

        key = values.MoveToImmutable();
        return null;
    }

    private static GeoError? ReadMember(
        JsonProperty member, TableInfo table, string path, bool[] seen, out string name, out string? column, out Datum value)
    {
        value = default;
        column = null;
        if (!JsonMembers.TryName(member, out name))
        {
            return Refusal.Malformed(path.Length == 0 ? "body" : path, "bad-text", "The name of a member has an unpaired surrogate.");
        }

        if (SentColumn.Find(table, name) is not { } sent)
        {
            return Refusal.Wrong(Under(path, name), "unknown-column", $"{table.Spec.Name} has no column {DatumText.Quote(name)}.");
        }

        // A row that was read has a renamed column under all its names. The store compares their values.
        if (sent is { Position: >= 0, History: null or { FormerNames.IsEmpty: true } })
        {
            if (seen[sent.Position])
            {
                return Refusal.Wrong(Under(path, name), "duplicate-member", $"The column {name} is given twice.");
            }

            seen[sent.Position] = true;
        }

        column = sent.Position < 0 ? name : sent.Spec.Name;
        if (!sent.TryRead(member.Value, out value, out var why))
        {
            return Refusal.Wrong(Under(path, name), "wrong-type", $"The column {name}: {why}.");
        }

        return value.IsNull && table.IsKey(column)
            ? Refusal.Wrong(Under(path, name), "null-not-allowed", $"The key column {name} is never null.")
            : null;
    }

    private static bool IsInOrder(TableInfo table, IReadOnlyList<KeyValuePair<string, Datum>> values)
    {
        var next = 0;
        foreach (var column in table.Spec.Columns)
        {
            next += next < values.Count && string.Equals(values[next].Key, column.Name, StringComparison.Ordinal) ? 1 : 0;
        }

        return next == values.Count;
    }

    private static string Under(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private static string Show(Datum value) => DatumText.Quote(value.ToString());
}
