using System.IO.Compression;
using System.Text.Json;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The files of an archive that <c>geo debug-bundle</c> has written, and the messages of the command.</summary>
public sealed record Bundle(IReadOnlyDictionary<string, string> Files, string Messages)
{
    /// <summary>The reasons why parts are missing, by their names.</summary>
    public IReadOnlyDictionary<string, string> Missing => Json("bundle.json").GetProperty("missing").EnumerateArray().ToDictionary(
        static part => part.GetProperty("name").GetString()!, static part => part.GetProperty("reason").GetString()!);

    /// <summary>Runs the command, which must succeed.</summary>
    public static async Task<Bundle> CollectAsync(Geo geo)
    {
        var path = Path.Combine(geo.Folder, $"{Guid.NewGuid()}.zip");
        var outcome = await geo.RunAsync(["debug-bundle", path]);
        Assert.True(outcome.Code == 0 && outcome.Output.TrimEnd() == path, outcome.ToString());
        var files = new Dictionary<string, string>();
        await using var archive = await ZipFile.OpenReadAsync(path, TestContext.Current.CancellationToken);
        foreach (var entry in archive.Entries)
        {
            using var reader = new StreamReader(await entry.OpenAsync(TestContext.Current.CancellationToken));
            files.Add(entry.FullName, await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
        }

        return new(files, outcome.Errors);
    }

    public JsonElement Json(string name) => JsonElement.Parse(Files[name]);

    /// <summary>Returns the lines of all files that contain a text, as it is or as hexadecimal bytes.</summary>
    public IEnumerable<string> Find(string text) =>
        from file in Files
        from line in file.Value.Split('\n').Append(file.Key)
        where line.Contains(text, StringComparison.OrdinalIgnoreCase)
            || line.Contains(Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(text)), StringComparison.OrdinalIgnoreCase)
        select $"{file.Key}: {line.Trim()}";
}
