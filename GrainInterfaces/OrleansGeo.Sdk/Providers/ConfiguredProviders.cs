using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using OrleansGeo.Sdk.Providers;

[assembly: RegisterProvider("OrleansGeo", "Clustering", "Silo", typeof(ConfiguredClustering))]
[assembly: RegisterProvider("OrleansGeo", "Clustering", "Client", typeof(ConfiguredClustering))]
[assembly: RegisterProvider("OrleansGeo", "Reminders", "Silo", typeof(ConfiguredReminders))]
[assembly: RegisterProvider("OrleansGeo", "GrainDirectory", "Silo", typeof(ConfiguredGrainDirectory))]
[assembly: RegisterProvider("OrleansGeo", "GrainStorage", "Silo", typeof(ConfiguredGrainStorage))]
[assembly: RegisterProvider("OrleansGeo", "Streaming", "Silo", typeof(ConfiguredStreaming))]
[assembly: RegisterProvider("OrleansGeo", "Streaming", "Client", typeof(ConfiguredStreaming))]

namespace OrleansGeo.Sdk.Providers;

internal sealed class ConfiguredClustering : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseGeoClustering(ProviderSection.Read(configurationSection, builder.Configuration, builder.Services));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseGeoClustering(ProviderSection.Read(configurationSection, builder.Configuration, builder.Services));
}

internal sealed class ConfiguredReminders : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseGeoReminders(ProviderSection.Read(configurationSection, builder.Configuration, builder.Services));
}

internal sealed class ConfiguredGrainDirectory : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddGeoGrainDirectory(name!, ProviderSection.Read(configurationSection, builder.Configuration, builder.Services));
}

internal sealed class ConfiguredGrainStorage : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddGeoGrainStorage(name!, ProviderSection.Read(configurationSection, builder.Configuration, builder.Services));
}

internal sealed class ConfiguredStreaming : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    private const string Queues = nameof(GeoStreamOptions.Queues);
    private const string ChangesOf = nameof(ChangesOf);

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        if (configurationSection[ChangesOf] is { } table)
        {
            builder.AddGeoTableChanges(
                name!, table, ProviderSection.Read(configurationSection, builder.Configuration, builder.Services, ChangesOf));
        }
        else
        {
            builder.AddGeoStreams(name!, Read(configurationSection, builder.Configuration, builder.Services));
        }
    }

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        if (configurationSection[ChangesOf] is null)
        {
            builder.AddGeoStreams(name!, Read(configurationSection, builder.Configuration, builder.Services));
        }
        else
        {
            builder.AddGeoTableChanges(name!);
        }
    }

    private static Action<GeoStreamOptions> Read(IConfigurationSection section, IConfiguration root, IServiceCollection services)
    {
        var table = ProviderSection.Read(section, root, services, Queues);
        return options =>
        {
            table(options);
            options.Queues = section.GetValue(Queues, options.Queues);
        };
    }
}

/// <summary>Reads the section of a provider with <c>ProviderType: OrleansGeo</c>.</summary>
internal static class ProviderSection
{
    private static readonly string[] s_keys = ["ProviderType", "ConnectionString", "ServiceKey", "Database", "Table", "CreateTable"];

    /// <summary>Registers the connection that the section names, and returns its other settings.</summary>
    /// <exception cref="OrleansConfigurationException">The section is invalid.</exception>
    public static Action<IProviderTableOptions> Read(
        IConfigurationSection section, IConfiguration root, IServiceCollection services, params string[] ownKeys)
    {
        string[] keys = [.. s_keys, .. ownKeys];
        if (section.GetChildren().FirstOrDefault(one => !keys.Contains(one.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown)
        {
            throw new OrleansConfigurationException($"{unknown.Path} is unknown. The settings are {string.Join(", ", keys)}.");
        }

        var text = (section["ConnectionString"], section["ServiceKey"]) switch
        {
            (var own, null) => own,
            (null, var key) => root.GetConnectionString(key)
                ?? throw new OrleansConfigurationException($"{section.Path} needs ConnectionStrings:{key}, which is missing."),
            _ => throw new OrleansConfigurationException($"{section.Path} has a ConnectionString and a ServiceKey; remove one."),
        };
        var connection = text is null ? null : HostConnection.Add(services, text);
        var creates = section.GetValue("CreateTable", defaultValue: true);
        return options =>
        {
            options.Database = section["Database"] ?? connection?.Database ?? options.Database;
            options.Table = section["Table"] ?? options.Table;
            options.CreateTable = creates;
        };
    }
}
