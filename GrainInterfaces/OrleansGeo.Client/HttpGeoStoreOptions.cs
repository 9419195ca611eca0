using OrleansGeo.Client.Endpoints;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>An address at which one or several nodes answer over HTTP.</summary>
/// <param name="Address">The address, such as <c>https://geo.example:7100</c>.</param>
/// <param name="Region">The region of the nodes, if it is known.</param>
public sealed record GeoEndpoint(string Address, string? Region = null);

/// <summary>The nodes that a client calls over HTTP, and its API key or tokens.</summary>
public sealed class HttpGeoStoreOptions
{
    /// <summary>
    /// The endpoints. The client uses one of them at a time: one in its own <see cref="Region"/>, or else the nearest. If it does not
    /// answer, the client uses the next one.
    /// </summary>
    public IList<GeoEndpoint> Endpoints { get; } = [];

    /// <summary>
    /// The client's own region; null if it is not known. It is also the default for <see cref="GeoClientOptions.Region"/>.
    /// </summary>
    public string? Region { get; set; }

    /// <summary>
    /// The API key; null if the nodes need none. Use <c>https</c> with a key, so that others on the network cannot read it.
    /// </summary>
    public string? ApiKey { get; set; }

    /// <summary>
    /// Returns a token of the identity provider, in place of an <see cref="ApiKey"/>. It is called for each request, also concurrently. So
    /// it should keep a token until shortly before its expiry, as the libraries of identity providers do. If it throws, the request is not
    /// sent, and fails with the code <c>token-unavailable</c>.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <summary>
    /// How long a node may be silent. A request can take longer: then the client checks whether the node still runs, and leaves it only if
    /// that check gets no answer within this time either.
    /// </summary>
    public TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How often the client checks whether a better endpoint answers again. It checks only while it is in use.</summary>
    public TimeSpan CheckPeriod { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The most requests in flight, each of which needs a connection: 4 to 100,000. Further requests wait. Checks of health, the membership
    /// of Orleans and renewals of locks can use a few additional connections.
    /// </summary>
    public int RequestsMax { get; set; } = 256;

    /// <summary>Returns whether a number is a valid <see cref="RequestsMax"/>.</summary>
    internal static bool IsRequestsMax(int number) => number is >= 4 and <= 100_000;

    /// <summary>Returns the address in a text; null if it is not one of HTTP or HTTPS.</summary>
    internal static Uri? ParseAddress(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri : null;

    /// <summary>Returns whether a text can be sent as a key or token.</summary>
    internal static bool IsCredential(string? text) => text is { Length: > 0 } && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Returns everything that is wrong with the options.</summary>
    internal IEnumerable<string> Errors()
    {
        if (Endpoints.Count == 0)
        {
            yield return $"{nameof(Endpoints)} is empty; add the address of a node, such as http://localhost:7100.";
        }

        for (var i = 0; i < Endpoints.Count; i++)
        {
            var address = Endpoints[i].Address;
            if (ParseAddress(address) is not { } uri)
            {
                yield return $"{nameof(Endpoints)}[{i}] is '{address}'; an address begins with http:// or https://.";
            }
            else if (uri.Query.Length > 0 || uri.Fragment.Length > 0 || uri.UserInfo.Length > 0)
            {
                yield return $"{nameof(Endpoints)}[{i}] must have no user, query or fragment.";
            }
            else if (Endpoints.Take(i).Any(other => Uri.TryCreate(other.Address, UriKind.Absolute, out var earlier)
                && HttpEndpoint.AddressOf(earlier) == HttpEndpoint.AddressOf(uri)))
            {
                yield return $"{nameof(Endpoints)}[{i}] is '{address}', which is listed twice.";
            }
        }

        if (ApiKey is not null && !IsCredential(ApiKey))
        {
            yield return $"{nameof(ApiKey)} must be the text that 'geo-silo key' printed, without spaces.";
        }

        if (ApiKey is not null && TokenProvider is not null)
        {
            yield return $"{nameof(ApiKey)} and {nameof(TokenProvider)} cannot be used together.";
        }

        if (!IsRequestsMax(RequestsMax))
        {
            yield return $"{nameof(RequestsMax)} is {RequestsMax}; it must be between 4 and 100,000.";
        }

        if (AnswerTimeout <= TimeSpan.Zero || CheckPeriod <= TimeSpan.Zero)
        {
            yield return $"{nameof(AnswerTimeout)} and {nameof(CheckPeriod)} must be greater than zero.";
        }
    }
}
