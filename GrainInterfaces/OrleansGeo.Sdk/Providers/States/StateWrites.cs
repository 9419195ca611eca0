using System.Runtime.CompilerServices;
using Orleans.Storage;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Writes or clears a state, and returns its new tag. Null stands for no state.</summary>
/// <exception cref="InconsistentStateException">The state does not have the expected tag.</exception>
internal delegate Task<StateTag?> StateWrite(StateTag? expected, string requestId, CancellationToken cancellation);

/// <summary>
/// Executes the writes of states, and remembers those with an unknown outcome. If one of them was executed, the ETag of its grain is
/// outdated, and all its later writes would be refused. So after a refusal they are repeated with their request ids. Their condition is
/// false by then, so a repeat writes nothing. It only returns the first answer, which tells the grain's own write from that of another.
/// </summary>
internal sealed class StateWrites(GeoClient client)
{
    // Each holds the bytes of a state. The first and the latest ones are kept, which were sent at the edges of an outage.
    private const int UnknownMax = 4;

    private readonly ConditionalWeakTable<object, List<UnknownWrite>> _unknown = [];

    /// <summary>Executes a write, and gives the state its new ETag.</summary>
    public async Task RunAsync<T>(IGrainState<T> state, StateTag? expected, StateWrite write, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(state, expected, write, cancellation);
        }
        catch (InconsistentStateException) when (_unknown.TryGetValue(state, out var earlier))
        {
            foreach (var unknown in earlier.FindAll(one => one.Expected == expected))
            {
                if (await RepeatAsync(unknown, cancellation) is (true, var tag))
                {
                    SetTag(state, expected, tag);
                    await SendAsync(state, tag, write, cancellation);
                    return;
                }
            }

            _unknown.Remove(state);
            throw;
        }
    }

    private static async Task<(bool WasExecuted, StateTag? Tag)> RepeatAsync(UnknownWrite unknown, CancellationToken cancellation)
    {
        try
        {
            return (true, await unknown.Write(unknown.Expected, unknown.RequestId, cancellation));
        }
        catch (Exception failure) when (failure is InconsistentStateException or GeoRequestException)
        {
            return default;
        }
    }

    private async Task SendAsync<T>(IGrainState<T> state, StateTag? expected, StateWrite write, CancellationToken cancellation)
    {
        var requestId = client.Requests.NewRequestId();
        try
        {
            SetTag(state, expected, await write(expected, requestId, cancellation));
        }
        catch (Exception failure) when (failure is GeoOutcomeUnknownException or OperationCanceledException)
        {
            var earlier = _unknown.GetOrCreateValue(state);
            earlier.RemoveAll(one => one.Expected != expected);
            if (earlier.Count == UnknownMax)
            {
                earlier.RemoveAt(UnknownMax / 2);
            }

            earlier.Add(new(expected, requestId, write));
            throw;
        }
    }

    private void SetTag<T>(IGrainState<T> state, StateTag? before, StateTag? tag)
    {
        (state.ETag, state.RecordExists) = (tag?.ToString(), tag is not null);

        // Unlike the removal, the lookup takes no lock.
        if (tag != before && _unknown.TryGetValue(state, out _))
        {
            _unknown.Remove(state);
        }
    }

    private sealed record UnknownWrite(StateTag? Expected, string RequestId, StateWrite Write);
}
