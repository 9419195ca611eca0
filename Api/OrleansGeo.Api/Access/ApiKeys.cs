using OrleansGeo.Requests;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>Adds API keys to the REST interface of a host.</summary>
public static class ApiKeys
{
    /// <summary>
    /// Requires a key of the file for each request, with the right of its endpoint. The endpoint itself checks this, whatever middleware
    /// the host has. The framework's authorization rejects all callers of endpoints that declare no right. For that, a host that calls
    /// <c>UseRouting</c> must call <c>UseAuthorization</c> after it.
    /// </summary>
    public static IServiceCollection AddGeoApiKeys(this IServiceCollection services, string path)
    {
        services.AddSingleton(host => new Reloaded<ApiKeyRing>(
            ReadAndLog(path, host.GetService<IRequestLog>()), host.GetRequiredService<TimeProvider>(),
            host.GetRequiredService<ILogger<ApiKeyRing>>()));
        return Credentials.Require(services.AddMetrics().AddHostedService<ExpiringKeys>());
    }

    // Adds the changes since the last time to the audit log.
    private static Func<ApiKeyRing> ReadAndLog(string path, IRequestLog? log)
    {
        ApiKeyRing? last = null;
        return () =>
        {
            var read = ApiKeyFile.Read(path);
            foreach (var (operation, key) in last is null ? [] : read.ChangesSince(last))
            {
                log?.Changed(new(operation, key, ChangeEntry.Ok, null));
            }

            return last = read;
        };
    }
}
