using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Views;
using OrleansGeo.Files;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Changes;

/// <summary>Renders the events of a change feed, as <see cref="ChangeEventView"/> describes them.</summary>
/// <param name="AsLines">True for JSON lines, false for server-sent events.</param>
/// <param name="Int64AsString">Whether int64 values are written as strings.</param>
/// <param name="WithBefore">Whether changes have the row as it was before.</param>
internal readonly record struct ChangeEvents(bool AsLines, bool Int64AsString, bool WithBefore)
{
    public const string ServerSentType = "text/event-stream";
    public const string LinesType = "application/x-ndjson";

    // The readers of a node get the same page object, so it is rendered once for each format. It has the rows before for all or for none.
    private static readonly ConditionalWeakTable<ChangePage, RenderedPage?[]> s_rendered = [];

    /// <summary>Returns the events of the changes of a page.</summary>
    public RenderedPage Changes(ChangePage page, TimeProvider time)
    {
        var (formats, events) = (s_rendered.GetValue(page, static _ => new RenderedPage?[4]), this);
        lock (formats)
        {
            return formats[(AsLines ? 1 : 0) + (Int64AsString ? 2 : 0)] ??= new(Task.Run(() => events.Render(page)), time);
        }
    }

    /// <summary>Writes the event that says how far a page has resolved.</summary>
    public void WriteResolved(IBufferWriter<byte> output, ChangePage page)
    {
        using var json = new Utf8JsonWriter(output, JsonBuffer.WriterOptions);
        Begin(output, json, "resolved", page.Cursor);
        WriteVersion(json, page.Resolved);
        End(output, json, page.Cursor);
    }

    /// <summary>Writes the event that ends a stream after an error.</summary>
    public void WriteProblem(IBufferWriter<byte> output, GeoProblem problem, string cursor, string trace)
    {
        using var json = new Utf8JsonWriter(output, JsonBuffer.WriterOptions);
        Begin(output, json, "problem", cursor);
        json.WritePropertyName("problem");
        problem.Write(json, trace);
        End(output, json, cursor);
    }

    private List<byte[]> Render(ChangePage page)
    {
        var (parts, output) = (new List<byte[]>(), new ArrayBufferWriter<byte>());
        using var json = new Utf8JsonWriter(output, JsonBuffer.WriterOptions);
        foreach (var change in page.Changes)
        {
            Begin(output, json, change.Kind == ChangeKind.Drop ? "drop" : "change", change.Cursor);
            json.WriteString("table", change.Table);
            if (change.Kind == ChangeKind.Drop)
            {
                WriteVersion(json, change.Version);
                End(output, json, change.Cursor);
                continue;
            }

            json.WriteString("operation", NameOf(change.Kind));
            RowJson.WriteKey(json, change.Key, Int64AsString);
            WriteVersion(json, change.Version);
            RowJson.WriteMember(json, "row", change.Row, Int64AsString);
            JsonTexts.Write(json, JsonTexts.BesideRow, change.Row?.Values ?? []);
            if (WithBefore)
            {
                RowJson.WriteMember(json, "before", change.Before, Int64AsString);
                JsonTexts.Write(json, "beforeJsonTexts", change.Before?.Values ?? []);
            }

            End(output, json, change.Cursor);
            if (output.WrittenCount >= RenderedPage.PartBytes)
            {
                CutParts();
            }
        }

        CutParts();
        return parts;

        void CutParts()
        {
            for (var rest = output.WrittenSpan; !rest.IsEmpty; rest = rest[parts[^1].Length..])
            {
                parts.Add(rest[..Math.Min(rest.Length, RenderedPage.PartBytesMax)].ToArray());
            }

            output.ResetWrittenCount();
        }
    }

    private static string NameOf(ChangeKind kind) => kind switch
    {
        ChangeKind.Initial => "initial",
        ChangeKind.Insert => "insert",
        ChangeKind.Update => "update",
        ChangeKind.Delete => "delete",
        _ => "expire",
    };

    private static void WriteVersion(Utf8JsonWriter json, HlcTimestamp version)
    {
        json.WriteString("version", version.ToString());
        json.WriteString("timestamp", OperationView.TimeOf(version));
    }

    private void Begin(IBufferWriter<byte> output, Utf8JsonWriter json, string name, string cursor)
    {
        if (!AsLines)
        {
            Encoding.UTF8.GetBytes($"event: {name}\nid: {cursor}\ndata: ", output);
        }

        json.WriteStartObject();
        json.WriteString("event", name);
    }

    private void End(IBufferWriter<byte> output, Utf8JsonWriter json, string cursor)
    {
        json.WriteString("cursor", cursor);
        json.WriteEndObject();
        json.Flush();
        json.Reset();
        output.Write(AsLines ? "\n"u8 : "\n\n"u8);
    }
}
