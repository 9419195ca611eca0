using System.Net;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access;
using OrleansGeo.Security;
using OrleansGeo.Tests.Api.Access;

namespace OrleansGeo.Tests.Api.Changes;

/// <summary>The stream of a change feed, with prepared pages.</summary>
public sealed class ChangeStreamTests
{
    private const string Path = "/v1/databases/geo/tables/city/changes";
    private static readonly (string, string) s_lines = ("Accept", "application/x-ndjson");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("start=yesterday", "start")]
    [InlineData("until=later", "until")]
    [InlineData("before=yes", "before")]
    public async Task A_wrong_parameter_is_named(string query, string field)
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.SendAsync("GET", $"{Path}?{query}")).IsProblem(400, "bad-parameter", field);
    }

    [Fact]
    public async Task Changes_that_are_no_longer_kept_are_gone()
    {
        await using var api = await ApiFixture.StartAsync();
        api.Store.Feed = static _ => (null, new(GeoErrorKind.TooOld, "timestamp-too-old", "Collected."));
        (await api.SendAsync("GET", $"{Path}?start=2020-01-01T00:00:00Z")).IsProblem(410, "timestamp-too-old", null);
    }

    [Fact]
    public async Task An_error_ends_the_stream_with_the_last_cursor()
    {
        await using var api = await ApiFixture.StartAsync();
        api.Store.Feed = static request => request.Start is ChangeStart.After
            ? (null, new(GeoErrorKind.QuorumUnavailable, "quorum-unavailable", "No quorum."))
            : (PageOf("x"), null);
        var lines = (await api.SendAsync("GET", Path, null as string, s_lines)).Is(200).Text.TrimEnd().Split('\n');
        Assert.Equal(3, lines.Length);
        Assert.Matches("""^{"event":"problem","problem":{.*"status":503.*},"cursor":"page"}$""", lines[2]);
    }

    [Fact]
    public async Task The_feed_of_a_database_has_an_event_for_a_dropped_table()
    {
        await using var api = await ApiFixture.StartAsync();
        api.Store.Feed = static request =>
            (new(request.WithDrops ? [new("city", ChangeKind.Drop, [], new(1), null, null, "drop")] : [], new(1), "page"), null);
        var text = (await api.SendAsync("GET", "/v1/databases/geo/changes?until=now", null as string, s_lines)).Is(200).Text;
        Assert.Matches("""^{"event":"drop","table":"city","version":"[^"]+","timestamp":"[^"]+","cursor":"drop"}$""", text.Split('\n')[0]);
    }

    [Fact]
    public async Task A_browser_that_reconnects_during_an_outage_gets_a_stream()
    {
        await using var api = await ApiFixture.StartAsync();
        api.Store.Feed = static _ => (null, new(GeoErrorKind.QuorumUnavailable, "quorum-unavailable", "No quorum."));
        (await api.SendAsync("GET", Path, null as string, ("Accept", "text/event-stream"), ("Last-Event-ID", "page"))).Is(200);
        (await api.SendAsync("GET", Path, null as string, s_lines, ("Last-Event-ID", "page"))).Is(503);
    }

    [Fact]
    public async Task Streams_accept_the_media_type_that_browsers_ask_for()
    {
        await using var api = await ApiFixture.StartAsync();
        foreach (var path in (string[])[Path, "/v1/databases/geo/changes", "/v1/events"])
        {
            (await api.SendAsync("GET", path, null as string, ("Accept", "text/event-stream"))).Is(200);
            (await api.SendAsync("GET", path, null as string, ("Accept", "text/csv"))).Is(406);
        }
    }

    [Fact]
    public async Task A_reader_that_takes_nothing_is_disconnected_and_costs_one_page()
    {
        var (time, pages) = (new Alarm(), 0);
        await using var api = await ApiFixture.StartAsync(services: services => services.AddSingleton<TimeProvider>(time));
        api.Store.Feed = _ => (PageOf(new('x', 500_000 + Interlocked.Increment(ref pages))), null);
        using var client = api.Server.CreateClient();
        using var response = await client.GetAsync(Path, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        (await time.Set.Task.WaitAsync(Cancellation))();
        await Assert.ThrowsAnyAsync<Exception>(() => response.Content.ReadAsByteArrayAsync(Cancellation));
        Assert.Equal(1, pages);
    }

    [Fact]
    public async Task A_stream_ends_when_its_key_is_removed()
    {
        using var keys = new KeyFile();
        await using var api = await ApiFixture.StartAsync(keys.Path, keys.Add("admin", "admin:*"));
        var without = await File.ReadAllTextAsync(keys.Path, Cancellation);
        var file = api.Services.GetRequiredService<Reloaded<ApiKeyRing>>();
        var (reader, pages) = (keys.Add("reader", "read:geo"), 0);
        file.Reload();
        api.Store.Feed = _ =>
        {
            if (++pages == 3)
            {
                File.WriteAllText(keys.Path, without);
                file.Reload();
            }

            return pages < 9 ? (PageOf($"secret {pages}"), null) : (null, new(GeoErrorKind.Overloaded, "overloaded", "The end."));
        };
        var text = (await api.SendAsync("GET", Path, null as string, s_lines, ("Authorization", $"Bearer {reader}"))).Is(200).Text;
        Assert.Contains("secret 2", text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret 3", text, StringComparison.Ordinal);
        Assert.Contains("\"status\":403", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_that_does_not_fit_into_memory_ends_the_stream_before_it()
    {
        var (memory, large) = (new NodeMemory(1 << 20), PageOf(new string('x', 400_000)));
        await using var api = await ApiFixture.StartAsync(services: services => services.AddSingleton(memory));
        api.Store.Feed = _ => (large, null);
        (await api.SendAsync("GET", $"{Path}?until=now", null as string, s_lines)).Is(429);

        api.Store.Feed = request => (request.Start is ChangeStart.After ? large : PageOf(new string('x', 100_000)), null);
        var lines = (await api.SendAsync("GET", Path, null as string, s_lines)).Is(200).Text.TrimEnd().Split('\n');
        Assert.Matches("""^{"event":"problem","problem":{.*"status":429.*},"cursor":"page"}$""", lines[2]);
        await Eventually.HoldsAsync("the memory is free", () => memory.UsedBytes == 0);
    }

    private static ChangePage PageOf(string name) => new(
        [new("city", ChangeKind.Insert, [Datum.FromInt64(1)], new(5), new([new("name", Datum.FromString(name))]), null, "change")],
        new(9), "page");

    // Hands out the callback of the first timer of half a minute. No timer fires by itself.
    private sealed class Alarm : TimeProvider
    {
        public TaskCompletionSource<Action> Set { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == TimeSpan.FromSeconds(30))
            {
                Set.TrySetResult(() => callback(state));
            }

            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
