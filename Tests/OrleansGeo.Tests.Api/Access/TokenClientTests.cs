using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Client;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Model;
using ExitCodes = OrleansGeo.Cli.ExitCodes;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>The .NET client and <c>geo</c> with tokens, at a node without API keys.</summary>
public sealed class TokenClientTests : IAsyncLifetime
{
    private const string Admin = """{"grants":"admin:*"}""";

    private readonly HandClock _clock = new();
    private readonly ModelGeoStore _model = new();
    private LoopbackIssuer _issuer = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _issuer = await LoopbackIssuer.StartAsync(_clock);

    public ValueTask DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task Client_asks_its_provider_for_each_request()
    {
        await using var node = await StartAsync();
        var token = _issuer.Token(Admin);
        using var store = Connect(_ => ValueTask.FromResult(token), node);
        Assert.Null((await CreateAsync(store, "one")).Error);
        Assert.Equal("token:ann", _model.LastOptions!.Source!.Key);

        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal("token-expired", (await CreateAsync(store, "two")).Error?.Code);
        token = _issuer.Token("""{"grants":"read:*"}""");
        Assert.Equal("not-allowed", (await CreateAsync(store, "two")).Error?.Code);
        token = _issuer.Token(Admin);
        Assert.Null((await CreateAsync(store, "two")).Error);
    }

    [Fact]
    public async Task Client_sends_nothing_without_a_token()
    {
        await using var node = await StartAsync();
        using var failing = Connect(static _ => throw new InvalidOperationException("signed out"), node);
        var error = (await CreateAsync(failing, "one")).Error;
        Assert.Equal((GeoErrorKind.RegionUnavailable, "token-unavailable"), (error?.Kind, error?.Code));
        Assert.EndsWith("signed out", error!.Detail, StringComparison.Ordinal);

        using var prefixed = Connect(_ => ValueTask.FromResult($"Bearer {_issuer.Token(Admin)}"), node);
        Assert.Equal("token-unavailable", (await CreateAsync(prefixed, "one")).Error?.Code);
        Assert.Null(_model.LastOptions);
    }

    [Fact]
    public async Task Write_that_no_node_can_verify_has_a_known_outcome()
    {
        _issuer.Fault = static _ => Task.FromResult(Results.StatusCode(503));
        await using var node = await StartAsync();
        using var store = Connect(_ => ValueTask.FromResult(_issuer.Token(Admin)), node);
        var error = (await CreateAsync(store, "one")).Error;
        Assert.Equal(GeoErrorKind.RegionUnavailable, error?.Kind);
        Assert.Contains("signing keys", error!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Geo_runs_the_token_command_again_when_the_token_has_expired()
    {
        await using var node = await StartAsync();
        using var geo = new Geo(null);
        var (old, next) = (geo.File("old", _issuer.Token("""{"exp":1}""")), geo.File("next", _issuer.Token(Admin)));
        await geo.OkAsync("profile", "add", "prod", "--url", node.Address, "--token-command", $"cat {old}; cp {next} {old}");
        geo.File("old", _issuer.Token("""{"exp":1}"""));
        await geo.OkAsync("db", "create", "one", "us-east1", "--profile", "prod");
        var curl = await geo.OkAsync("db", "list", "--profile", "prod", "--curl");
        Assert.Contains($"Bearer $(cat {old}; ", curl, StringComparison.Ordinal);

        var expired = await geo.FailAsync(ExitCodes.Failed, "db", "list", "--url", node.Address, "--key", _issuer.Token("""{"exp":1}"""));
        Assert.Contains("The token expired at 1970", expired, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exit 3", "ended with the exit code 3")]
    [InlineData("echo please sign in", "must print only the token")]
    [InlineData("true", "must print only the token")]
    public async Task Geo_names_a_token_command_that_fails(string command, string reason)
    {
        using var geo = new Geo(null);
        var errors = await geo.FailAsync(ExitCodes.Usage, "profile", "add", "prod", "--url", _issuer.Address, "--token-command", command);
        Assert.Contains($"'{command}' {reason}", errors, StringComparison.Ordinal);
    }

    private static Task<GeoResult<DatabaseInfo>> CreateAsync(IGeoStore store, string name) =>
        store.CreateDatabaseAsync(new(name, "us-east1", ["us-east1"]), RequestOptions.Default, Cancellation);

    private static HttpGeoStore Connect(Func<CancellationToken, ValueTask<string>> provider, LoopbackNode node) => new(
        new() { Endpoints = { new(node.Address) }, TokenProvider = provider, AnswerTimeout = TimeSpan.FromMinutes(1) },
        null, new HandTime());

    private Task<LoopbackNode> StartAsync() => LoopbackNode.StartAsync(_model, services: services =>
        new SecuritySettings { Tokens = TokenHost.SettingsOf(_issuer) }.AddTo(services.AddSingleton<TimeProvider>(_clock)));
}
