using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk.Remote;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A connection string, such as <c>Endpoints=https://a:7100,https://b:7100;Region=europe-west1;Database=shop</c>.</summary>
/// <param name="Nodes">How the nodes are called.</param>
/// <param name="Database">The database; null if none is named.</param>
internal sealed record GeoConnectionString(GeoConnectionString.Connection Nodes, string? Database)
{
    private const string OtherStore = "the host already has a node, or a client with other Endpoints, Region or ApiKey";

    private static readonly string[] s_keys = ["Endpoints", "Region", "Database", "ApiKey"];

    /// <summary>Parses a connection string. No message repeats a value, because any part may be a misplaced secret.</summary>
    /// <exception cref="OrleansConfigurationException">The text is invalid.</exception>
    public static GeoConnectionString Parse(string? text)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (i, part) in (text ?? "").Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Index())
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value]
                || Array.Find(s_keys, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } key)
            {
                throw Wrong($"part {i + 1} must begin with one of {string.Join("=, ", s_keys)}=");
            }

            if (value.Length == 0 || value.AsSpan().ContainsAny('"', '\''))
            {
                throw Wrong($"{key} needs a value, without quotes");
            }

            if (!values.TryAdd(key, value))
            {
                throw Wrong($"{key} is given twice");
            }
        }

        var nodes = new Connection(
            values.GetValueOrDefault("Endpoints") ?? throw Wrong("Endpoints is missing"), values.GetValueOrDefault("Region"),
            values.GetValueOrDefault("ApiKey"));
        return nodes.Addresses.All(IsAddress)
            ? new(nodes, values.GetValueOrDefault("Database"))
            : throw Wrong("Endpoints must be addresses that begin with http:// or https://, separated by commas");
    }

    /// <summary>Registers the client of the nodes, which all providers of a host share.</summary>
    /// <exception cref="OrleansConfigurationException">The host already has another connection.</exception>
    public void AddClient(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(IGeoStore)))
        {
            var known = services.FirstOrDefault(static service => service.ServiceType == typeof(Connection))?.ImplementationInstance;
            if (!Nodes.Equals(known))
            {
                throw Wrong(OtherStore);
            }

            return;
        }

        services.AddTransient<IConfigurationValidator, OnlyStore>();
        services.AddSingleton(Nodes).AddOrleansGeoClient(options =>
        {
            (options.Region, options.ApiKey) = (Nodes.Region, Nodes.ApiKey);
            foreach (var address in Nodes.Addresses)
            {
                options.Endpoints.Add(new(address));
            }
        });
    }

    public static OrleansConfigurationException Wrong(string why) => new($"The connection string of OrleansGeo is invalid: {why}.");

    private static bool IsAddress(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https";

    // A store that is registered later would be ignored.
    private sealed class OnlyStore(IServiceProvider services) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (services.GetService<NodeOnSilo>() is not null || services.GetService<RemoteCluster>() is not null)
            {
                throw Wrong(OtherStore);
            }
        }
    }

    /// <summary>The part that all connection strings of a host must agree in.</summary>
    internal sealed record Connection(string Endpoints, string? Region, string? ApiKey)
    {
        public string[] Addresses => Endpoints.Split(',', StringSplitOptions.TrimEntries);

        public override string ToString() => Endpoints;
    }
}
