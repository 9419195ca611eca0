using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>
/// The advisory locks of one session, on the node of its connection. Only this object counts them; a record has one entry for each mode.
/// <para>
/// The store may run a statement several times. So the changes of the running statement can be taken back, and its releases reach the
/// records only when it ends, or when it must wait for another lock.
/// </para>
/// </summary>
internal sealed class AdvisorySession(GatewayServices core, SqlSessionLink link, string database)
{
    /// <summary>Test builds only: a statement that runs again keeps what its earlier runs have taken.</summary>
    public const string BugStacksRepeats = "advisory.stacks-repeated-statements";

    /// <summary>Test builds only: a commit with an unknown outcome may still succeed after its locks were released.</summary>
    public const string BugConfirmsLateCommits = "advisory.confirms-late-commits";

    /// <summary>Test builds only: a change of the schema with an unknown outcome may take effect after its locks were released.</summary>
    public const string BugReleasesBeforeDraft = "advisory.releases-before-draft";

    public const int LocksMax = 10_000;

    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(15);

    private readonly SortedDictionary<(long Number, bool IsPair, bool IsShared), AdvisoryHold> _holds = [];
    private readonly List<AdvisoryHold> _changed = [];
    private readonly List<(int Part, AdvisoryHold Hold, long Count, int Level)> _before = [];
    private AdvisoryLease? _lease;
    private Task _beforeRelease = Task.CompletedTask;
    private int _epoch;
    private long _statement;
    private int _level;

    // No hold has a higher TransactionLevel.
    private int _highestLevel;

    public long Id { get; } = (long)core.Host.Prng.NextUInt64();

    public SqlSessionLink Link => link;

    public string Database => database;

    /// <summary>The locks that it holds or awaits, in the order of their ids.</summary>
    public IEnumerable<AdvisoryHold> Holds => _holds.Values.Where(static hold => hold.Entry is not null);

    /// <summary>The lock for which its running statement waits; null for none.</summary>
    public AdvisoryHold? Awaited => _changed.FindLast(static hold => !hold.Blockers.IsEmpty);

    public bool IsEmpty => _holds.Count == 0;

    /// <summary>The node that executes its statements now.</summary>
    public NodeId RunsOn { get; set; } = core.Host.Self.Id;

    /// <summary>When its last batch has ended, and how long its transaction may then be idle. Null while there is no limit.</summary>
    public (long Since, TimeSpan Timeout)? Idle { get; set; }

    /// <summary>The reason why it must end now; null if there is none.</summary>
    public GeoError? Fault => _lease is { IsValid: false } && _holds.Values.Any(static hold => hold.IsGranted) ? AdvisoryErrors.Lost
        : _highestLevel > 0 && IsIdleTooLong ? AdvisoryErrors.Idle
        : null;

    private bool IsIdleTooLong => Idle is var (since, timeout)
        && core.Host.Time.GetElapsedTime(Math.Max(since, link.ObserveTransfer(core.Host.Time.GetTimestamp()))) > timeout;

    public bool Uses(AdvisoryLease lease) => _lease == lease && !IsEmpty;

    /// <summary>Begins statements, of which one at most changes locks.</summary>
    /// <param name="level">The <see cref="AdvisoryHold.TransactionLevel"/> of its locks; 0 if it takes none.</param>
    public SqlAdvisoryClaim BeginStatement(int level)
    {
        _level = level;
        return new(core.Host.Self.Id.Value, Id, _epoch, ++_statement);
    }

    /// <summary>Lets no commit that was sent so far succeed, unless it is confirmed already.</summary>
    public void ForbidSentCommits() => _epoch += PlantedBug.Is(BugConfirmsLateCommits) ? 0 : 1;

    /// <summary>Lets no other session get one of its locks before some work has ended.</summary>
    public void DelayReleases(Task work) =>
        _beforeRelease = PlantedBug.Is(BugReleasesBeforeDraft) ? _beforeRelease : Task.WhenAll(_beforeRelease, work);

    /// <summary>Undoes the locks and releases of the running statement, which will be sent again.</summary>
    public void TakeBackStatement()
    {
        foreach (var (_, hold, count, level) in Enumerable.Reverse(_before))
        {
            (hold.Count, hold.TransactionLevel) = (count, level);
        }
    }

    /// <summary>Ends the running statement, and releases the locks that are no longer used.</summary>
    /// <param name="keepsLocks">False if its client cannot know which locks it has taken.</param>
    public Task EndStatementAsync(bool keepsLocks)
    {
        _statement++;
        foreach (var (_, hold, count, _) in keepsLocks ? [] : _before)
        {
            hold.Count = Math.Min(hold.Count, count);
        }

        // It has released a lock for a wait, and then run again without that release.
        if (_changed.Exists(static hold => hold is { IsUsed: true, IsGranted: false }))
        {
            return core.Advisory.EndAsync(this, AdvisoryErrors.Lost);
        }

        var unused = _changed.FindAll(static hold => !hold.IsUsed);
        _changed.ForEach(static hold => hold.ChangedIn = null);
        _changed.Clear();
        _before.Clear();
        return RemoveAsync(unused);
    }

    /// <summary>Releases the locks that the transaction has taken after so many of its statements.</summary>
    public Task ReturnToAsync(int level)
    {
        if (_highestLevel <= level)
        {
            return Task.CompletedTask;
        }

        var later = _holds.Values.Where(hold => hold.TransactionLevel > level).ToList();
        later.ForEach(static hold => hold.TransactionLevel = 0);
        _highestLevel = level;
        return RemoveAsync(later.FindAll(static hold => !hold.IsUsed));
    }

    /// <summary>Releases all locks. No running statement takes another.</summary>
    public Task ReleaseAllAsync()
    {
        (_statement, _highestLevel) = (_statement + 1, 0);
        _changed.Clear();
        _before.Clear();
        return RemoveAsync([.. _holds.Values]);
    }

    /// <summary>Makes a call of a statement.</summary>
    public async Task<RangeOutcome.AdvisoryAnswer> CallAsync(SqlAdvisoryClaim claim, AdvisoryCall call)
    {
        if (call.Action == AdvisoryAction.Confirm ? claim.Epoch != _epoch : claim.Statement != _statement)
        {
            return new(IsDone: false, AdvisoryErrors.Unconfirmed);
        }

        switch (call.Action)
        {
            case AdvisoryAction.Lock when _level == 0:
                return new(IsDone: false, AdvisoryErrors.Unannounced);
            case AdvisoryAction.Lock:
                return await LockAsync(call);
            case AdvisoryAction.Unlock:
                if (_holds.GetValueOrDefault(NameOf(call.Lock, call.IsShared)) is not { Count: > 0 } held)
                {
                    return new(IsDone: false);
                }

                Change(held, call).Count--;
                break;
            case AdvisoryAction.UnlockAll:
                foreach (var hold in _holds.Values.Where(static hold => hold.Count > 0))
                {
                    Change(hold, call).Count = 0;
                }

                break;
            case AdvisoryAction.Restart when !PlantedBug.Is(BugStacksRepeats):
                TakeBack(call.Part);
                break;
            default:
                break;
        }

        return new(IsDone: true);
    }

    private static (long, bool, bool) NameOf(AdvisoryId id, bool isShared) => (id.Number, id.IsPair, isShared);

    private AdvisoryHold Change(AdvisoryHold hold, AdvisoryCall call)
    {
        if (hold.ChangedIn is null)
        {
            _changed.Add(hold);
        }

        if (hold.ChangedIn != call.Part)
        {
            _before.Add((call.Part, hold, hold.Count, hold.TransactionLevel));
            hold.ChangedIn = call.Part;
        }

        return hold;
    }

    private void TakeBack(int part)
    {
        foreach (var (_, hold, count, level) in _before.Where(one => one.Part == part))
        {
            (hold.Count, hold.TransactionLevel) = (count, level);
        }
    }

    private async Task<RangeOutcome.AdvisoryAnswer> LockAsync(AdvisoryCall call)
    {
        var (name, statement) = (NameOf(call.Lock, call.IsShared), _statement);
        if (!_holds.TryGetValue(name, out var hold))
        {
            if (RefusalOfAnother() is { } full)
            {
                return new(IsDone: false, full);
            }

            _holds.Add(name, hold = new(call.Lock, call.IsShared));
        }

        Change(hold, call);
        var answer = new RangeOutcome.AdvisoryAnswer(IsDone: true);
        if (!hold.IsGranted)
        {
            var request = RequestAsync(hold, call, statement);
            hold.Request = request;
            answer = await request;
        }

        if (statement != _statement)
        {
            return new(IsDone: false, AdvisoryErrors.Unconfirmed);
        }

        if (answer.IsDone && call.IsOfTransaction)
        {
            hold.TransactionLevel = hold.TransactionLevel > 0 ? hold.TransactionLevel : _level;
            _highestLevel = Math.Max(_highestLevel, hold.TransactionLevel);
        }
        else if (answer.IsDone)
        {
            hold.Count++;
        }
        else if (call.Wait != AdvisoryWait.None)
        {
            _ = ReleaseAsync(_changed.FindAll(other => other != hold && !other.IsUsed));
        }
        else if (hold.Entry is null && !hold.IsUsed)
        {
            Forget(hold);
        }

        return answer;
    }

    private GeoError? RefusalOfAnother() =>
        _holds.Count >= LocksMax ? AdvisoryErrors.TooMany("the session has too many advisory locks", LocksMax)
        : core.Advisory.EntryCount >= AdvisorySessions.LocksMax
            ? AdvisoryErrors.TooMany("the sessions of this node have too many advisory locks", AdvisorySessions.LocksMax)
        : null;

    // A statement may try the locks of very many rows, and get none.
    private void Forget(AdvisoryHold refused)
    {
        if (_changed[^1] == refused && _before[^1] is { Count: 0, Level: 0 } last && last.Hold == refused)
        {
            _changed.RemoveAt(_changed.Count - 1);
            _before.RemoveAt(_before.Count - 1);
            _holds.Remove(NameOf(refused.Id, refused.IsShared));
        }
    }

    private async Task<RangeOutcome.AdvisoryAnswer> RequestAsync(AdvisoryHold hold, AdvisoryCall call, long statement)
    {
        var scope = core.Host.NewRequest(s_callTimeout);
        if (hold.Entry is not { Lease.IsValid: true })
        {
            var (renewed, error) = await core.Advisory.LeaseAsync(scope, database);
            if (renewed is null || statement != _statement || !core.Advisory.Check(this))
            {
                return new(IsDone: false, error);
            }

            _ = ReleaseAsync([hold]);
            hold.Entry = (new(AdvisoryKeys.Lock(renewed.Table, hold.Id), core.Advisory.AddEntry(this)), _lease = renewed);
            hold.AskedAt = core.Host.Time.GetTimestamp();
        }

        var (name, lease) = hold.Entry.Value;
        var entry = new AdvisoryEntry(name.Owner, Id, lease.Id, hold.IsShared, IsGranted: false);
        var answer = await core.Advisory.Records.TakeAsync(scope, new(name.Key, entry, call.Wait, call.WaitMs));
        if (hold.Entry?.Name != name || !lease.IsValid)
        {
            return new(IsDone: false, answer.Error ?? (call.Wait == AdvisoryWait.None ? AdvisoryErrors.Unconfirmed : null));
        }

        (hold.IsGranted, hold.Blockers) = (answer.IsDone, answer.Blockers);
        if (answer is { IsDone: false, Error: null, Blockers.IsEmpty: true })
        {
            hold.Entry = null;
            core.Advisory.RemoveEntry(name.Owner);
        }

        return answer with { Path = scope.Cost.Path };
    }

    private Task RemoveAsync(List<AdvisoryHold> holds)
    {
        holds.ForEach(hold => _holds.Remove(NameOf(hold.Id, hold.IsShared)));
        return ReleaseAsync(holds);
    }

    private Task ReleaseAsync(List<AdvisoryHold> holds)
    {
        var entries = holds.Where(static hold => hold.Entry is not null).Select(static hold => (hold.Entry!.Value, hold.Request)).ToList();
        holds.ForEach(static hold => (hold.Entry, hold.IsGranted, hold.Blockers) = (null, false, []));
        return entries.Count == 0 ? Task.CompletedTask : SendAsync();

        // The entries of a lease that has ended are removed with it.
        async Task SendAsync()
        {
            await _beforeRelease;
            entries.ForEach(one => core.Advisory.RemoveEntry(one.Value.Name.Owner));
            await Task.WhenAll(entries.Select(static one => one.Request));
            while (entries.FindAll(static one => one.Value.Lease.IsValid) is [_, ..] left && !await core.Advisory.Records.ReleaseAsync(
                core.Host.NewRequest(s_callTimeout), left.Select(static one => one.Value.Name)))
            {
                await Task.Delay(AdvisoryLease.Interval / 4, core.Host.Time);
            }
        }
    }
}
