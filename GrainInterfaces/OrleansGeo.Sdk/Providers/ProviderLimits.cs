namespace OrleansGeo.Sdk.Providers;

/// <summary>Limits that the providers share.</summary>
internal static class ProviderLimits
{
    /// <summary>The largest row of a provider. It never changes: stored parts follow from it, and every cluster accepts it.</summary>
    public const int RowBytesMax = 1024 * 1024;
}
