namespace OrleansGeo.Localities;

/// <summary>
/// A one-shot request that a range cannot execute alone: its rows may be in any region or expire, or index entries or constraints depend on
/// them. So the gateway reads its rows first, and makes a <see cref="RequestPlan"/>. Pure.
/// </summary>
internal sealed class PlannedRequest
{
    private readonly TransactionRequest _request;
    private readonly IReadOnlyDictionary<string, TableDescriptor> _tables;
    private readonly RowLocations[] _reads;
    private readonly StepWrite[] _writes;
    private readonly Dictionary<Key, StepWrite> _writesByRow;

    /// <summary>Makes a request.</summary>
    /// <param name="request">The transaction as the user sent it.</param>
    /// <param name="tables">Its tables by name.</param>
    /// <param name="reads">The row of each read.</param>
    /// <param name="conditions">Its conditions.</param>
    /// <param name="writes">Its writes; no row twice.</param>
    public PlannedRequest(
        TransactionRequest request, IReadOnlyDictionary<string, TableDescriptor> tables, RowLocations[] reads,
        (RowLocations Row, KeyCheck Check)[] conditions, StepWrite[] writes)
    {
        (_request, _tables, _reads, Conditions, _writes) = (request, tables, reads, conditions, writes);
        _writesByRow = writes.ToDictionary(static write => write.Row.Name);
        var rows = reads.Concat(conditions.Select(static condition => condition.Row)).Concat(writes.Select(static write => write.Row));
        Rows = [.. rows.DistinctBy(static row => row.Name).OrderBy(static row => row.Name)];
    }

    /// <summary>Maps a transaction. Returns null, or an error whose field names the invalid step.</summary>
    /// <param name="request">The transaction as the user sent it.</param>
    /// <param name="tables">Its tables by name, without those that do not exist.</param>
    /// <param name="requestId">The request id, from which generated values are derived.</param>
    /// <param name="region">
    /// The region of new rows whose keys must contain a region and do not. If the table has no partition there, another one is used.
    /// </param>
    /// <param name="result">The request.</param>
    public static GeoError? TryMap(
        TransactionRequest request, IReadOnlyDictionary<string, TableDescriptor> tables, ReadOnlySpan<byte> requestId, string? region,
        out PlannedRequest result)
    {
        result = null!;
        var writes = request.Writes.Select(write => tables.TryGetValue(write.Table, out var table) && IsByRow(table)
            ? write with { Write = RegionalWrite.Complete(table, write.Write, RegionalWrite.FallbackOf(table, region)) }
            : write);
        request = request with { Writes = [.. writes] };
        if (TransactionMapper.TryMap(request, tables, requestId, out var mapped) is { } invalid)
        {
            return invalid;
        }

        var steps = new StepWrite[request.Writes.Length];
        for (var i = 0; i < steps.Length; i++)
        {
            var (table, write) = (tables[request.Writes[i].Table], request.Writes[i].Write);
            if (!IsByRow(table))
            {
                steps[i] = StepWrite.Of(table, mapped.WriteKeys[i], mapped.Writes[i]);
            }
            else if (StepWrite.TryMap(table, write, TransactionMapper.WriteId(requestId, i), region, out steps[i]) is { } refused)
            {
                return TransactionMapper.At("writes", i, refused);
            }
        }

        for (var i = 0; i < request.Reads.Length + request.Conditions.Length; i++)
        {
            var isRead = i < request.Reads.Length;
            var place = isRead ? i : i - request.Reads.Length;
            var (name, key) = isRead ? (request.Reads[place].Table, request.Reads[place].Key)
                : (request.Conditions[place].Table, request.Conditions[place].Key);
            if (RowLayout.Of(tables[name]).Regions?.PartitionOf(key.AsSpan()).Error is { } nowhere)
            {
                return TransactionMapper.At(isRead ? "reads" : "conditions", place, nowhere);
            }
        }

        var reads = request.Reads.Zip(mapped.Reads, (read, name) => new RowLocations(tables[read.Table], read.Key, name));
        var conditions = mapped.Conditions.Select(
            one => (new RowLocations(tables[one.Condition.Table], one.Condition.Key, one.Check.Key), one.Check));
        result = new(request, tables, [.. reads], [.. conditions], steps);
        return null;
    }

    /// <summary>Returns true when a transaction has to be executed as such a request.</summary>
    public static bool IsFor(TransactionRequest request, IReadOnlyDictionary<string, TableDescriptor> tables) =>
        tables.Values.Any(static table => IsByRow(table) || table.Spec.Expiry is not null) || request.Writes.Any(
            write => tables.TryGetValue(write.Table, out var table) && RowLayout.Of(table).DependsOnStoredRow(write.Write));

    /// <summary>Makes a request from one write.</summary>
    public static PlannedRequest Of(RowWrite given, StepWrite write)
    {
        var table = write.Row.Table;
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [new(table.Spec.Name, given)]);
        var tables = ImmutableDictionary<string, TableDescriptor>.Empty.Add(table.Spec.Name, table);
        return new(request, tables, [], [], [write]) { IsOneWrite = true };
    }

    private static bool IsByRow(TableDescriptor table) => table.Spec.Locality is TableLocality.RegionalByRow;

    /// <summary>All rows of the request, each once, in a fixed order.</summary>
    public RowLocations[] Rows { get; }

    /// <summary>Its conditions, each with its row.</summary>
    public (RowLocations Row, KeyCheck Check)[] Conditions { get; }

    /// <summary>Its writes, each also as the user sent it.</summary>
    public IEnumerable<(StepWrite Step, RowWrite Given)> Writes => _writes.Zip(_request.Writes, static (step, sent) => (step, sent.Write));

    /// <summary>The request is a single write and not a transaction, so its errors refer to the write.</summary>
    public bool IsOneWrite { get; init; }

    /// <summary>The tables of the request.</summary>
    public IEnumerable<TableDescriptor> Tables => _tables.Values;

    /// <summary>It has so many rows, or such costly checks, that it is planned beside the gateway's thread.</summary>
    public bool IsLarge => Rows.Length > 32 || (Rows.Length > 1 && Array.Exists(_writes, static write => write.IsCostly));

    /// <inheritdoc cref="CostlyWork.HasCostlyEntries"/>
    public bool HasCostlyEntries => CostlyWork.HasCostlyEntries(_writes);

    /// <summary>It writes nothing.</summary>
    public bool IsRead => _writes.Length == 0;

    /// <summary>Its writes may depend on index entries or on the markers of key blocks, which only a plan can name.</summary>
    public bool NeedsEntries => Array.Exists(_writes, static write =>
        write.Row.Table.Spec.Indexes.Any(static index => index.Unique) || KeyBlock.AreUsedBy(RowLayout.Of(write.Row.Table)));

    /// <summary>Foreign keys must be enforced for its writes.</summary>
    public bool TouchesReferences => Writes.Any(static one => RowLayout.Of(one.Step.Row.Table).References.IsTouchedBy(one.Given));

    /// <summary>Its tables have triggers for its writes.</summary>
    public bool HasTriggers => TriggeredWriter.IsNeededFor(_writes);

    /// <summary>The request asks for strict serializability.</summary>
    public bool IsStrict => _request.Isolation == TransactionIsolation.Strict;

    /// <summary>
    /// Returns the anchor: the key beside which the record of the request is stored. It is the same on every node, wherever the rows are.
    /// </summary>
    /// <param name="region">The home region that the client named; null without one.</param>
    public Key AnchorIn(string? region)
    {
        var (row, _, regional) = _writes[0];

        // The primary region may change between two attempts; the partition that the table began with is always the same.
        return row.In(regional?.Home?.Region) ?? row.In(region) ?? row.In(row.Table.HomeOf(row.Table.Id)) ?? row.Places[0];
    }

    /// <summary>Returns the inputs of the request besides its content.</summary>
    /// <param name="near">The region of the node that was called.</param>
    /// <param name="client">The home region that the client named; null without one.</param>
    /// <param name="isNamed">The client gave the request an idempotency key.</param>
    public RequestOrigin OriginOf(string near, string? client, bool isNamed) =>
        new(client ?? near, isNamed && !IsRead ? AnchorIn(client) : null);

    /// <summary>Returns the stored keys to read for rows that were not found by the first read.</summary>
    /// <param name="found">The rows that the first read found.</param>
    /// <param name="origin">The inputs of the request besides its content.</param>
    /// <param name="isFirst">This is the first attempt.</param>
    public ImmutableArray<Key> KeysToRead(IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin, bool isFirst)
    {
        // For a single insert, the write itself finds out whether the row exists.
        if (isFirst && IsOneWrite && _writes is [{ Regional: null, Write.Kind: WriteKind.Insert, NeedsNoRow: true }])
        {
            return [];
        }

        var keys = ImmutableArray.CreateBuilder<Key>();
        foreach (var row in Rows.Where(row => row.FoundIn(found) is null && !IsNew(row, origin)))
        {
            // A read keeps a key from being written at or below the time of the read. So if the request writes the key anyway, do not read
            // it: the write checks that there is no row.
            var write = IsWrittenWhole(row) ? WriteTo(row) : null;
            var target = write?.NewPlace(origin.Home);
            keys.AddRange(row.Places.Where(
                place => (place != target && (write is null || place != origin.Anchor)) || !(isFirst || found.ContainsKey(place))));
        }

        return keys.ToImmutable();
    }

    /// <summary>Returns the places of the rows that it may create with a key that <see cref="ShownUuids"/> concern.</summary>
    public IEnumerable<Key> GivenUuids(IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin) =>
        from write in _writes
        let layout = RowLayout.Of(write.Row.Table)
        where write is { Write.Kind: WriteKind.Put or WriteKind.Insert or WriteKind.Upsert, Row.HasSeveralPlaces: true }
            && ShownUuids.Concern(layout, layout.KeyPositions) && write.Row.FoundIn(found) is null && !IsNew(write.Row, origin)
        from place in write.Row.Places
        select place;

    /// <summary>
    /// Returns true if the row of an upsert may be in a place that a first attempt has not read. Its plan then has the defaults of a new
    /// row, so only the next attempt can refuse it.
    /// </summary>
    public bool HasUnreadUpsert(IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin) => Array.Exists(
        _writes,
        write => write.Write.Kind == WriteKind.Upsert && write.Row.FoundIn(found) is null && !IsNew(write.Row, origin)
            && !write.Row.Places.All(found.ContainsKey));

    /// <summary>Returns the request with other conditions and writes, on the same rows.</summary>
    public PlannedRequest With((RowLocations Row, KeyCheck Check)[] conditions, StepWrite[] writes) =>
        new(_request, _tables, _reads, conditions, writes) { IsOneWrite = IsOneWrite };

    /// <summary>Returns the answer after the commit.</summary>
    /// <param name="at">The commit timestamp.</param>
    /// <param name="before">The written rows just before the commit, by stored key.</param>
    /// <param name="unwritten">The other rows, which may be as new as the commit.</param>
    /// <param name="findWritten">Returns a written row after the commit; null if it was deleted.</param>
    public PlannedAnswer AnswerAt(
        HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> before, IReadOnlyDictionary<Key, FoundValue> unwritten,
        Func<RowLocations, FoundValue?> findWritten)
    {
        var reads = _reads.Select(row =>
            row.FoundIn(WriteTo(row) is null ? unwritten : before) is { } found ? RowMapper.ToRow(row.Table, row.Key, found) : null);
        var rows = Array.ConvertAll(_writes, write => new RowAfterWrite(
            findWritten(write.Row) ?? new(write.Row.Places[0], HlcTimestamp.Zero, null),
            write.Row.FoundIn(before)?.Version ?? HlcTimestamp.Zero));
        var writes = _writes.Zip(rows, (write, row) => new TransactionWritten(write.Row.Key, at, row.Created));
        return new(new(at, [.. reads], [.. writes]), rows, null);
    }

    /// <summary>
    /// If the request generates the key of a row: every key beside which its record may be, whatever region its client named. Otherwise
    /// none. A generated key is derived from the idempotency key. So if a row with this key exists, the request itself may have written it
    /// in an earlier attempt, and must not be refused for it.
    /// </summary>
    public ImmutableArray<Key> AnchorsInAllRegions =>
        Array.Exists(_writes, static write => write.Regional is { HasGeneratedKey: true }) ? _writes[0].Row.Places : [];

    /// <summary>Converts a refusal to an error.</summary>
    public GeoError ErrorOf(RangeOutcome.Refused refused) => IsOneWrite && refused.Reason != RefusalReason.Check
        ? RowWrites.Refusal(_tables[_request.Writes[0].Table], refused)
        : TransactionRefusals.Of(_request, _tables, refused);

    /// <summary>Returns true when the row's key was newly generated, so that it exists nowhere.</summary>
    public bool IsNew(RowLocations row, RequestOrigin origin) =>
        origin.GeneratesNewValues && IsWrittenWhole(row) && WriteTo(row) is { Regional.HasGeneratedKey: true };

    /// <summary>Returns the write of a row; null if the request only reads it.</summary>
    public StepWrite? WriteTo(RowLocations row) => _writesByRow.GetValueOrDefault(row.Name);

    // The row is written as a whole, whether it exists or not, and the request has no read or condition on it.
    private bool IsWrittenWhole(RowLocations row) => row.HasSeveralPlaces && WriteTo(row) is { NeedsNoRow: true }
        && !Array.Exists(_reads, read => read.Name == row.Name) && !Array.Exists(Conditions, condition => condition.Row.Name == row.Name);
}
