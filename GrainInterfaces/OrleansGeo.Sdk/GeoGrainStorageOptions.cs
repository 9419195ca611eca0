using Orleans.Storage;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Sdk;

/// <summary>The options of the grain storage.</summary>
public sealed class GeoGrainStorageOptions : IStorageProviderSerializerOptions, IProviderTableOptions
{
    /// <summary>The database, which must exist; by default that of the connection string.</summary>
    public string Database { get; set; } = "";

    /// <summary>The table. Several services and providers can share one, because the service id is part of the key.</summary>
    public string Table { get; set; } = "grain_state";

    /// <summary>
    /// True to create the table at its first use if it does not exist. Otherwise a missing table is an error at that time.
    /// </summary>
    public bool CreateTable { get; set; }

    /// <summary>
    /// The locality of a table that the provider creates; null for the database's primary region. An existing table keeps its own, and a
    /// difference is logged as a warning.
    /// </summary>
    public TableLocality? Locality { get; set; }

    internal TableLocality? PreferredLocality { get; set; }

    TableLocality? IProviderTableOptions.PreferredLocality => PreferredLocality;

    /// <summary>The survival goal of a table that the provider creates; null for that of the database.</summary>
    public SurvivalGoal? Survive { get; set; }

    /// <summary>
    /// The serializer of states. By default it is the serializer registered under the provider's name, or else that of the silo, which is
    /// JSON.
    /// </summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;
}
