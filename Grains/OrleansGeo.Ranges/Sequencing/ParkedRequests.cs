namespace OrleansGeo.Ranges;

/// <summary>The requests that wait for a lease or for a higher bound. They hold no latches, and start again from their beginning.</summary>
internal sealed class ParkedRequests(IReplicaHost host, ILease lease, IRequestRunner runner)
{
    private readonly List<(Caller Caller, RangeOperation Operation)> _parked = [];

    public int Count => _parked.Count;

    public bool HasRoom => _parked.Count < host.Options.ParkedMax;

    public void Add(Caller caller, RangeOperation operation) => _parked.Add((caller, operation));

    // A leader reads only up to the bound that a quorum has reserved. After a jump of its clock, a new bound takes a round of heartbeats.
    public void AwaitBound(Caller caller, RangeOperation operation, HlcTimestamp at)
    {
        if (HasRoom)
        {
            Add(caller, operation);
            host.AwaitBound(at);
        }
        else
        {
            host.Reply(caller, new RangeOutcome.Overloaded("requests waiting for the bound"));
        }
    }

    /// <summary>Retries requests that wait for a lease or a bound. Never call it inside a turn.</summary>
    public void Serve()
    {
        if (_parked.Count == 0
            || (lease.LeadsSoon && !lease.MayServe() && !AnyExpired() && !lease.KnowsNoQuorum()))
        {
            return;
        }

        var now = host.Clock.Mono();
        var parked = _parked.ToArray();
        _parked.Clear();
        foreach (var (caller, operation) in parked)
        {
            if (caller.Deadline >= now)
            {
                runner.Handle(caller, operation);
            }
        }
    }

    public void Refuse()
    {
        foreach (var (caller, _) in _parked)
        {
            host.Reply(caller, lease.NotLeaseholder());
        }

        _parked.Clear();
    }

    private bool AnyExpired()
    {
        var now = host.Clock.Mono();
        return _parked.Exists(parked => parked.Caller.Deadline < now);
    }
}
