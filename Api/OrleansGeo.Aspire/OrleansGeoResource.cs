using Aspire.Hosting.ApplicationModel;

namespace OrleansGeo.Aspire;

/// <summary>A database of OrleansGeo in an app host. Aspire derives the provider type of Orleans from the name of this class.</summary>
public sealed class OrleansGeoResource : Resource, IResourceWithConnectionString, IResourceWithWaitSupport
{
    internal OrleansGeoResource(string name, ReferenceExpression connectionString)
        : base(name) => ConnectionStringExpression = connectionString;

    /// <summary>The cluster in memory; null for an existing one.</summary>
    internal MemoryServer? Server { get; set; }

    /// <inheritdoc />
    public ReferenceExpression ConnectionStringExpression { get; }
}
