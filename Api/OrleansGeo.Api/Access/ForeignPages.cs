using System.Net;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Problems;

namespace OrleansGeo.Api.Access;

/// <summary>Restricts the host names under which a node without API keys can be called on loopback.</summary>
/// <param name="AreAny">
/// True to allow all names. A proxy on the same machine, such as that of a service mesh, forwards the name that the caller used.
/// </param>
public sealed record HostNames(bool AreAny = false);

/// <summary>
/// Rejects requests of web pages from other origins to a node without API keys. A browser sends such requests for any page that its user
/// visits, and the node could not distinguish them from the user's own. A node with keys does not need this check: a page has no key, and
/// browsers do not add one by themselves.
/// </summary>
internal static class ForeignPages
{
    // The name under which a reverse proxy was called. A page of another origin cannot send this header: the browser first asks the node,
    // which does not allow it.
    private const string ForwardedHost = "X-Forwarded-Host";

    // The name by which containers in Docker Desktop reach the machine that they run on. This name cannot be registered.
    private const string DockerHost = "host.docker.internal";

    private static readonly string s_machine = Dns.GetHostName();

    /// <summary>
    /// Returns the error, or null to allow the request: it comes from a program, from a page of the node itself, or from an address typed
    /// by the user.
    /// </summary>
    public static GeoProblem? Refusal(HttpContext http, HostNames names)
    {
        var headers = http.Request.Headers;

        // An attacker can make the name of a page resolve to this machine (DNS rebinding). For the browser, the page then has the same
        // origin as the node.
        if (!names.AreAny && IsLoopback(http.Connection.LocalIpAddress) && IsForeignName(http.Request.Host.Host))
        {
            return Forbidden(
                "foreign-host", HeaderNames.Host,
                $"Without API keys, a node on loopback answers only as localhost or by its address, not as {http.Request.Host.Host}.");
        }

        // Links from other pages to the node are safe: the page cannot read the response, and a GET changes nothing.
        if (HttpMethods.IsGet(http.Request.Method) && headers["Sec-Fetch-Mode"] == "navigate" && headers["Sec-Fetch-Dest"] == "document")
        {
            return null;
        }

        // Browsers that send Sec-Fetch-Site compared the origins themselves, before any proxy changed the host name.
        var site = headers["Sec-Fetch-Site"];
        if (!StringValues.IsNullOrEmpty(site))
        {
            return site == "same-origin" || site == "none" ? null : Foreign("Sec-Fetch-Site", site);
        }

        var origin = headers.Origin;
        return StringValues.IsNullOrEmpty(origin)
            || (Uri.TryCreate(origin, UriKind.Absolute, out var from)
                && (string.Equals(from.Authority, AuthorityOf(http.Request), StringComparison.OrdinalIgnoreCase)
                    || string.Equals(from.Authority, headers[ForwardedHost], StringComparison.OrdinalIgnoreCase)))
            ? null
            : Foreign(HeaderNames.Origin, origin);
    }

    /// <summary>Returns whether a header is one by which browsers tell which page sent a request.</summary>
    public static bool IsOfPage(string header) =>
        header.Equals(HeaderNames.Origin, StringComparison.OrdinalIgnoreCase)
        || header.StartsWith("Sec-Fetch-", StringComparison.OrdinalIgnoreCase);

    // Leaves out the scheme's default port, as browsers do in an origin.
    private static string AuthorityOf(HttpRequest request) =>
        Uri.TryCreate($"{request.Scheme}://{request.Host}", UriKind.Absolute, out var own) ? own.Authority : "";

    // A request without an address came from within the process.
    private static bool IsLoopback(IPAddress? address) => address is null || IPAddress.IsLoopback(address);

    private static bool IsForeignName(string host)
    {
        var name = host.TrimEnd('.');
        return name.Length > 0 && !IPAddress.TryParse(name, out _)
            && !name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            && !name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            && !name.Equals(DockerHost, StringComparison.OrdinalIgnoreCase)
            && !name.Equals(s_machine, StringComparison.OrdinalIgnoreCase);
    }

    private static GeoProblem Foreign(string header, StringValues value) => Forbidden(
        "foreign-page", header,
        $"A web page of another origin sent this request ({header}: {value}). Such pages cannot use a node without API keys. "
        + "To see the response yourself, type the address into the browser.");

    private static GeoProblem Forbidden(string code, string field, string detail) =>
        new(ProblemKinds.OfStatus(StatusCodes.Status403Forbidden), new(GeoErrorKind.Invalid, code, detail, field));
}
