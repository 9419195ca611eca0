namespace OrleansGeo.Api.Access.Callers;

/// <summary>
/// Marks an endpoint that receives or sends a file of any length. Such a request uses a fixed amount of its caller's memory. If its API key
/// has a limit of bytes per second, the transfer slows down instead of failing.
/// </summary>
internal sealed class FileTransfer
{
    /// <summary>The amount of memory that a transfer counts for.</summary>
    public const long MemoryBytes = 16 * 1024 * 1024;

    /// <summary>Waits until the key of the request may transfer further bytes, and counts them.</summary>
    public static async ValueTask PaceAsync(HttpContext http, long bytes)
    {
        var rates = http.RequestServices.GetRequiredService<CallerUsage>().RatesOf(Credential.Of(http));
        while (rates?.TryGrow(bytes) is { Ticks: > 0 } wait)
        {
            await Task.Delay(
                wait + TimeSpan.FromMilliseconds(1), http.RequestServices.GetRequiredService<TimeProvider>(), http.RequestAborted);
        }
    }
}
