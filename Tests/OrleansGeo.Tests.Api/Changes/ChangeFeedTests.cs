using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api.Changes;

/// <summary>Change feeds of the real engine, over REST, from C# over HTTP, and with geo.</summary>
public sealed class ChangeFeedTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";
    private static readonly (string, string) s_patient = ("Geo-Timeout-Ms", "60000");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Events_have_the_operation_and_both_rows_and_can_be_resumed()
    {
        var first = await CreateWithChangesAsync("events");
        using var client = engine.Api.Server.CreateClient();
        client.DefaultRequestHeaders.Add(s_patient.Item1, s_patient.Item2);
        var path = $"{Tables}/events/changes?start=2020-01-01T00:00:00Z&until=now&before=true";
        var all = await EventsAsync(client, path);
        Assert.Equal("resolved", all[^1].EventType);
        var changes = all.FindAll(static item => item.EventType == "change");
        Assert.Equal(
            [
                """insert ["a"] {"id":"a","n":1} null""", """update ["a"] {"id":"a","n":null} {"id":"a","n":1}""",
                """delete ["a"] null {"id":"a","n":null}""",
            ],
            changes.Select(static item => JsonElement.Parse(item.Data)).Select(static change => string.Join(
                ' ', change.GetProperty("operation").GetString(), change.GetProperty("key").GetRawText(),
                change.GetProperty("row").GetRawText(), change.GetProperty("before").GetRawText())));
        Assert.Equal(first, JsonElement.Parse(changes[0].Data).GetProperty("version").GetString());

        client.DefaultRequestHeaders.Add("Last-Event-ID", changes[0].EventId);
        var rest = (await EventsAsync(client, path)).Where(static item => item.EventType == "change");
        Assert.Equal(changes.Skip(1).Select(static item => item.Data), rest.Select(static item => item.Data));
        (await engine.Api.SendAsync("GET", $"{Tables}/t/changes?cursor={changes[0].EventId}")).IsProblem(400, "bad-cursor", "cursor");
    }

    [Fact]
    public async Task Wrong_requests_are_refused_before_the_stream_begins()
    {
        (await engine.Api.SendAsync("GET", $"{Tables}/t/changes?cursor=nonsense")).IsProblem(400, "bad-cursor", "cursor");
        (await engine.Api.SendAsync("GET", $"{Tables}/t/changes?start=2999-01-01T00:00:00Z"))
            .IsProblem(400, "timestamp-in-future", "start");
        (await engine.Api.SendAsync("GET", $"{Tables}/none/changes", null as string, s_patient)).IsProblem(404, "table-not-found", "table");
    }

    [Fact]
    public async Task A_program_and_geo_read_the_changes_over_HTTP()
    {
        await CreateWithChangesAsync("clients");
        await using var node = await LoopbackNode.StartAsync(engine.Api.Services.GetRequiredService<IGeoStore>());
        using var store = node.Connect();
        var feed = new GeoClient(store).Database("d").Table<Counter>("clients").Changes(new ChangeStart.Since(new(1)), withBefore: true);
        Assert.Equal(
            [
                (ChangeKind.Insert, new("a", 1), null), (ChangeKind.Update, new("a", null), new("a", 1)),
                (ChangeKind.Delete, null, new("a", null)),
            ],
            await feed.Take(3).Select(static change => (change.Kind, change.Value, change.Before)).ToListAsync(Cancellation));

        using var geo = new Geo(node.Address);
        var printed = await geo.OkAsync("changes", "d", "--start", "2020-01-01T00:00:00Z", "--until", "now");
        Assert.Matches("""insert +clients +{"id":"a","n":1}\n.*update +clients.*\n.*delete +clients +\["a"\]""", printed);
    }

    [Fact]
    public async Task Geo_continues_after_the_last_whole_event_when_its_node_fails()
    {
        var queries = new List<string>();
        await using var node = await PreparedNode.StartAsync(async http =>
        {
            queries.Add(http.Request.QueryString.Value!);
            await http.Response.WriteAsync(
                $$"""{"event":"resolved","cursor":"c{{queries.Count}}"}""" + (queries.Count == 1 ? "\n{\"event\":\"cha" : "\n"),
                http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        await geo.OkAsync("changes", "d.t", "--until", "now");
        Assert.Equal(["?until=now", "?cursor=c1&until=now"], queries);
    }

    private static async Task<List<SseItem<string>>> EventsAsync(HttpClient client, string path) =>
        await SseParser.Create(await client.GetStreamAsync(path, Cancellation)).EnumerateAsync(Cancellation).ToListAsync(Cancellation);

    // Returns the version of the first change.
    private async Task<string> CreateWithChangesAsync(string table)
    {
        (await engine.Api.SendAsync("POST", Tables, $$"""
            {"name":"{{table}}","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"n","type":"int64"}]}
            """, s_patient)).Is(201);
        var row = $"{Tables}/{table}/rows/a";
        var first = (await engine.Api.SendAsync("PUT", row, """{"n":1}""", s_patient)).Is(201);
        (await engine.Api.SendAsync("PUT", row, "{}", s_patient)).Is(200);
        (await engine.Api.SendAsync("DELETE", row, null as string, s_patient)).Is(204);
        return first.ETag.Trim('"');
    }

    private sealed record Counter(string Id, long? N);
}
