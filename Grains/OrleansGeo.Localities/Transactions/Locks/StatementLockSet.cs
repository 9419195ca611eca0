namespace OrleansGeo.Localities;

/// <summary>The locks for which the running statement has asked in any of its runs, and those that this run needs. Pure.</summary>
internal sealed class StatementLockSet
{
    private readonly HashSet<KeyLock> _asked = [];
    private readonly HashSet<KeyLock> _needed = [];

    public int Count => _asked.Count;

    /// <summary>A run skips a row always or never, so a subquery that is evaluated twice has the same rows.</summary>
    public HashSet<Key> Skipped { get; } = [];

    /// <summary>Set when the statement gets a lock that keeps children out. Its earlier reads may then have missed some.</summary>
    public bool HasNewExclusion { get; set; }

    public bool Contains(KeyLock one) => _asked.Contains(one);

    /// <summary>Returns true if no earlier run has asked for the lock.</summary>
    public bool Ask(KeyLock one)
    {
        var isNew = _asked.Add(one);
        HasNewExclusion |= isNew && one.Strength == LockStrength.Update;
        return isNew;
    }

    /// <summary>Notes that another transaction has a lock, so that this one has not got it.</summary>
    public void Skip(KeyLock one)
    {
        _asked.Remove(one);
        Skipped.Add(one.Key);
    }

    /// <summary>Keeps a lock after the statement. One of an earlier statement stays anyway.</summary>
    public void Need(KeyLock? one)
    {
        if (one is { } asked && _asked.Contains(asked))
        {
            _needed.Add(asked);
        }
    }

    public bool IsNeeded(KeyLock one) => _needed.Contains(one);

    /// <summary>Begins another run, which must ask for each lock again.</summary>
    public void Restart(HeldLocks held)
    {
        _needed.Clear();
        Skipped.Clear();
        foreach (var one in _asked)
        {
            held.Doubt(one);
        }
    }

    public KeyLock[] InOrder()
    {
        var asked = _asked.ToArray();
        Array.Sort(asked);
        return asked;
    }

    public void Clear()
    {
        _asked.Clear();
        _needed.Clear();
        Skipped.Clear();
        HasNewExclusion = false;
    }
}
