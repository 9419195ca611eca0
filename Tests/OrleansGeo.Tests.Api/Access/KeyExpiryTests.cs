using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api.Access;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>API keys that expire.</summary>
public sealed class KeyExpiryTests : IDisposable
{
    private readonly KeyFile _keys = new();
    private readonly HandClock _clock = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Node_warns_before_a_key_expires_and_refuses_it_after()
    {
        var (key, log) = (Add("2100-01-16").Output, new LogLines());
        await using var api = await ApiFixture.StartAsync(
            _keys.Path, _keys.Add("admin", "admin:*"),
            services: services => services.AddSingleton<TimeProvider>(_clock).AddSingleton<ILoggerProvider>(log));
        Task<Reply> SendAsync(string text) => api.SendAsync("GET", "/v1/nodes", null as string, ("Authorization", $"Bearer {text}"));
        Assert.Contains("\norleansgeo_api_key_remaining_seconds{} 1296000\n", (await api.SendAsync("GET", "/metrics")).Text);
        _clock.FireAll(ExpiringKeys.Period);
        Assert.Empty(log.Warnings);
        _clock.FireAll(ExpiringKeys.Period);
        Assert.StartsWith("The API key job expires at 2100-01-16T00:00:00Z.", Assert.Single(log.Warnings), StringComparison.Ordinal);

        _clock.Advance(TimeSpan.FromDays(13) - TimeSpan.FromSeconds(1));
        (await SendAsync(key)).Is(200);
        _clock.Advance(TimeSpan.FromSeconds(1));
        var refused = await SendAsync(key);
        refused.IsProblem(401, "key-expired", "Authorization");
        Assert.Contains("The API key job expired at 2100-01-16T00:00:00Z.", refused.Text, StringComparison.Ordinal);

        // Only the holder of the key learns that it has expired.
        (await SendAsync("geo.job.guess")).IsProblem(401, "key-unknown", "Authorization");
    }

    [Fact]
    public async Task Stream_of_events_ends_when_its_key_expires()
    {
        var (key, time) = (Add("2100-01-02").Output, new JumpingClock());
        await using var api = await ApiFixture.StartAsync(
            _keys.Path, _keys.Add("admin", "admin:*"), services: services => services.AddSingleton<TimeProvider>(time));
        using var http = api.Server.CreateClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        var stop = TestContext.Current.CancellationToken;
        using var events = new StreamReader(await http.GetStreamAsync(new Uri("/v1/events", UriKind.Relative), stop));
        Assert.Equal("event: alive", await events.ReadLineAsync(stop));
        time.Now = time.Now.AddDays(1);
        Assert.DoesNotContain("event: alive", await events.ReadToEndAsync(stop), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("90d", "2100-04-01T00:00:00Z")]
    [InlineData("12h", "2100-01-01T12:00:00Z")]
    [InlineData("2100-03-31", "2100-03-31T00:00:00Z")]
    [InlineData("2100-03-31T12:00:00Z", "2100-03-31T12:00:00Z")]
    [InlineData("2100-03-31T12:00:00+02:00", "2100-03-31T10:00:00Z")]
    public void Expiry_is_a_duration_a_day_or_a_time(string text, string end) =>
        Assert.Equal(end, KeyExpiry.Text(KeyExpiry.Parse(text, _clock.GetUtcNow())!.Value));

    [Theory]
    [InlineData("90", "is invalid")]
    [InlineData("3m", "is invalid")]
    [InlineData("-1d", "is invalid")]
    [InlineData("99999999d", "is invalid")]
    [InlineData("01/02/2100", "is invalid")]
    [InlineData("2100-03-31T12:00:00", "is invalid")]
    [InlineData("0d", "is not in the future")]
    [InlineData("2020-01-01", "is not in the future")]
    public void Command_refuses_an_unclear_or_past_expiry(string text, string reason)
    {
        var (code, _, errors) = Add(text);
        Assert.Equal(2, code);
        Assert.Contains($"--expires {text} {reason}", errors, StringComparison.Ordinal);
        Assert.False(File.Exists(_keys.Path));
    }

    [Theory]
    [InlineData("expires=90d")]
    [InlineData("expires=")]
    [InlineData("expires=2100-01-01 expires=2200-01-01")]
    public void Key_file_refuses_an_unclear_expiry(string text)
    {
        Assert.Null(ApiKey.Parse($"{ApiKey.New("job", [new(Right.Observe, null)]).Key} {text}", out var wrong));
        Assert.Contains("invalid or repeated expiry", wrong, StringComparison.Ordinal);
    }

    private (int Code, string Output, string Errors) Add(string expires)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        return (KeyCommand.Run("job", ["observe"], _keys.Path, output, errors, null, expires), output.ToString().Trim(), errors.ToString());
    }

    // Its timers are real.
    private sealed class JumpingClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
