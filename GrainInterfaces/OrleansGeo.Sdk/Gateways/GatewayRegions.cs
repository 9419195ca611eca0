using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Sdk.Streams;

namespace OrleansGeo.Sdk.Gateways;

/// <summary>Asks each gateway for its own region. This needs no grains and no right, so clients with limited rights can do it.</summary>
internal sealed class GatewayRegions(IServiceProvider client, TimeProvider time)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Uri, string> _known = new();

    /// <summary>Returns the region of each gateway that has answered, now or before, by its address.</summary>
    /// <exception cref="OrleansException">No gateway has answered.</exception>
    public async Task<IReadOnlyDictionary<string, string>> AskAsync(IReadOnlyList<Uri> gateways)
    {
        foreach (var gone in _known.Keys.Except(gateways))
        {
            _known.TryRemove(gone, out _);
        }

        await Task.WhenAll(gateways.Except(_known.Keys).Select(AskAsync));
        if (_known.IsEmpty)
        {
            throw new OrleansException("No gateway has named its region.");
        }

        return _known.DistinctBy(static one => one.Key.Authority)
            .ToDictionary(static one => one.Key.Authority, static one => one.Value, StringComparer.Ordinal);
    }

    private async Task AskAsync(Uri gateway)
    {
        var cluster = client.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId;
        using var timeout = new CancellationTokenSource(s_timeout, time);
        try
        {
            var stream = await OutgoingStream.OpenAsync(
                StreamMiddleware.DialerOf(client, timeout.Token), gateway.ToIPEndPoint()!, new(cluster, "", StreamGreeting.RegionChannel),
                timeout.Token);
            _known[gateway] = stream.Silo;
            stream.Close();
        }
        catch (IOException)
        {
            // The region stays unknown until the next call.
        }
    }
}
