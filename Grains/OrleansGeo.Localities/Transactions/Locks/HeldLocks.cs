namespace OrleansGeo.Localities;

/// <summary>One lock on a key. A transaction can have several, of different strengths, and releases each on its own.</summary>
internal readonly record struct KeyLock(Key Key, LockStrength Strength) : IComparable<KeyLock>
{
    public int CompareTo(KeyLock other) => Key.CompareTo(other.Key) is not 0 and var order ? order : Strength - other.Strength;
}

/// <summary>The row locks for which a transaction has asked. One that is not granted may or may not be held. Pure.</summary>
internal sealed class HeldLocks
{
    private readonly Dictionary<KeyLock, Held> _locks = [];
    private readonly int[] _counts = new int[LockStrengths.Slots];
    private int _upgraded;

    public int Count => _locks.Count;

    public IEnumerable<KeyLock> All => _locks.Keys;

    /// <summary>True if the transaction relies on some lock, and so must not commit after a release.</summary>
    public bool HasGrants => _locks.Values.Any(static one => one.Grant is not null);

    public int CountOf(LockStrength strength) => _counts[(int)strength];

    /// <summary>Returns the number of keys with a strength. The two strengths of writers count as one.</summary>
    public int KeysOf(LockStrength strength) => strength > LockStrength.NoKeyUpdate
        ? CountOf(strength)
        : CountOf(LockStrength.Update) + CountOf(LockStrength.NoKeyUpdate) - _upgraded;

    /// <summary>True if a lock adds nothing to <see cref="KeysOf"/>.</summary>
    public bool IsCounted(KeyLock one) => Contains(one) || HasOtherOfWriter(one);

    public bool Contains(KeyLock one) => CountOf(one.Strength) > 0 && _locks.ContainsKey(one);

    /// <summary>Returns the weakest lock that the range has granted on a key, of at least a strength; null if there is none.</summary>
    public KeyLock? FindGranted(Key key, LockStrength atLeast)
    {
        for (var strength = atLeast; strength >= LockStrength.Update; strength--)
        {
            if (Find(new(key, strength)).IsGranted)
            {
                return new(key, strength);
            }
        }

        return null;
    }

    /// <summary>True if <see cref="LockCalls.LockOnNodesAsync"/> has taken a lock.</summary>
    public bool IsOnNodes(KeyLock one) => Find(one).IsOnNodes;

    /// <summary>Returns the grant of a lock that the commit must check; else null.</summary>
    public LockGrant? GrantOf(KeyLock one) => Find(one).Grant;

    /// <summary>True if a key has such a lock, of at least a strength.</summary>
    public bool HasGrant(Key key, LockStrength atLeast = LockStrength.KeyShare)
    {
        for (var strength = atLeast; strength >= LockStrength.Update; strength--)
        {
            if (GrantOf(new(key, strength)) is not null)
            {
                return true;
            }
        }

        return false;
    }

    public void NoteAsked(KeyLock one) => AddToCounts(one, _locks.TryAdd(one, default) ? 1 : 0);

    /// <summary>Notes the answer of the range. The first grant stays, because the transaction relies on what it has read since.</summary>
    public void NoteGranted(KeyLock one, LockGrant? grant)
    {
        if (_locks.TryGetValue(one, out var held))
        {
            _locks[one] = held with { IsGranted = true, Grant = held.Grant ?? grant };
        }
    }

    public void NoteOnNodes(KeyLock one)
    {
        if (_locks.TryGetValue(one, out var held))
        {
            _locks[one] = held with { IsOnNodes = true };
        }
    }

    /// <summary>Keeps a lock, but as one that must be granted again.</summary>
    public void Doubt(KeyLock one)
    {
        if (Contains(one))
        {
            _locks[one] = default;
        }
    }

    public bool Remove(KeyLock one)
    {
        var isRemoved = _locks.Remove(one);
        AddToCounts(one, isRemoved ? -1 : 0);
        return isRemoved;
    }

    public void Clear()
    {
        _locks.Clear();
        Array.Clear(_counts);
        _upgraded = 0;
    }

    private void AddToCounts(KeyLock one, int change)
    {
        _counts[(int)one.Strength] += change;
        _upgraded += HasOtherOfWriter(one) ? change : 0;
    }

    private bool HasOtherOfWriter(KeyLock one) => one.Strength switch
    {
        LockStrength.Update => Contains(one with { Strength = LockStrength.NoKeyUpdate }),
        LockStrength.NoKeyUpdate => Contains(one with { Strength = LockStrength.Update }),
        _ => false,
    };

    private Held Find(KeyLock one) => CountOf(one.Strength) > 0 ? _locks.GetValueOrDefault(one) : default;

    private readonly record struct Held(bool IsGranted, bool IsOnNodes, LockGrant? Grant);
}
