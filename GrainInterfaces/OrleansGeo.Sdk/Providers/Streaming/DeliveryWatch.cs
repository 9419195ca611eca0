using System.Runtime.CompilerServices;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The reason why a batch was not delivered.</summary>
/// <param name="Subscriber">The grain or client that did not take it; null if the batch cannot be read.</param>
/// <param name="Reason">The last error.</param>
internal sealed record DeliveryFailure(string? Subscriber, string Reason)
{
    private const int ReasonCharsMax = 1_000;

    public static DeliveryFailure Of(GrainId? subscriber, Exception failure)
    {
        var cause = failure.GetBaseException();
        var reason = $"{cause.GetType().Name}: {cause.Message}";

        // The cut may leave half a character.
        return new(subscriber?.ToString(), string.Concat(reason.EnumerateRunes().Take(ReasonCharsMax)).Replace('\0', ' '));
    }
}

/// <summary>The reaction to a delivery that has failed.</summary>
internal enum AfterFailure
{
    /// <summary>The agent sends the batch again.</summary>
    Repeat,

    /// <summary>The batch goes to the failed events now, because its subscriber has failed for too long.</summary>
    GiveUp,

    /// <summary>The subscriber is a client that has not come back. Orleans removes its subscription.</summary>
    Unsubscribe,
}

/// <summary>Remembers the failed deliveries of one agent, and decides what follows from each. It runs on the agent's scheduler.</summary>
/// <param name="time">The clock.</param>
/// <param name="patience">How long a subscriber may fail until its events count as failed; negative for ever.</param>
/// <param name="canStore">Tells whether the table of failed events can be used. Until then, a stream keeps its order and waits.</param>
internal sealed class DeliveryWatch(TimeProvider time, TimeSpan patience, Func<bool> canStore)
{
    /// <summary>The time by which the subscriptions of a client outlive its last connection.</summary>
    public static readonly TimeSpan ClientGrace = TimeSpan.FromMinutes(2);

    // Longer than a call and the longest pause of the agent. A subscriber without a failure for so long begins again with the whole time.
    private static readonly TimeSpan s_quiet = TimeSpan.FromMinutes(2);

    private static readonly DeliveryFailure s_unknown = new(null, "the agent of the queue gave up the delivery");

    private readonly Dictionary<Guid, Outage> _outages = [];
    private readonly ConditionalWeakTable<IBatchContainer, DeliveryFailure?> _latest = [];
    private readonly ConditionalWeakTable<IBatchContainer, DeliveryFailure> _givenUp = [];
    private long _cleanedAt = time.GetTimestamp();

    public void NoteDelivered(Guid subscription) => _outages.Remove(subscription);

    public AfterFailure NoteFailure(Guid subscription, GrainId subscriber, IBatchContainer batch, Exception failure)
    {
        var now = time.GetTimestamp();
        RemoveEndedOutages();
        var outage = _outages.TryGetValue(subscription, out var known) && time.GetElapsedTime(known.Last) < s_quiet ? known : new(now);
        _outages[subscription] = outage = outage with
        {
            Last = now,
            GoneSince = failure is ClientNotAvailableException && subscriber.IsClient() ? outage.GoneSince ?? now : null,
        };
        if (outage.GoneSince is { } gone && time.GetElapsedTime(gone) >= ClientGrace)
        {
            _latest.AddOrUpdate(batch, null);
            return AfterFailure.Unsubscribe;
        }

        _latest.AddOrUpdate(batch, DeliveryFailure.Of(subscriber, failure));
        if (patience <= TimeSpan.Zero || time.GetElapsedTime(outage.Since) < patience || !canStore())
        {
            return AfterFailure.Repeat;
        }

        GiveUp(batch);
        return AfterFailure.GiveUp;
    }

    /// <summary>Notes that a batch is not sent again to the subscriber that has failed last, unless that one is removed.</summary>
    public void GiveUp(IBatchContainer batch)
    {
        if ((_latest.TryGetValue(batch, out var latest) ? latest : s_unknown) is { } failure)
        {
            _givenUp.AddOrUpdate(batch, failure);
        }
    }

    /// <summary>Returns why a batch was given up, once; null if all subscribers have taken it.</summary>
    public DeliveryFailure? TakeFailure(IBatchContainer batch) => _givenUp.Remove(batch, out var failure) ? failure : null;

    private void RemoveEndedOutages()
    {
        if (time.GetElapsedTime(_cleanedAt) < s_quiet)
        {
            return;
        }

        _cleanedAt = time.GetTimestamp();
        foreach (var (subscription, _) in _outages.Where(one => time.GetElapsedTime(one.Value.Last) >= s_quiet))
        {
            _outages.Remove(subscription);
        }
    }

    /// <summary>The failures of a subscription since its last delivery.</summary>
    private sealed record Outage(long Since)
    {
        public long Last { get; init; }

        public long? GoneSince { get; init; }
    }
}
