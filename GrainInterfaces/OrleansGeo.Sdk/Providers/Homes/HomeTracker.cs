using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Sends one activation home, or moves its home to its callers. It acts only after calls, so an idle grain costs nothing. All methods run
/// on the scheduler of the grain.
/// </summary>
internal sealed partial class HomeTracker(IServiceProvider host, HomeSettings settings, IGrainContext grain) : ILifecycleObserver
{
    // After this time, the replicas of this region show a row that was written or moved before the activation.
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(2);

    private readonly SiloRegions _regions = host.GetRequiredService<SiloRegions>();
    private readonly TimeProvider _time = host.GetRequiredService<GeoClient>().Options.Time;
    private (string? Region, int Count) _callers;
    private Task<GrainHome>? _home;
    private string? _destination;
    private long _checkedAt;

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        _checkedAt = _time.GetTimestamp();
        return Task.CompletedTask;
    }

    /// <summary>Counts a call that has ended, and starts a move if one is due.</summary>
    /// <param name="caller">The region in which the call began; null if it is not known.</param>
    public void NoteCall(string? caller)
    {
        if (caller is not null)
        {
            _callers = (caller, caller == _callers.Region ? Math.Min(_callers.Count + 1, settings.FollowAfter) : 1);
        }

        if (_destination is not null || _time.GetElapsedTime(_checkedAt) < s_settling)
        {
            return;
        }

        if (_home is null or { IsFaulted: true })
        {
            // After a failure, the next attempt waits again.
            _checkedAt = _home is null ? _checkedAt : _time.GetTimestamp();
            _home = HomeRegionDirector.FindHomeAsync(host, settings, grain.GrainId);
            _home.Ignore();
        }

        if (_home.IsCompletedSuccessfully)
        {
            Act(_home.Result);
        }
    }

    // This runs after the last write of the activation, and before the next activation reads. So no ETag that is in use becomes invalid.
    public async Task OnStop(CancellationToken cancellationToken = default)
    {
        if (_destination is null)
        {
            return;
        }

        try
        {
            await HomeRegionDirector.HomesOf(host, settings)!.MoveAsync(grain.GrainId, _destination, cancellationToken);
        }
        catch (GeoException failure)
        {
            LogNotMoved(host.GetRequiredService<ILogger<HomeTracker>>(), grain.GrainId, _destination, failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The state of the grain {Grain} was not moved to {Region}.")]
    private static partial void LogNotMoved(ILogger log, GrainId grain, string region, Exception failure);

    private void Act(GrainHome home)
    {
        var region = home.Region ?? _regions.Own;
        if (settings.FollowAfter > 0 && _callers.Count >= settings.FollowAfter && _callers.Region is { } wanted && wanted != region
            && home.Destinations.Contains(wanted, StringComparer.Ordinal) && _regions.CanHost(wanted, grain.GrainId.Type))
        {
            // A migration would carry the old ETags to the next activation.
            _destination = wanted;
            grain.Deactivate(new(DeactivationReasonCode.ApplicationRequested, $"The state moves to {wanted}."));
        }
        else if (region is not null && region != _regions.Own && _regions.CanHost(region, grain.GrainId.Type))
        {
            // After a deactivation, callers that know this silo would activate the grain here again.
            grain.Migrate(requestContext: null);
        }
    }
}
