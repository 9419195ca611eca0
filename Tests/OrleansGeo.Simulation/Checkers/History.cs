namespace OrleansGeo.Simulation.Checkers;

/// <summary>
/// The operations of clients and their answers, in the order of invocation. An operation is unknown until its answer is recorded, so an
/// interrupted history is valid. Used by one thread.
/// </summary>
public sealed class History
{
    private readonly List<Operation> _operations = [];

    /// <summary>An empty history.</summary>
    public History()
    {
    }

    /// <summary>Creates a history of known operations. Their ids must be their positions.</summary>
    public History(IEnumerable<Operation> operations) => _operations.AddRange(operations);

    /// <summary>Every operation, by id.</summary>
    public IReadOnlyList<Operation> Operations => _operations;

    /// <summary>The operations of each key, keys in ordinal order.</summary>
    public IEnumerable<IGrouping<string, Operation>> ByKey =>
        _operations.GroupBy(operation => operation.Key).OrderBy(group => group.Key, StringComparer.Ordinal);

    /// <summary>Records the start of a read. Returns an id for the answer.</summary>
    public int Read(int client, string key, long nowMicros) => Begin(OperationKind.Read, client, key, null, nowMicros, null);

    /// <summary>Records the start of a put.</summary>
    public int Put(int client, string key, string value, long nowMicros, string? requestId = null) =>
        Begin(OperationKind.Put, client, key, value, nowMicros, requestId);

    /// <summary>Records the start of an insert.</summary>
    public int Insert(int client, string key, string value, long nowMicros, string? requestId = null) =>
        Begin(OperationKind.Insert, client, key, value, nowMicros, requestId);

    /// <summary>Records the start of a delete.</summary>
    public int Delete(int client, string key, long nowMicros, string? requestId = null) =>
        Begin(OperationKind.Delete, client, key, null, nowMicros, requestId);

    /// <summary>Records the start of a compare-and-set with an expected value.</summary>
    public int CompareAndSet(int client, string key, string expected, string value, long nowMicros, string? requestId = null)
    {
        var id = Begin(OperationKind.CompareAndSet, client, key, value, nowMicros, requestId);
        _operations[id] = _operations[id] with { ExpectedValue = expected };
        return id;
    }

    /// <summary>Records the start of a compare-and-set with an expected version.</summary>
    public int CompareAndSet(int client, string key, HlcTimestamp expected, string value, long nowMicros, string? requestId = null)
    {
        var id = Begin(OperationKind.CompareAndSet, client, key, value, nowMicros, requestId);
        _operations[id] = _operations[id] with { ExpectedVersion = expected };
        return id;
    }

    /// <summary>Records the answer of a read. Null means that the key was absent.</summary>
    public void Found(int id, string? value, long nowMicros, HlcTimestamp? version = null)
    {
        Invariant.Holds(_operations[id].Kind == OperationKind.Read);
        Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Ok, Value = value, Version = version });
    }

    /// <summary>Records that a write was acknowledged.</summary>
    public void Done(int id, long nowMicros, HlcTimestamp? version = null)
    {
        Invariant.Holds(_operations[id].Kind != OperationKind.Read);
        Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Ok, Applied = true, Version = version });
    }

    /// <summary>Records that a delete was acknowledged without stating whether the key existed.</summary>
    public void DeletedBlindly(int id, long nowMicros)
    {
        Invariant.Holds(_operations[id].Kind == OperationKind.Delete);
        Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Ok });
    }

    /// <summary>Records that the condition of a write was false, or that a key to delete was absent.</summary>
    public void Refused(int id, long nowMicros)
    {
        Invariant.Holds(_operations[id].Kind is OperationKind.CompareAndSet or OperationKind.Insert or OperationKind.Delete);
        Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Ok, Applied = false });
    }

    /// <summary>Records that an operation certainly had no effect.</summary>
    public void Failed(int id, long nowMicros) => Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Failed });

    /// <summary>Records that the client gave up without knowing the outcome.</summary>
    public void Unknown(int id, long nowMicros) =>
        Answer(id, nowMicros, operation => operation with { Outcome = OperationOutcome.Unknown });

    private int Begin(OperationKind kind, int client, string key, string? value, long nowMicros, string? requestId)
    {
        var id = _operations.Count;
        _operations.Add(new()
        {
            Id = id,
            Client = client,
            Key = key,
            Kind = kind,
            Value = value,
            InvokedAtMicros = nowMicros,
            RequestId = requestId,
        });
        return id;
    }

    private void Answer(int id, long nowMicros, Func<Operation, Operation> answer)
    {
        var operation = _operations[id];
        Invariant.Holds(operation.ReturnedAtMicros == Operation.Never);
        Invariant.Holds(nowMicros >= operation.InvokedAtMicros);
        _operations[id] = answer(operation) with { ReturnedAtMicros = nowMicros };
    }
}
