using OrleansGeo.Sql;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>The sessions of this node that use advisory locks, and the leases that these need. See docs/adr/0059.</summary>
internal sealed class AdvisorySessions(GatewayServices core)
{
    public const int LocksMax = 100_000;

    /// <summary>Test builds only: the search for deadlocks ends at a session that runs DDL outside of a transaction.</summary>
    public const string BugHidesDefinition = "advisory.hides-definition";

    private static readonly TimeSpan s_leaseKept = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<long, AdvisorySession> _byId = [];
    private readonly Dictionary<SqlSessionLink, AdvisorySession> _byLink = [];
    private readonly Dictionary<string, Task<(AdvisoryLease? Lease, GeoError? Error)>> _leases = new(StringComparer.Ordinal);

    public AdvisoryRecords Records { get; } = new(core);

    /// <summary>Creates the <see cref="AdvisoryTable"/> of a database. The catalog sets it.</summary>
    public Func<RequestState, string, Task<GeoResult<TableDescriptor>>>? CreateTable { get; set; }

    /// <summary>Ends a connection with an error, and stops its running statement. SQL sets it.</summary>
    public Action<SqlSessionLink, GeoError>? EndConnection { get; set; }

    /// <summary>The sessions, in the order of their ids.</summary>
    public IEnumerable<AdvisorySession> All => _byId.Values;

    /// <summary>The number of locks that they hold or await.</summary>
    public int EntryCount { get; private set; }

    /// <summary>Returns the name of a session in the search for deadlocks, on the node that executes its statements.</summary>
    public static TransactionId ProxyOf(long session) => new((ulong)session, 0);

    public AdvisorySession? Find(SqlSessionLink link) => _byLink.GetValueOrDefault(link);

    public AdvisorySession Add(SqlSessionLink link, string database)
    {
        var session = new AdvisorySession(core, link, database);
        _byId.Add(session.Id, session);
        _byLink.Add(link, session);
        link.HasAdvisoryLocks = true;
        return session;
    }

    /// <summary>Forgets a session, and releases its locks. With a reason, its connection ends too.</summary>
    public Task EndAsync(AdvisorySession session, GeoError? reason)
    {
        if (reason is not null)
        {
            EndConnection!(session.Link, reason);
        }

        if (_byId.Remove(session.Id))
        {
            _byLink.Remove(session.Link);
            session.Link.HasAdvisoryLocks = false;
        }

        return session.ReleaseAllAsync();
    }

    /// <summary>Ends a session that must end. Returns true if it continues.</summary>
    public bool Check(AdvisorySession session)
    {
        if (session.Fault is { } fault)
        {
            _ = EndAsync(session, fault);
        }

        return _byId.ContainsKey(session.Id);
    }

    /// <summary>Records the node that executes the statements of a session, if it is one of this node.</summary>
    public void NoteRunsOn(SqlAdvisoryClaim? claim, NodeId node)
    {
        if (claim is not null && _byId.TryGetValue(claim.Session, out var session))
        {
            session.RunsOn = node;
        }
    }

    /// <summary>Returns the name of a new entry. A waiter for it waits for the running statement of its session.</summary>
    public LockOwner AddEntry(AdvisorySession session)
    {
        var owner = new LockOwner(TransactionId.Draw(core.Host.Prng), core.Host.Self.Id);
        core.Locks.Proxies.Add(owner.Id, () => NextStepFrom(session));
        EntryCount++;
        return owner;
    }

    /// <summary>Gives an entry up. From now on, any node may remove it from its record.</summary>
    public void RemoveEntry(LockOwner owner)
    {
        core.Locks.Proxies.Remove(owner.Id);
        EntryCount--;
    }

    /// <summary>Answers the operations of advisory locks, such as <see cref="RangeOperation.TakeAdvisoryLock"/>.</summary>
    public async Task<RangeOutcome> AnswerAsync(RangeOperation operation)
    {
        if (operation is not RangeOperation.CallAdvisorySession(var claim, var call))
        {
            return await Records.AnswerAsync(operation);
        }

        if (!_byId.TryGetValue(claim.Session, out var session) || !Check(session))
        {
            return new RangeOutcome.AdvisoryAnswer(IsDone: false, AdvisoryErrors.Unconfirmed);
        }

        return await session.CallAsync(claim, call);
    }

    /// <summary>Returns the lease for a database, which it takes if it has none that is valid.</summary>
    public async Task<(AdvisoryLease? Lease, GeoError? Error)> LeaseAsync(RequestState scope, string database)
    {
        if (!_leases.TryGetValue(database, out var taking) || (taking.IsCompleted && (await taking).Lease is not { IsValid: true }))
        {
            _leases[database] = taking = TakeLeaseAsync(scope, database);
        }

        var taken = await taking;
        taken.Lease?.UsedAt = core.Host.Time.GetTimestamp();
        if (taken.Lease is null && _leases.GetValueOrDefault(database) == taking)
        {
            _leases.Remove(database);
        }

        return taken;
    }

    // A change of the schema outside of a transaction has no proxy. It runs on this node, and waits only for tables.
    private RowLock? NextStepFrom(AdvisorySession session)
    {
        if (session.RunsOn != core.Host.Self.Id || core.Locks.Proxies.ContainsKey(ProxyOf(session.Id)) || PlantedBug.Is(BugHidesDefinition))
        {
            return new(LockHolders.SessionKey, new(ProxyOf(session.Id), session.RunsOn));
        }

        return core.Requests.TableWaits.FirstOrDefault(wait => wait.Origin.Pid == session.Link.Pid)?.Obstacle.Lock;
    }

    private async Task<(AdvisoryLease? Lease, GeoError? Error)> TakeLeaseAsync(RequestState scope, string database)
    {
        var name = new TableRef(database, AdvisoryTable.Name);
        GeoError? error = null;
        if (core.View.FindTable(name) is null)
        {
            error = await core.RefreshSystemAsync(scope);
        }

        if (error is null && core.View.FindTable(name) is null && (await CreateTable!(scope, database)).Error is { } refusal)
        {
            error = await core.RefreshSystemAsync(scope) ?? refusal;
        }

        if (core.View.FindTable(name) is not { } table)
        {
            return (null, error ?? CatalogReader.NoDatabase(database));
        }

        var lease = new AdvisoryLease(core, table.Info.Id);
        if (await lease.BeginAsync(scope) is { } unwritten)
        {
            return (null, unwritten);
        }

        core.Host.StartShared(lease, one => KeepAsync(database, one));
        return (lease, null);
    }

    private async Task KeepAsync(string database, AdvisoryLease lease)
    {
        for (var isValid = true; isValid;)
        {
            await lease.RenewAsync();
            isValid = lease.IsValid;
            var users = _byId.Values.Where(session => session.Uses(lease)).ToList();
            foreach (var session in users.Where(session => Check(session) && session.Link.IsClosing))
            {
                _ = EndAsync(session, reason: null);
            }

            lease.UsedAt = users.Count > 0 ? core.Host.Time.GetTimestamp() : lease.UsedAt;
            if (core.Host.Time.GetElapsedTime(lease.UsedAt) > s_leaseKept)
            {
                lease.End();
            }
        }

        if (_leases.GetValueOrDefault(database) is { IsCompleted: true } known && (await known).Lease == lease)
        {
            _leases.Remove(database);
        }
    }
}
