using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Client;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Api.Client;

/// <summary>Clients of a <see cref="LoopbackNode"/>. Their time stands still, so they give up no request on a busy machine.</summary>
internal static class LoopbackClients
{
    private static readonly HandTime s_time = new();

    public static HttpGeoStore Connect(this LoopbackNode node, string? key = null) =>
        new(new() { Endpoints = { new(node.Address) }, ApiKey = key, AnswerTimeout = TimeSpan.FromMinutes(1) }, null, s_time);

    /// <summary>Stops the time of the client that these services register.</summary>
    public static IServiceCollection WithoutTimeouts(this IServiceCollection services) => services
        .AddSingleton<TimeProvider>(s_time)
        .Configure<GeoClientOptions>(static client => client.Time = s_time)
        .PostConfigure<HttpGeoStoreOptions>(static store => store.AnswerTimeout = TimeSpan.FromMinutes(1));
}
