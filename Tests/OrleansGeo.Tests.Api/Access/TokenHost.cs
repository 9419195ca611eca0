using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Silo;
using OrleansGeo.Silo.Tokens;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>The REST interface with the security settings of geo-silo, an issuer, an API key for the fixture, and one clock.</summary>
internal sealed class TokenHost : IAsyncDisposable
{
    private readonly KeyFile _keys = new();

    public HandClock Clock { get; } = new();

    public LogLines Log { get; } = new();

    public LoopbackIssuer Issuer { get; private set; } = null!;

    public ApiFixture Api { get; private set; } = null!;

    public static TokenSettings SettingsOf(LoopbackIssuer issuer) => new()
    {
        Issuer = issuer.Address,
        Audience = LoopbackIssuer.Audience,
        GrantsClaim = "grants",
        Roles = ["operators=observe", "cn=shop,ou=groups=read:geo", "cn=shop,ou=groups=write:shop"],
    };

    /// <summary>Starts the issuer, lets the test change it or the settings, and starts the host.</summary>
    public static async Task<TokenHost> StartAsync(
        Func<LoopbackIssuer, TokenSettings, TokenSettings>? prepare = null, Action<IServiceCollection>? more = null)
    {
        var host = new TokenHost();
        host.Issuer = await LoopbackIssuer.StartAsync(host.Clock);
        var tokens = prepare?.Invoke(host.Issuer, SettingsOf(host.Issuer)) ?? SettingsOf(host.Issuer);
        Assert.Empty(tokens.Wrong());
        host.Api = await ApiFixture.StartAsync(null, host._keys.Add("admin", "admin:*"), services: services =>
        {
            services.AddSingleton<TimeProvider>(host.Clock).AddSingleton<ILoggerProvider>(host.Log);
            new SecuritySettings { ApiKeys = host._keys.Path, Tokens = tokens }.AddTo(services);
            more?.Invoke(services);
        });
        return host;
    }

    /// <summary>Sends a request without a body. By default it needs the right to read the database geo.</summary>
    public Task<Reply> SendAsync(string token, string path = "/v1/databases/geo", string method = "GET") =>
        Api.SendAsync(method, path, null as string, ("Authorization", $"Bearer {token}"));

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        await Issuer.DisposeAsync();
        _keys.Dispose();
    }
}
