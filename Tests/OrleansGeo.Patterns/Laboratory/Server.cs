namespace OrleansGeo.Patterns;

/// <summary>One process of a pattern. A crash ends it, and the next process on the machine has only what is on the disk.</summary>
internal abstract class Server(Machine machine)
{
    /// <summary>How long users and servers wait for an answer.</summary>
    public static TimeSpan CallTimeout { get; } = TimeSpan.FromSeconds(1);

    public NodeId Id => Machine.Id;

    /// <summary>The answer to the health check of a load balancer.</summary>
    public abstract Service Service { get; }

    protected Machine Machine { get; } = machine;

    protected History History => Machine.Lab.History;

    /// <summary>The background work of the server.</summary>
    public virtual Task RunAsync() => Task.CompletedTask;

    /// <summary>Executes a request of a user.</summary>
    public abstract Task<Answer> HandleAsync(Request request);

    protected Task DelayAsync(TimeSpan time) => Task.Delay(time, Machine.Time);
}
