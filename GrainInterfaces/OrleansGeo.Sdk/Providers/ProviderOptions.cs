using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using OrleansGeo.Client;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The options that say which table a provider uses.</summary>
internal interface IProviderTableOptions
{
    string Database { get; set; }

    string Table { get; set; }

    bool CreateTable { get; set; }

    TableLocality? Locality { get; set; }

    SurvivalGoal? Survive { get; set; }

    /// <summary>A locality that is used only if the cluster can meet it, and if <see cref="Locality"/> is null.</summary>
    TableLocality? PreferredLocality => null;
}

/// <summary>The region of an application that has an Orleans cluster in each region.</summary>
internal sealed record ClusterRegion(string Name);

/// <summary>Registers, completes and checks the options of providers.</summary>
internal static class ProviderOptions
{
    /// <summary>Registers named options, whose database is by default that of the host. Returns the function that reads them.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="provider">The provider, as messages name it.</param>
    /// <param name="name">The name of the options.</param>
    /// <param name="configure">Sets the defaults of the provider, and then the options of the program.</param>
    public static Func<IServiceProvider, TOptions> Add<TOptions>(
        IServiceCollection services, string provider, string name, Action<TOptions, IServiceProvider> configure)
        where TOptions : class, IProviderTableOptions
    {
        services.AddOptions<TOptions>(name).Configure(configure).PostConfigure<IServiceProvider>(static (options, host) =>
            options.Database = options.Database is { Length: > 0 } own ? own : host.GetService<DefaultDatabase>()?.Name ?? "");
        services.AddTransient<IConfigurationValidator>(host => new Validator(provider, Get(host)));
        return Get;

        TOptions Get(IServiceProvider host) => host.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name);
    }

    /// <summary>Registers options with a default for the table. Their name is that of the provider, unless another is given.</summary>
    public static Func<IServiceProvider, TOptions> AddWithTable<TOptions>(
        IServiceCollection services, string provider, string table, Action<TOptions>? configure, string? name = null)
        where TOptions : class, IProviderTableOptions => Add<TOptions>(services, provider, name ?? provider, (options, _) =>
        {
            options.Table = options.Table.Length > 0 ? options.Table : table;
            configure?.Invoke(options);
        });

    /// <summary>Changes options to a table of one region, whose name ends with that of the region. Null changes nothing.</summary>
    public static void MoveTo(this IProviderTableOptions options, string? region)
    {
        if (region is not null)
        {
            (options.Table, options.Locality) = (TableName(options.Table, region), new TableLocality.Regional(region));
        }
    }

    /// <summary>Joins a prefix and any text to a valid name of a table.</summary>
    public static string TableName(string prefix, string text) =>
        $"{prefix}_{string.Concat(text.Select(static c => char.IsAsciiLetterOrDigit(c) || c == '-' ? char.ToLowerInvariant(c) : '_'))}";

    public static ClusterOptions Cluster(this IServiceProvider host) => host.GetRequiredService<IOptions<ClusterOptions>>().Value;

    private sealed class Validator(string provider, IProviderTableOptions options) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (string.IsNullOrEmpty(options.Database) || string.IsNullOrEmpty(options.Table))
            {
                throw new OrleansConfigurationException(
                    $"The {provider} needs a {nameof(options.Database)} and a {nameof(options.Table)}.");
            }
        }
    }
}
