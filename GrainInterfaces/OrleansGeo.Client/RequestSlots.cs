using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Requests;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>Limits the requests of a store that are in flight. Further requests wait in the order of their arrival.</summary>
/// <param name="requestsMax">The number of slots beside the reserves.</param>
[SuppressMessage("Design", "CA1001", Justification = "No wait handle is created, and running requests release their slots later.")]
internal sealed class RequestSlots(int requestsMax)
{
    /// <summary>The slots in the reserve of each kind of <see cref="UrgentWork"/>.</summary>
    public const int ReserveSlots = 8;

    // One check each whether the endpoint runs, whether it is the best one, and for the health of the program.
    private const int ChecksPerEndpoint = 3;

    private readonly SemaphoreSlim _common = new(requestsMax);
    private readonly SemaphoreSlim _statements = new(requestsMax / 2);
    private readonly SemaphoreSlim _feeds = new(requestsMax / 4);
    private readonly SemaphoreSlim _membership = new(ReserveSlots);
    private readonly SemaphoreSlim _renewals = new(ReserveSlots);

    /// <summary>Returns enough connections for all slots and checks, so that no request waits for a connection of another one.</summary>
    public static int CountConnections(HttpGeoStoreOptions options) =>
        options.RequestsMax + (2 * ReserveSlots) + (ChecksPerEndpoint * options.Endpoints.Count);

    /// <summary>Takes a slot if one is free.</summary>
    public Slot? TryTake<T>(StoreRequest<T> request)
        where T : class
    {
        var share = ShareOf(request);
        if (share?.Wait(0, CancellationToken.None) == false)
        {
            return null;
        }

        if (_common.Wait(0, CancellationToken.None))
        {
            return new(_common, share);
        }

        share?.Release();
        return null;
    }

    /// <summary>Waits for a slot; urgent work waits for one of its reserve. Returns null if the wait is cancelled.</summary>
    public async Task<Slot?> TakeAsync<T>(StoreRequest<T> request, UrgentWork? work, CancellationToken cancellation)
        where T : class
    {
        var slots = work switch
        {
            UrgentWork.Membership => _membership,
            UrgentWork.LockRenewal => _renewals,
            _ => _common,
        };
        SemaphoreSlim? share = null;
        try
        {
            if (ShareOf(request) is { } needed)
            {
                await needed.WaitAsync(cancellation);
                share = needed;
            }

            await slots.WaitAsync(cancellation);
            return new(slots, share);
        }
        catch (OperationCanceledException)
        {
            share?.Release();
            return null;
        }
    }

    // These requests may wait at their node, for changes or for locks. So each kind gets only a share of the slots.
    private SemaphoreSlim? ShareOf<T>(StoreRequest<T> request)
        where T : class => request is ReadChanges ? _feeds : request.IsLong ? _statements : null;

    /// <summary>The right to send one request.</summary>
    internal readonly struct Slot(SemaphoreSlim slots, SemaphoreSlim? share)
    {
        public void Release()
        {
            slots.Release();
            share?.Release();
        }
    }
}
