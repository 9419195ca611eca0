using System.IO.Compression;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Status;

/// <summary>A file or folder that a debug bundle lacks.</summary>
internal sealed record MissingPart(string Name, string Reason)
{
    public static JsonText Json(MissingPart part) => JsonText.Object(("name", part.Name), ("reason", part.Reason));
}

/// <summary>Writes a debug bundle as a ZIP archive. Its first file, <c>bundle.json</c>, says what is missing.</summary>
internal static class BundleWriter
{
    private static readonly JsonSerializerOptions s_indented =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Formats JSON for people.</summary>
    public static string Indent(JsonNode? json) => $"{json?.ToJsonString(s_indented)}\n";

    /// <summary>Writes the archive, and returns the parts that it lacks.</summary>
    public static async Task<ImmutableArray<MissingPart>> WriteAsync(Stream stream, IEnumerable<BundlePart> parts, CliSession session)
    {
        ImmutableArray<MissingPart> missing =
            [.. parts.Where(static part => part.Missing is not null).Select(static part => new MissingPart(part.Name, part.Missing!))];
        var contents = JsonText.Object(
            ("collectedAt", $"{session.Host.Time.GetUtcNow().UtcDateTime:O}"), ("missing", missing.Select(MissingPart.Json)));
        await using var archive = await ZipArchive.CreateAsync(stream, ZipArchiveMode.Create, true, null, session.Cancellation);
        foreach (var (name, text, _) in parts.Prepend(new("bundle.json", Indent(JsonNode.Parse(contents.ToString())))))
        {
            if (text is not null)
            {
                await using var entry = await archive.CreateEntry(name).OpenAsync(session.Cancellation);
                await entry.WriteAsync(Encoding.UTF8.GetBytes(text), session.Cancellation);
            }
        }

        return missing;
    }
}
