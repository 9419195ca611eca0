using OrleansGeo.Api.Access;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole;

/// <summary>A page of the console.</summary>
/// <param name="Pattern">Its route below <c>/console</c>. Each value of the route is a parameter of the component.</param>
/// <param name="Content">Its component.</param>
/// <param name="RefreshMs">How often the browser loads it again; 0 for never.</param>
/// <param name="Right">The right that its viewer needs.</param>
internal sealed record PageRoute(string Pattern, Type Content, int RefreshMs, EndpointRight Right)
{
    /// <summary>The entry of the top bar to which it belongs.</summary>
    public string Section { get; init; } = Pattern.Split('/')[0];

    /// <summary>For a page that is costly to render, returns an entity tag. A refresh with the same tag is answered with 304.</summary>
    public Func<ClusterState, string>? VersionOf { get; init; }
}
