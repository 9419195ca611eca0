using System.Collections.Concurrent;
using System.Security.Claims;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OrleansGeo.Api;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>Endpoints of a user's own program next to the REST interface of its node.</summary>
public sealed class OwnEndpointTests : IDisposable
{
    private readonly KeyFile _keys = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Own_endpoints_accept_pages_of_other_origins()
    {
        await using var api = await StartAsync();
        var origin = ("Origin", "https://shop.example");
        (await api.SendAsync("GET", "/own", null as string, origin)).Is(200);
        (await api.SendAsync("GET", "/v1/cluster", null as string, origin)).IsProblem(403, "foreign-page", "Origin");
    }

    [Fact]
    public async Task Own_endpoints_have_no_limits_for_callers_and_bodies()
    {
        await using var api = await StartAsync(static services => services.AddSingleton(new CallerLimits { BytesMax = 4_000 }));
        Assert.Equal("1", await PostAsync(api, $$"""{"count":1,"text":"{{new string('x', 5_000)}}"}"""));
        (await api.SendAsync("POST", "/v1/databases", new string(' ', 5_000))).IsProblem(429, "caller-limit", null);
        var kestrel = api.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        Assert.Equal(new KestrelServerLimits().MaxRequestBodySize, kestrel.Limits.MaxRequestBodySize);
    }

    [Fact]
    public async Task Own_endpoints_read_and_answer_as_without_the_REST_interface()
    {
        await using var api = await StartAsync();
        Assert.Equal("5", await PostAsync(api, """{"count":"5"}"""));
        Assert.Null((await api.SendAsync("GET", "/own/missing")).Is(404).ContentType);
        await Assert.ThrowsAsync<NotSupportedException>(() => api.SendAsync("GET", "/own/broken"));
    }

    [Theory]
    [InlineData("Bearer")]
    [InlineData(null)]
    public async Task Own_tokens_and_API_keys_are_distinguished(string? defaultScheme)
    {
        await using var api = await ApiFixture.StartAsync(
            _keys.Path, _keys.Add("admin", "admin:*"), Map, services => (defaultScheme is null
                ? services.AddAuthentication() : services.AddAuthentication(defaultScheme))
                .AddScheme<AuthenticationSchemeOptions, OwnTokens>("Bearer", static _ => { }));
        var own = ("Authorization", "Bearer own");
        (await api.SendAsync("GET", "/own/account", null as string, own)).Is(200);
        (await api.SendAsync("GET", "/own/account")).Is(401);
        (await api.SendAsync("GET", "/v1/cluster")).Is(200);
        (await api.SendAsync("GET", "/v1/cluster", null as string, own)).IsProblem(401, "key-unknown", "Authorization");
    }

    [Theory]
    [InlineData("http://[::]:8080", false, 1)]
    [InlineData("http://0.0.0.0:8080", false, 1)]
    [InlineData("http://10.0.0.1:8080", false, 1)]
    [InlineData("http://[::]:8080", true, 0)]
    [InlineData("http://localhost:8080", false, 0)]
    [InlineData("http://127.0.0.1:8080", false, 0)]
    [InlineData("http://[::1]:8080", false, 0)]
    public async Task Log_warns_that_other_machines_need_no_key(string address, bool hasKeys, int warnings)
    {
        _keys.Add("admin", "admin:*");
        var log = new WarningLog();
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders().AddProvider(log);
        builder.Services.AddSingleton<IGeoStore>(static _ => throw new InvalidOperationException("no store is asked here"));
        builder.Services.AddGeoApi();
        if (hasKeys)
        {
            builder.Services.AddGeoApiKeys(_keys.Path);
        }

        // The server of the test has no port.
        await using var app = builder.Build();
        var addresses = new ServerAddressesFeature();
        addresses.Addresses.Add(address);
        app.GetTestServer().Features.Set<IServerAddressesFeature>(addresses);
        app.MapGeoApi();
        await app.StartAsync(TestContext.Current.CancellationToken);
        Assert.Equal(warnings, log.Lines.Count(line => line.Contains($"listens on {address} without API keys", StringComparison.Ordinal)));
    }

    private static Task<ApiFixture> StartAsync(Action<IServiceCollection>? services = null) =>
        ApiFixture.StartAsync(map: Map, services: services);

    private static async Task<string> PostAsync(ApiFixture api, string json)
    {
        using var client = api.Server.CreateClient();
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var answer = await client.PostAsync(new Uri("/own", UriKind.Relative), body, TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private static void Map(WebApplication app)
    {
        app.MapGet("/own", static () => "here").AllowAnonymous();
        app.MapPost("/own", static (Order order) => order.Count).AllowAnonymous();
        app.MapGet("/own/missing", static () => Results.NotFound()).AllowAnonymous();
        app.MapGet("/own/broken", static string () => throw new NotSupportedException()).AllowAnonymous();
        app.MapGet("/own/account", static () => "yours").RequireAuthorization(static policy => policy
            .AddAuthenticationSchemes("Bearer").RequireAuthenticatedUser());
    }

    private sealed record Order(int Count, string? Text);

    private sealed class OwnTokens(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            Request.Headers.Authorization == "Bearer own"
                ? AuthenticateResult.Success(new(new ClaimsPrincipal(new ClaimsIdentity("own")), Scheme.Name))
                : AuthenticateResult.NoResult());
    }

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));
    }
}
