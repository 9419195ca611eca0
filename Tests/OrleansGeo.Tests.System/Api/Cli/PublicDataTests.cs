using System.Text.Json.Nodes;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>Imports of files that Debian's packages iso-codes and tzdata install.</summary>
public sealed class PublicDataTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>
{
    [Theory]
    [InlineData("countries")]
    [InlineData("currencies")]
    [InlineData("scripts")]
    [InlineData("time zones")]
    public async Task Public_data_goes_in_by_its_documented_command_and_comes_out_the_same(string data)
    {
        var page = SourceTree.Read("docs/import-export.md").Split('\n');
        var database = $"atlas-{data[..3]}";
        var command = page.Single(line => line.StartsWith($"| {data} |", StringComparison.Ordinal)).Split('`')[1]
            .Replace("atlas", database).Replace("'", "").Split(' ')[1..];
        var (table, path) = (command[1], command[2]);
        Assert.SkipUnless(File.Exists(path), $"{path} is not installed");
        using var geo = new Geo(nodes.Url.AbsoluteUri);
        await geo.OkAsync("db", "create", database, "us-east1");
        await geo.OkAsync(command);

        var text = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);
        var expected = path.EndsWith(".json", StringComparison.Ordinal)
            ? JsonNode.Parse(text)!.AsObject().Single().Value!.AsArray().Select(static row => Show(row!))
            : text.Split('\n').Where(static line => line is [not '#', ..]).Select(static line => Show(new JsonObject(
                "countries place id note".Split(' ')
                    .Zip(line.Split('\t'), static (name, value) => KeyValuePair.Create(name, (JsonNode?)value)))));
        var exported = JsonNode.Parse(await geo.OkAsync("export", table, "--format", "json-array"))!.AsArray();
        Assert.True(exported.Count > 100);
        Assert.Equal(expected.Order(StringComparer.Ordinal), exported.Select(static row => Show(row!)).Order(StringComparer.Ordinal));

        static string Show(JsonNode row) => string.Join(' ', row.AsObject().Where(static member => member.Value is not null)
            .Select(static member => $"{member.Key}={member.Value!.ToJsonString()}").Order(StringComparer.Ordinal));
    }
}
