using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api;
using OrleansGeo.Api.Access;
using OrleansGeo.Hosting;
using OrleansGeo.Tests.Api.Model;

namespace OrleansGeo.Tests.Api;

/// <summary>The REST API on a server in memory, with a model store that can be replaced.</summary>
internal sealed class ApiHost
{
    public ApiHost(string? keysPath, Action<WebApplication>? map, Action<IServiceCollection>? services)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IGeoStore>(new RestartableNodeStore("n1", () => Store));
        builder.Services.AddGeoApi();
        if (keysPath is not null)
        {
            builder.Services.AddGeoApiKeys(keysPath);
        }

        services?.Invoke(builder.Services);
        App = builder.Build();
        App.MapGeoApi();
        map?.Invoke(App);
    }

    public WebApplication App { get; }

    public ModelGeoStore Store { get; set; } = new();
}
