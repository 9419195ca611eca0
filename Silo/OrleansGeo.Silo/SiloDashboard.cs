using Orleans.Dashboard;
using Orleans.Hosting;
using OrleansGeo.Api.Access;

namespace OrleansGeo.Silo;

/// <summary>Orleans' dashboard, on the port of the REST interface and behind its checks.</summary>
internal static class SiloDashboard
{
    /// <summary>The path of its start page.</summary>
    public const string Path = "/dashboard";

    /// <summary>
    /// Makes the silo collect the data of the dashboard. The log stream is left out, because one request for it lasts an hour.
    /// </summary>
    public static void Add(ISiloBuilder silo) =>
        StartGate.AddAfterSilo(silo.Services, () => silo.AddDashboard(static options => options.HideTrace = true));

    /// <summary>Serves the dashboard. It shows the states of grains, so callers need the right to read everything.</summary>
    public static void Map(IEndpointRouteBuilder endpoints) =>
        endpoints.MapOrleansDashboard(Path).ExcludeFromDescription().Needs(EndpointRight.ReadAll);
}
