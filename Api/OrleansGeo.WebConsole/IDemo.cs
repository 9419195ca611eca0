using System.Text.Json.Serialization;

namespace OrleansGeo.WebConsole;

/// <summary>The faults of the demo, and a small load that measures outages.</summary>
public interface IDemo
{
    /// <summary>The faults that are in effect.</summary>
    Faults Faults { get; }

    /// <summary>Returns the requests of the last minute. The load runs while this is called repeatedly, and during faults.</summary>
    PulseState ReadPulse();
}

/// <summary>The faults that are in effect in the demo.</summary>
/// <param name="Crashed">The nodes that were stopped.</param>
/// <param name="Paused">The nodes that are paused.</param>
/// <param name="CutOff">The regions that cannot reach the others.</param>
/// <param name="Clocks">The nodes whose clock is wrong.</param>
/// <param name="Since">When the first fault began after everything was healthy; null if there was none.</param>
/// <param name="Healed">When everything was repaired after that; null if faults remain.</param>
public sealed record Faults(
    ImmutableArray<string> Crashed, ImmutableArray<string> Paused, ImmutableArray<string> CutOff, ImmutableArray<string> Clocks,
    DateTimeOffset? Since, DateTimeOffset? Healed)
{
    /// <summary>No faults.</summary>
    public static Faults None { get; } = new([], [], [], [], null, null);

    /// <summary>True if any fault is in effect.</summary>
    public bool Any => Crashed.Length + Paused.Length + CutOff.Length + Clocks.Length > 0;
}

/// <summary>The kind of a request of the pulse.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<PulseKind>))]
public enum PulseKind
{
    /// <summary>An increment.</summary>
    Write,

    /// <summary>A strong read.</summary>
    Read,

    /// <summary>A read that may be 10 s old.</summary>
    StaleRead,
}

/// <summary>A request of the pulse.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Caller">The region that sent it.</param>
/// <param name="Home">The home region of the row.</param>
/// <param name="Begun">When it was sent.</param>
/// <param name="Ms">How long it took, in milliseconds.</param>
/// <param name="IsOk">Whether it succeeded.</param>
/// <param name="Path">The round trips between regions that it waited for, each as <c>region&gt;region</c>.</param>
public sealed record PulseRequest(
    PulseKind Kind, string Caller, string Home, DateTimeOffset Begun, double Ms, bool IsOk, ImmutableArray<string> Path)
{
    /// <summary>When the answer arrived.</summary>
    public DateTimeOffset Ended => Begun.AddMilliseconds(Ms);
}

/// <summary>The longest time without an acknowledgement since the last fault, for one kind of request from one region to one row.</summary>
public sealed record PulseOutage(PulseKind Kind, string Caller, string Home, TimeSpan Longest, bool IsOpen);

/// <summary>The requests of the last minute, the outages since the last fault, and whether any acknowledged write is missing.</summary>
/// <param name="Now">The current time of the clock that measured the requests.</param>
/// <param name="Requests">The requests, oldest first.</param>
/// <param name="Outages">The outages, one for each kind, caller and home; empty if the load did not run when the fault began.</param>
/// <param name="Acknowledged">The number of writes that were acknowledged since the load first started.</param>
/// <param name="Missing">How many of them the rows lack.</param>
public sealed record PulseState(
    DateTimeOffset Now, ImmutableArray<PulseRequest> Requests, ImmutableArray<PulseOutage> Outages, long Acknowledged, long Missing);
