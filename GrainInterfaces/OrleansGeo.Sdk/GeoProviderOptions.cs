using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Sdk;

/// <summary>The table of the clustering, the reminders or a grain directory.</summary>
public sealed class GeoProviderOptions : IProviderTableOptions
{
    /// <summary>The database, which must exist.</summary>
    public string Database { get; set; } = "";

    /// <summary>
    /// The table: by default <c>orleans_silos</c>, <c>orleans_reminders</c> or <c>orleans_activations</c>. Several clusters can share it.
    /// </summary>
    public string Table { get; set; } = "";

    /// <summary>True, the default, to create the table at its first use if it does not exist.</summary>
    public bool CreateTable { get; set; } = true;

    /// <summary>The locality of a table that the provider creates; null for the database's primary region.</summary>
    public TableLocality? Locality { get; set; }

    /// <summary>The survival goal of a table that the provider creates; null for that of the database.</summary>
    public SurvivalGoal? Survive { get; set; }
}
