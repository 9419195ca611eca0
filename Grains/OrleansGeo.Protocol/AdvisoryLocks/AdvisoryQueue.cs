namespace OrleansGeo.Protocol;

/// <summary>The name of an advisory lock in its database.</summary>
/// <param name="Number">One bigint, or two integers with the first in the high half.</param>
/// <param name="IsPair">True for two integers. They never name the lock of a bigint.</param>
[Encoded]
internal readonly record struct AdvisoryId(long Number, bool IsPair)
{
    public static AdvisoryId OfPair(int high, int low) => new(((long)high << 32) | (uint)low, IsPair: true);

    public override string ToString() =>
        IsPair ? FormattableString.Invariant($"({(int)(Number >> 32)}, {(int)Number})") : FormattableString.Invariant($"{Number}");
}

/// <summary>One session that holds an advisory lock in one mode, or waits for it.</summary>
/// <param name="Owner">An id that no other entry ever has, and the node of the session.</param>
/// <param name="Session">The session. Its entries never conflict with each other.</param>
/// <param name="Lease">The lease of that node. The entry may be removed when the lease is gone.</param>
/// <param name="IsShared">The mode.</param>
/// <param name="IsGranted">False while it waits.</param>
[Encoded]
internal sealed record AdvisoryEntry(LockOwner Owner, long Session, long Lease, bool IsShared, bool IsGranted)
{
    public bool ConflictsWith(AdvisoryEntry other) => Session != other.Session && !(IsShared && other.IsShared);
}

/// <summary>The reaction of a request for an advisory lock to others that are in its way.</summary>
internal enum AdvisoryWait : byte
{
    None = 1,
    Queue,

    /// <summary>It waits only for holders. This ends a deadlock that the order of the queue has caused.</summary>
    Overtake,
}

/// <summary>The stored record of an advisory lock: its holders and waiters in their order. It has PostgreSQL's rules. Pure.</summary>
[Encoded]
internal sealed record AdvisoryQueue(ImmutableArray<AdvisoryEntry> Entries)
{
    /// <summary>Test builds only: a shared lock is granted although a waiter for the exclusive lock came first.</summary>
    public const string BugOvertakes = "advisory.overtakes-waiters";

    public const int EntriesMax = 1_000;

    private static readonly RecordFormat<AdvisoryQueue> s_format =
        new("an advisory lock", ProtocolCodec.Write, ProtocolCodec.ReadAdvisoryQueue);

    public static AdvisoryQueue Empty { get; } = new([]);

    public static AdvisoryQueue Decode(byte[]? stored) => stored is null ? Empty : s_format.Decode(stored);

    public byte[] Encode() => s_format.Encode(this);

    public AdvisoryEntry? Find(LockOwner owner) => Entries.FirstOrDefault(entry => entry.Owner == owner);

    /// <summary>Returns the queue after a request, which may be repeated. It is the same object if nothing changes.</summary>
    public AdvisoryQueue Request(AdvisoryEntry entry, AdvisoryWait wait)
    {
        if (Find(entry.Owner) is { } own)
        {
            var overtakes = wait == AdvisoryWait.Overtake && !own.IsGranted && !BlockersOf(own)[0].IsGranted;
            return overtakes ? new(Entries.Replace(own, own with { IsGranted = true })) : this;
        }

        if (Entries.Length >= EntriesMax || (wait == AdvisoryWait.None && Entries.Any(entry.ConflictsWith)))
        {
            return this;
        }

        // A holder goes before the waiters that wait for it. Behind them, it would be in a deadlock.
        var held = Entries.Where(one => one.IsGranted && one.Session == entry.Session).ToList();
        var position = Entries.TakeWhile(one => one.IsGranted || !held.Exists(one.ConflictsWith)).Count();
        return Granting(Entries.Insert(position, entry with { IsGranted = false }));
    }

    /// <summary>Returns the queue without an entry. It is the same object if it has no such entry.</summary>
    public AdvisoryQueue Without(LockOwner owner) => Find(owner) is { } entry ? Granting(Entries.Remove(entry)) : this;

    /// <summary>Returns the holders for which an entry waits. If there are none, it returns the waiters that are in its way.</summary>
    public ImmutableArray<AdvisoryEntry> BlockersOf(AdvisoryEntry waiter)
    {
        var holders = Entries.RemoveAll(one => !one.IsGranted || !one.ConflictsWith(waiter));
        return holders.IsEmpty ? [.. Entries.TakeWhile(one => one.Owner != waiter.Owner).Where(waiter.ConflictsWith)] : holders;
    }

    private static AdvisoryQueue Granting(ImmutableArray<AdvisoryEntry> entries)
    {
        var next = entries.ToBuilder();
        for (var i = 0; i < next.Count; i++)
        {
            if (!next[i].IsGranted && !IsBlocked(i))
            {
                next[i] = next[i] with { IsGranted = true };
            }
        }

        return new(next.DrainToImmutable());

        bool IsBlocked(int waiter) => Enumerable.Range(0, next.Count)
            .Any(other => (next[other].IsGranted || (other < waiter && !PlantedBug.Is(BugOvertakes)))
                && next[other].ConflictsWith(next[waiter]));
    }
}
