using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using OrleansGeo.Api.Access.Tokens;

namespace OrleansGeo.Silo.Tokens;

/// <summary>
/// Knows the signing keys and addresses of the issuer, from OpenID discovery. It replaces the library's ConfigurationManager, which accepts
/// a withdrawn key for another hour, and lets requests wait for a silent issuer one after the other.
/// </summary>
internal sealed partial class IdentityProvider(TokenSettings settings, TimeProvider time, ILogger<IdentityProvider> log)
    : IHostedService, IConsoleSignIn, IDocumentRetriever, IDisposable
{
    /// <summary>The time between two regular reads. A withdrawn key is accepted until the next one.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    /// <summary>The shortest time between two reads. Every caller can cause one, with a token that names an unknown key.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private const int DocumentBytesMax = 1024 * 1024;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = !new Uri(settings.Issuer!).IsLoopback })
    {
        MaxResponseContentBufferSize = DocumentBytesMax,
    };

    private readonly Lock _lock = new();
    private volatile OpenIdConnectConfiguration? _known;
    private Task<bool>? _read;
    private long _readEndedAt;
    private string? _lastReport;
    private ITimer? _timer;

    // The node starts without an answer, because API keys and other nodes do not need the issuer.
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = RefreshAsync();
        _timer = time.CreateTimer(static self => _ = ((IdentityProvider)self!).RefreshAsync(), this, Period, Period);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _timer?.Dispose();
        _http.Dispose();
    }

    /// <summary>Returns the known keys with this id; all keys if there is no id.</summary>
    public IEnumerable<SecurityKey> KeysOf(string? id) =>
        _known?.SigningKeys.Where(key => string.IsNullOrEmpty(id) || key.KeyId == id) ?? [];

    /// <summary>Reads the keys, or joins the read that is running or has just ended. Returns whether the issuer has answered.</summary>
    public Task<bool> RefreshAsync()
    {
        lock (_lock)
        {
            return _read is null || (_read.IsCompleted && time.GetElapsedTime(_readEndedAt) >= Pause) ? _read = Task.Run(ReadAsync) : _read;
        }
    }

    public async ValueTask<ConsoleSignIn?> FindAsync(CancellationToken cancellation)
    {
        if (_known is null)
        {
            await RefreshAsync().WaitAsync(cancellation);
        }

        return AddressOf(_known?.AuthorizationEndpoint) is { } authorization && AddressOf(_known?.TokenEndpoint) is { } token
            ? new(WithAudience(authorization), token, settings.ConsoleClient!, settings.ConsoleScope)
            : null;
    }

    async Task<string> IDocumentRetriever.GetDocumentAsync(string address, CancellationToken cancel)
    {
        var text = await _http.GetStringAsync(
            AddressOf(address) ?? throw new InvalidDataException($"{address} is not an https address"), cancel);

        // The library would put the whole page into its message.
        if (!text.AsSpan().TrimStart().StartsWith('{'))
        {
            throw new InvalidDataException($"the answer of {address} is not JSON");
        }

        return text;
    }

    private static Uri? AddressOf(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address) && TokenSettings.IsProtected(address) ? address : null;

    // Without the parameter, Auth0 issues an opaque token. Other providers must ignore parameters that they do not know (RFC 6749, 3.1).
    private Uri WithAudience(Uri authorization) =>
        new(QueryHelpers.AddQueryString(authorization.AbsoluteUri, "audience", settings.Audience!));

    private async Task<bool> ReadAsync()
    {
        var address = $"{settings.Issuer!.TrimEnd('/')}/.well-known/openid-configuration";
        using var timeout = new CancellationTokenSource(s_timeout, time);
        try
        {
            var read = await OpenIdConnectConfigurationRetriever.GetAsync(address, this, timeout.Token);
            if (read.Issuer != settings.Issuer)
            {
                throw new InvalidDataException($"it names the issuer '{read.Issuer}', which --token-issuer must repeat exactly");
            }

            if (read.JsonWebKeySet is null)
            {
                throw new InvalidDataException("it has no jwks_uri");
            }

            _known = read;
            var ids = string.Join(", ", read.SigningKeys.Select(static key => key.KeyId).Distinct(StringComparer.Ordinal));
            if (IsNews(ids))
            {
                LogKeys(log, settings.Issuer, ids);
            }

            return true;
        }
        catch (Exception failure)
        {
            // The parsers of the library throw exceptions of many types. The keys of the last answer stay in use.
            var reason = timeout.IsCancellationRequested
                ? $"no answer within {s_timeout.TotalSeconds} s"
                : failure.GetBaseException().Message.TrimEnd('.');
            if (IsNews(reason))
            {
                LogUnavailable(log, address, reason);
            }

            return false;
        }
        finally
        {
            _readEndedAt = time.GetTimestamp();
        }
    }

    private bool IsNews(string report) => Interlocked.Exchange(ref _lastReport, report) != report;

    [LoggerMessage(1, LogLevel.Information, "The issuer {Issuer} signs tokens with these keys: {Keys}")]
    private static partial void LogKeys(ILogger logger, string issuer, string keys);

    [LoggerMessage(2, LogLevel.Warning, "The signing keys of tokens cannot be read through {Address}: {Reason}. Only tokens with a key "
        + "that was read before are accepted.")]
    private static partial void LogUnavailable(ILogger logger, string address, string reason);
}
