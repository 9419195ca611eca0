namespace OrleansGeo.Simulation;

/// <summary>One machine with its clocks and its current process, if there is one.</summary>
internal sealed class SimMachine
{
    private readonly SimWorld _world;

    /// <summary>Creates a machine that was started within the last days and runs no process yet.</summary>
    public SimMachine(SimWorld world, NodeId id)
    {
        _world = world;
        Id = id;
        Clock = new(world, world.Prng.Fork((ulong)id.Value).Between(1_000_000_000, 400_000_000_000_000));
    }

    /// <summary>The node of the machine.</summary>
    public NodeId Id { get; }

    /// <summary>The clocks of the machine.</summary>
    public SimClock Clock { get; }

    /// <summary>The current process; null if none runs.</summary>
    public SimProcess? Process { get; private set; }

    /// <summary>How many processes were started on this machine.</summary>
    public int Lives { get; private set; }

    /// <summary>Starts a process. Its exceptions go to the callback. Without a callback they fail the run.</summary>
    public SimProcess Boot(Action<Exception>? unhandled = null)
    {
        Invariant.Holds(Process is null);
        Lives++;
        var scheduler = new SimNodeScheduler(_world, Id.ToString(), unhandled);
        return Process = new(scheduler, new(_world, Clock, scheduler));
    }

    /// <summary>Ends the process immediately and drops its work and timers.</summary>
    public void Crash()
    {
        Process?.Scheduler.Stop();
        Process = null;
    }
}

/// <summary>One process of a node, with its scheduler and its time.</summary>
internal sealed record SimProcess(SimNodeScheduler Scheduler, SimTimeProvider Time);
