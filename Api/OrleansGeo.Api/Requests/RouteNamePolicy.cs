using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.Routing.Patterns;
using OrleansGeo.Api.Access;
using OrleansGeo.Rest;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Decodes the names in the routes of a database. The server decodes every escape but <c>%2F</c>, so <c>a%2Fb</c> and <c>a%252Fb</c> would
/// be one name. This is a step of routing, so the check of rights and the handler see the same names.
/// </summary>
internal sealed class RouteNamePolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    private const string Slash = "%2F";

    public override int Order => 0;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(HasNames);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        if (!httpContext.Request.Path.Value.AsSpan().ContainsAny('%', '"'))
        {
            return Task.CompletedTask;
        }

        var sent = RowPath.SegmentsOf(httpContext);
        for (var i = 0; i < candidates.Count; i++)
        {
            if (candidates[i] is { Endpoint: RouteEndpoint endpoint, Values: { } values } && HasNames(endpoint))
            {
                Decode(endpoint.RoutePattern.PathSegments, sent, values);
            }
        }

        return Task.CompletedTask;
    }

    private static bool HasNames(Endpoint endpoint) => endpoint is RouteEndpoint route && route.RoutePattern.GetParameter("db") is not null
        && endpoint.Metadata.GetMetadata<EndpointRight>() is not null;

    private static void Decode(IReadOnlyList<RoutePatternPathSegment> pattern, string[] sent, RouteValueDictionary values)
    {
        for (var i = 1; i < pattern.Count; i++)
        {
            if (pattern[i].Parts is [RoutePatternParameterPart { IsCatchAll: false } parameter] && values[parameter.Name] is string routed)
            {
                var name = Decode(sent.ElementAtOrDefault(i), routed);
                values[parameter.Name] = pattern[i - 1].Parts is [RoutePatternLiteralPart before] && PathNames.Follows(before.Content)
                    ? PathNames.NameOf(name)
                    : name;
            }
        }
    }

    // A host may have rewritten the path. The segment that was sent is then another one.
    private static string Decode(string? sent, string routed) =>
        PercentText.TryDecode(sent, plusIsSpace: false, out var name) && WithSlashes(name) == WithSlashes(routed) ? name : routed;

    private static string WithSlashes(string text) => text.Replace(Slash, "/", StringComparison.OrdinalIgnoreCase);
}
