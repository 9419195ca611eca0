namespace OrleansGeo.Patterns;

/// <summary>A request with its answer, as its user saw them. Times are microseconds since the load began.</summary>
/// <param name="Server">The server that was asked; <see cref="NodeId.None"/> if no server offered the request.</param>
public sealed record Call(string Region, Request Request, long SentMicros, long AnsweredMicros, Answer Answer, NodeId Server)
{
    public bool IsAcknowledgedWrite => Request.IsWrite && Answer.Outcome == Outcome.Done;

    public bool IsRefused => Answer.Outcome == Outcome.Refused;
}

/// <summary>A step that the person has taken.</summary>
public sealed record Step(long AtMicros, string Text);

/// <summary>A server became the primary.</summary>
public sealed record Takeover(long AtMicros, NodeId Server);

/// <summary>Everything that happened in a run. Servers only write to it: no pattern decides anything by it.</summary>
public sealed class History(Func<long> nowMicros)
{
    private readonly Dictionary<(NodeId Server, string Item), long> _stored = [];
    private readonly Dictionary<string, long> _committed = [];

    public List<Call> Calls { get; } = [];

    public List<Step> Steps { get; } = [];

    public List<Takeover> Takeovers { get; } = [];

    /// <summary>The writes that a server has discarded because they conflicted with others.</summary>
    public HashSet<string> Discarded { get; } = [];

    /// <summary>The longest time so far from the commit of a write until a server had stored it.</summary>
    public long LongestLagMicros { get; private set; }

    /// <summary>Records that a write is committed, which means that it is acknowledged to its user.</summary>
    public void Commit(string item) => _committed[item] = nowMicros();

    /// <summary>Records that a server has a write. Only the first time counts.</summary>
    public void Store(NodeId server, string item)
    {
        if (_stored.TryAdd((server, item), nowMicros()) && _committed.TryGetValue(item, out var committed))
        {
            LongestLagMicros = Math.Max(LongestLagMicros, nowMicros() - committed);
        }
    }

    public void TakeOver(NodeId server) => Takeovers.Add(new(nowMicros(), server));

    /// <summary>Returns when a server first had a write; null if it never had it.</summary>
    public long? StoredAt(NodeId server, string item) => _stored.TryGetValue((server, item), out var at) ? at : null;
}
