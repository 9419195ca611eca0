using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>An open transaction of REST or of a connection, as the <see cref="TransactionRegistry"/> sees it.</summary>
internal abstract class RegisteredTransaction(Key id, string database, string? caller)
{
    public Key Id => id;

    public string Database => database;

    public string? Caller => caller;

    /// <summary>The id of its database; null until this node knows the database.</summary>
    public long? DatabaseId { get; set; }

    /// <summary>The request that began it. It belongs to the session of that request, or else is a session of its own.</summary>
    public required WorkOrigin Origin { get; init; }

    /// <summary>The client that began it, if it is a session of its own.</summary>
    public RequestSource? Source { get; init; }

    public long AddedAt { get; set; }

    public long UsedAt { get; set; }

    public abstract TransactionState State { get; }

    /// <summary>The share of the quota that it uses now.</summary>
    public (int Open, long Bytes) Counted { get; set; }

    /// <summary>Its share of the node's memory; null while it is too small to count.</summary>
    public MemoryShare? Memory { get; set; }

    /// <summary>The <see cref="RequestSource.Caller"/> to which that share is charged.</summary>
    public object? MemoryCaller { get; set; }

    /// <summary>The share that it needs. One that has ended is not open, but may be kept to answer repeated steps.</summary>
    public abstract (int Open, long Bytes) Needed { get; }

    /// <summary>True if it is removed after it was not used for so long.</summary>
    public abstract bool IsAbandoned(TimeSpan idle);

    /// <summary>Returns its use of a table if a fence should wait for it; else null.</summary>
    public abstract TableUser? UseBelow(TableFence fence);

    /// <summary>Rolls it back because another session asks for that. Its running request is already cancelled.</summary>
    public virtual void Terminate()
    {
    }

    /// <summary>Called once, when it has left the registry.</summary>
    public virtual void OnRemoved()
    {
    }
}

/// <summary>The open transactions in the memory of this node. It limits their number and size, and removes abandoned ones.</summary>
internal sealed class TransactionRegistry(GatewayServices core)
{
    private static readonly TimeSpan s_sweep = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<Key, RegisteredTransaction> _byId = [];
    private readonly OpenTransactionQuota _quota = new();
    private bool _isSweeping;

    public IEnumerable<RegisteredTransaction> All => _byId.Values;

    public RegisteredTransaction? Find(Key id) => _byId.GetValueOrDefault(id);

    /// <summary>True if this node has an open transaction in the database with an id.</summary>
    public bool AreAnyIn(long database) => _byId.Values.Any(one => one.DatabaseId == database && one.Counted.Open > 0 && !IsAbandoned(one));

    /// <summary>Adds a transaction, or returns the limit that forbids it. Its caller may have a lower limit than others.</summary>
    public GeoError? TryAdd(RequestState scope, RegisteredTransaction transaction, int? callerOpenMax)
    {
        var refusal = _quota.Check(transaction.Caller, core.Host.OpenTransactionBytesMax, callerOpenMax);
        if (refusal is null)
        {
            _byId.Add(transaction.Id, transaction);
            transaction.DatabaseId = core.DatabaseUse.IdOf(transaction.Database);
            transaction.MemoryCaller = scope.Options.Source?.Caller;
            NoteUsed(transaction);
            transaction.AddedAt = transaction.UsedAt;
            _ = _isSweeping ? Task.CompletedTask : SweepAsync();
        }

        return refusal;
    }

    /// <summary>Returns null if a transaction may read or write more in a request.</summary>
    public GeoError? CheckGrowth(RequestState scope, RegisteredTransaction transaction)
    {
        scope.Whole.TransactionBytesCounted = transaction.Counted.Bytes;
        return transaction.Memory?.Set(transaction.Counted.Bytes)
            ?? _quota.CheckGrowth(transaction.Caller, core.Host.OpenTransactionBytesMax);
    }

    /// <summary>Restarts the idle time of a transaction, and counts its present size.</summary>
    public void NoteUsed(RegisteredTransaction transaction)
    {
        transaction.UsedAt = core.Host.Time.GetTimestamp();
        Count(transaction, transaction.Needed);
    }

    public void Remove(RegisteredTransaction transaction)
    {
        if (Find(transaction.Id) == transaction)
        {
            _byId.Remove(transaction.Id);
            Count(transaction, default);
            transaction.OnRemoved();
        }
    }

    public bool IsAbandoned(RegisteredTransaction transaction) =>
        transaction.IsAbandoned(core.Host.Time.GetElapsedTime(transaction.UsedAt));

    public bool IsDatabaseDropped(RegisteredTransaction transaction)
    {
        var now = core.DatabaseUse.IdOf(transaction.Database);
        return (transaction.DatabaseId ??= now) != now;
    }

    private void Count(RegisteredTransaction transaction, (int Open, long Bytes) share)
    {
        _quota.Add(transaction.Caller, share.Open - transaction.Counted.Open, share.Bytes - transaction.Counted.Bytes);
        transaction.Counted = share;
        if (share.Bytes >= MemoryShare.KeptUnitBytes)
        {
            transaction.Memory ??= core.Memory.OpenKept(transaction.MemoryCaller);
        }

        transaction.Memory?.Record(share.Bytes);
    }

    // Runs only while there are transactions.
    private async Task SweepAsync()
    {
        _isSweeping = true;
        while (_byId.Count > 0)
        {
            await Task.Delay(s_sweep, core.Host.Time);
            Array.ForEach([.. _byId.Values.Where(IsAbandoned)], Remove);
        }

        _isSweeping = false;
    }
}
