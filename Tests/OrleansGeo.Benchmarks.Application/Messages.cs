namespace OrleansGeo.Benchmarks.Application;

/// <summary>The only argument of the application, as JSON.</summary>
/// <param name="UsesAdoNet">Whether the silo uses the AdoNet providers instead of those of OrleansGeo.</param>
/// <param name="Connection">The connection string of the store.</param>
/// <param name="Service">The id of the Orleans service.</param>
/// <param name="HttpPort">The port at which the benchmark controls the application.</param>
/// <param name="SiloPort">The port of the silo.</param>
public sealed record ApplicationSettings(bool UsesAdoNet, string Connection, string Service, int HttpPort, int SiloPort);

/// <summary>The kinds of calls. Each call has a number, which is the key of its grain unless it says otherwise here.</summary>
public enum CallKind
{
    /// <summary>Registers a daily reminder, and deactivates the grain. The tick is the arrival.</summary>
    Register = 0,

    /// <summary>Finds the reminder of a grain.</summary>
    FindReminder = 1,

    /// <summary>Publishes an event to one of <see cref="Calls.SharedGrains"/> streams. The delivery is the arrival.</summary>
    Publish = 2,

    /// <summary>Writes a state, and deactivates the grain.</summary>
    Store = 3,

    /// <summary>Calls a grain that has stored its state. The activation is the arrival.</summary>
    Load = 4,

    /// <summary>Calls a grain without a state. The activation is the arrival.</summary>
    Ping = 5,

    /// <summary>Writes the state of one of <see cref="Calls.SharedGrains"/> grains, which stay active.</summary>
    Write = 6,
}

/// <summary>Calls with consecutive numbers.</summary>
/// <param name="Kind">The kind of the calls.</param>
/// <param name="First">The first number.</param>
/// <param name="Count">The number of calls.</param>
/// <param name="Due">The time of the first tick, for registrations.</param>
public sealed record Calls(CallKind Kind, int First, int Count, DateTimeOffset Due = default)
{
    /// <summary>The number of callers. Each waits for its answer before its next call.</summary>
    public const int Callers = 64;

    public const int SharedGrains = 500;

    /// <summary>The size of the payload of a state or an event.</summary>
    public const int PayloadBytes = 100;
}

/// <summary>The outcome of the latest <see cref="Calls"/>.</summary>
/// <param name="Arrived">The numbers that have arrived.</param>
/// <param name="Repeated">The arrivals of numbers that had arrived before.</param>
/// <param name="LastAt">The time at which the latest new number arrived.</param>
/// <param name="Failed">The calls that have thrown.</param>
/// <param name="FirstFailure">The exception of the first such call.</param>
public sealed record CallOutcome(int Arrived, int Repeated, DateTimeOffset LastAt, int Failed, string? FirstFailure);
