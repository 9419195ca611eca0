using System.Text.Json;

namespace OrleansGeo.Api.Answers;

/// <summary>
/// A page of unrecovered writes: writes that only a returned node has, because its ranges lost their quorum and were replaced without it.
/// </summary>
internal sealed class LeftBehindAnswer(LeftBehindPage page, ResponseMeta meta) : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteStartArray("rows");
        foreach (var row in page.Rows)
        {
            writer.WriteStartObject();
            writer.WriteString("table", row.Table);
            writer.WriteString("node", row.Node);
            RowJson.WriteKey(writer, row.Key, int64AsString);
            writer.WriteString("version", row.Version.ToString());
            RowJson.WriteMember(writer, "row", row.Row, int64AsString);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteString("next", page.Next);
    }
}
