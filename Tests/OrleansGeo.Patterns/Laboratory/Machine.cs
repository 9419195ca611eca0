using OrleansGeo.Protocol;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Patterns;

/// <summary>A machine of the simulator, with its clocks and its disk. It runs at most one process, which is a server or a user.</summary>
internal sealed class Machine
{
    private const int MessageBytes = 256;
    private readonly SimMachine _machine;
    private readonly Prng _prng;

    public Machine(Lab lab, NodeId id)
    {
        Lab = lab;
        _machine = new(lab.World, id);
        _prng = lab.World.Prng.Fork((ulong)id.Value);
        Disk = new() { SyncLatency = () => TimeSpan.FromMicroseconds(_prng.Between(50, 3_000)) };
    }

    public Lab Lab { get; }

    public NodeId Id => _machine.Id;

    public MemoryDisk Disk { get; }

    /// <summary>The server that runs on this machine; null while it is down.</summary>
    public Server? Server { get; private set; }

    /// <summary>The clocks and timers of the running process.</summary>
    public TimeProvider Time => _machine.Process!.Time;

    /// <summary>Starts a process, with a server if one is given.</summary>
    public void Boot(Func<Machine, Server>? create = null)
    {
        _machine.Boot();
        if ((Server = create?.Invoke(this)) is { } server)
        {
            Begin(server.RunAsync);
        }
    }

    /// <summary>Ends the process at once. Writes that were not synced may be lost.</summary>
    public void Crash()
    {
        _machine.Crash();
        Disk.Crash(_prng);
        Server = null;
    }

    /// <summary>Starts work in the process, if one runs. An exception of the work fails the run.</summary>
    public void Begin(Func<Task> work) => _machine.Process?.Scheduler.Post(_ => _ = GuardAsync(work), null);

    /// <summary>Runs a function at the server of another machine, over the network. Returns null if no answer comes in time.</summary>
    public Task<T?> CallAsync<T>(NodeId to, Func<Server, Task<T>> call, TimeSpan timeout)
        where T : class
    {
        var (process, target) = (_machine.Process!, Lab.Machines[to]);
        var answer = new TaskCompletionSource<T?>();
        var timer = Time.CreateTimer(_ => answer.TrySetResult(null), null, timeout, Timeout.InfiniteTimeSpan);
        Send(to, () => target.Begin(async () =>
        {
            var result = await call(target.Server!);
            target.Send(Id, () => process.Scheduler.Post(_ => Complete(result), null));
        }));
        return answer.Task;

        void Complete(T result)
        {
            timer.Dispose();
            answer.TrySetResult(result);
        }
    }

    private void Send(NodeId to, Action arrive)
    {
        var delivery = Lab.Network.Decide(Id, to, Lane.Normal, MessageBytes, new(Lab.World.NowMicros), _prng);
        if (!delivery.IsLost)
        {
            Lab.World.After(delivery.At.Micros - Lab.World.NowMicros, "a message", () =>
            {
                if (!Lab.Network.IsCut(Id, to))
                {
                    arrive();
                }
            });
        }
    }

    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception exception)
        {
            Lab.World.Fail($"{Id} threw an exception: {exception.Message}", exception);
        }
    }
}
