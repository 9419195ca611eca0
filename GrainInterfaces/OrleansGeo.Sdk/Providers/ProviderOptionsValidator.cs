namespace OrleansGeo.Sdk.Providers;

/// <summary>Refuses the start of a host whose provider names no table.</summary>
/// <param name="provider">The provider, as the message names it.</param>
/// <param name="options">Its options.</param>
internal sealed class ProviderOptionsValidator(string provider, IProviderTableOptions options) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (string.IsNullOrEmpty(options.Database) || string.IsNullOrEmpty(options.Table))
        {
            throw new OrleansConfigurationException($"The {provider} needs a {nameof(options.Database)} and a {nameof(options.Table)}.");
        }
    }
}
