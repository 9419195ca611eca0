using System.Text.Json;
using OrleansGeo.Api.Answers;
using OrleansGeo.Files;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads one write of a batch or transaction, according to the columns of its table. Errors are recorded on the members.</summary>
internal static class WriteReader
{
    private static readonly (string Word, WriteKind Value)[] s_operations =
    [
        ("put", WriteKind.Put), ("insert", WriteKind.Insert), ("merge", WriteKind.Merge), ("delete", WriteKind.Delete),
        ("increment", WriteKind.Increment), ("upsert", WriteKind.Upsert),
    ];

    /// <summary>
    /// Reads <c>op</c>, <c>key</c>, <c>row</c> (or, for an increment, <c>field</c> and <c>by</c>), <c>ifMatch</c> and <c>ifNoneMatch</c>.
    /// </summary>
    public static RowWrite Read(JsonMembers write, TableInfo table)
    {
        write.Element("op", required: true);
        var kind = write.Choice("op", s_operations) ?? WriteKind.Put;
        var key = ReadKey(write, table, required: false);
        var values = kind == WriteKind.Increment ? ReadIncrement(write, table) : ReadRow(write, table, kind, ref key);
        var precondition = ReadPrecondition(write);
        if (write.Error is null && kind != WriteKind.Insert)
        {
            RequireKey(write, table, key);
        }

        return new(kind, key.IsDefault ? [] : key, values, precondition);
    }

    /// <summary>Reads the member <c>key</c>. The result is default if the member is missing or invalid.</summary>
    public static ImmutableArray<Datum> ReadKey(JsonMembers members, TableInfo table, bool required = true)
    {
        ImmutableArray<Datum> key = default;
        if (members.Element("key", required) is { } list)
        {
            members.Refuse(RowJson.ReadKey(list, table, members.PathOf("key"), whole: true, out key));
        }

        return key;
    }

    private static ImmutableArray<KeyValuePair<string, Datum>> ReadRow(
        JsonMembers write, TableInfo table, WriteKind kind, ref ImmutableArray<Datum> key)
    {
        ImmutableArray<KeyValuePair<string, Datum>> values = [];
        var row = write.Element("row", required: kind != WriteKind.Delete);
        if (kind == WriteKind.Delete && row is not null)
        {
            write.Refuse(Refusal.Wrong(write.PathOf("row"), "unknown-member", $"'{write.PathOf("row")}': a delete has no row."));
        }
        else if (row is { } columns)
        {
            write.Refuse(RowJson.Read(columns, table, write.PathOf("row"), ref key, out values));
            values = write.Element(JsonTexts.BesideRow) is { } texts ? WithTexts(write, table, columns, texts, values) : values;
        }

        return values;
    }

    // Each text must be that of a JSON value in the row.
    private static ImmutableArray<KeyValuePair<string, Datum>> WithTexts(
        JsonMembers write, TableInfo table, JsonElement row, JsonElement texts, ImmutableArray<KeyValuePair<string, Datum>> values)
    {
        var (exact, used) = (values.ToArray(), 0);
        foreach (var (at, (name, _)) in values.Index())
        {
            if (SentColumn.Find(table, name) is { Spec: { Type: DatumType.Json, Form: var form } }
                && JsonTexts.Find(texts, name, row.GetProperty(name)) is { } text && JsonTexts.TryParse(text, form, out var value, out _))
            {
                (exact[at], used) = (new(name, value), used + 1);
            }
        }

        if (texts.ValueKind != JsonValueKind.Object || used != texts.GetPropertyCount())
        {
            write.Refuse(JsonTexts.BesideRow, "wrong-type", "must be an object with the texts of JSON values in the row, outside its key.");
        }

        return [.. exact];
    }

    private static ImmutableArray<KeyValuePair<string, Datum>> ReadIncrement(JsonMembers write, TableInfo table)
    {
        var column = ReadColumn(write, "field", table);
        return column is not null && ReadValue(write, "by", table, column.Name) is { } by ? [new(column.Name, by)] : [];
    }

    /// <summary>Reads the name of a column. Returns null and records an error if it is invalid.</summary>
    public static ColumnSpec? ReadColumn(JsonMembers members, string name, TableInfo table)
    {
        if (members.Text(name, required: true) is not { } column)
        {
            return null;
        }

        if (SentColumn.Find(table, column) is { } sent)
        {
            return sent.Spec with { Name = column };
        }

        members.Refuse(Refusal.Wrong(
            members.PathOf(name), "unknown-column",
            $"'{members.PathOf(name)}': {table.Spec.Name} has no column {DatumText.Quote(column)}."));
        return null;
    }

    /// <summary>Reads a value of a column's type, which must not be null. Returns null and records an error if it is invalid.</summary>
    public static Datum? ReadValue(JsonMembers members, string name, TableInfo table, string column)
    {
        if (members.Element(name, required: true) is not { } element)
        {
            return null;
        }

        if (SentColumn.Find(table, column)!.Value.TryRead(element, out var value, out var why))
        {
            return value;
        }

        members.Refuse(Refusal.Wrong(members.PathOf(name), "wrong-type", $"'{members.PathOf(name)}', column {column}: {why}."));
        return null;
    }

    private static void RequireKey(JsonMembers write, TableInfo table, ImmutableArray<Datum> key)
    {
        for (var i = 0; i < table.Spec.PrimaryKey.Length; i++)
        {
            if (key.IsDefault || key[i].IsNull)
            {
                write.Refuse(
                    Refusal.Wrong(
                        write.PathOf("key"), "missing-member",
                        $"'{write.PathOf("key")}': the key column {table.Spec.PrimaryKey[i]} is missing."));
            }
        }
    }

    private static Precondition ReadPrecondition(JsonMembers write)
    {
        var (exists, match) = ReadTags(write, "ifMatch", strong: true);
        var (absent, noneMatch) = ReadTags(write, "ifNoneMatch", strong: false);
        return exists || absent || !match.IsEmpty || !noneMatch.IsEmpty ? new(match, exists, absent, noneMatch) : Precondition.None;
    }

    // Accepts the format of the header with the same name.
    private static (bool Any, ImmutableArray<HlcTimestamp> Versions) ReadTags(JsonMembers write, string name, bool strong)
    {
        if (write.Text(name) is not { } text)
        {
            return (false, []);
        }

        if (EntityTags.TryParse(text, strong, out var any, out var versions))
        {
            return (any, versions);
        }

        write.Refuse(name, "bad-tag", "must be a version, *, or a list of entity tags.");
        return (false, []);
    }
}
