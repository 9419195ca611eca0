using System.Collections.Concurrent;
using System.Text.Json;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The table of a database that survives the loss of a zone or of a region, and the rows that were acknowledged in it.</summary>
internal sealed class LabTable(string survives, LabWait wait)
{
    private const string Schema =
        """{"name":"notes","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"text","type":"string"}]}""";

    public string Path => $"/v1/databases/{survives}/tables/notes";

    public ConcurrentQueue<string> Acknowledged { get; } = new();

    /// <summary>Creates the database, at home in the first region, and the table.</summary>
    public async Task CreateAsync(LabClient client, IReadOnlyList<string> regions)
    {
        var secondaryRegion = survives == "region" ? regions[1] : null;
        var database = JsonSerializer.Serialize(
            new { name = survives, primaryRegion = regions[0], secondaryRegion, regions, survive = survives });
        foreach (var (path, json) in new[] { ("/v1/databases", database), ($"/v1/databases/{survives}/tables", Schema) })
        {
            // A request without an answer may have created it.
            await wait.UntilAsync(
                $"POST {path} succeeds", () => client.SendAsync(HttpMethod.Post, path, json), static answer => answer.Status is 201 or 409);
        }
    }

    /// <summary>Checks that every acknowledged row exists with its value.</summary>
    public async Task AssertNoneIsLostAsync(LabClient client)
    {
        var missing = Acknowledged.ToHashSet();
        string? next = null;
        do
        {
            var path = next is null ? $"{Path}/rows" : $"{Path}/rows?page={Uri.EscapeDataString(next)}";
            var page = (await wait.UntilAsync($"{Path} is read", () => client.GetAsync(path), static one => one.IsOk)).Json;
            missing.ExceptWith(page["rows"]!.AsArray().Select(static row => (string)row!["row"]!["text"]!));
            next = (string?)page["next"];
        }
        while (next is not null);
        Assert.Empty(missing);
    }
}
