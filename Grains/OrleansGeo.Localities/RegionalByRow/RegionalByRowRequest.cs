namespace OrleansGeo.Localities;

/// <summary>
/// A request over rows that may be in any region. From the rows that were read, it decides which rows to answer with, why to refuse the
/// request, or what to write. The writes require that what the decision depends on has not changed: a row that was found still has the same
/// version, and a row that was not found is still in no partition. Pure.
/// </summary>
internal sealed class RegionalByRowRequest
{
    /// <summary>Test builds only: a new row is written without checking other regions.</summary>
    public const string BugNotUnique = "partitions.not-unique";

    private readonly TransactionRequest _request;
    private readonly MappedTransaction _mapped;
    private readonly IReadOnlyDictionary<string, TableInfo> _tables;
    private readonly RegionalWrite?[] _regional;
    private readonly Dictionary<Key, RowLocations> _rows = [];
    private readonly Dictionary<Key, int> _written = [];
    private readonly bool _hasIndexes;

    /// <summary>Maps a transaction. Returns null, or an error whose field names the invalid step.</summary>
    /// <param name="request">The transaction as the user sent it.</param>
    /// <param name="tables">Its tables by name, without those that do not exist.</param>
    /// <param name="requestId">The request id, from which generated values are derived.</param>
    /// <param name="region">
    /// The region of new rows whose keys must contain a region and do not. If the table has no partition there, another one is used.
    /// </param>
    /// <param name="result">The request.</param>
    public static GeoError? TryMap(
        TransactionRequest request, IReadOnlyDictionary<string, TableInfo> tables, ReadOnlySpan<byte> requestId, string? region,
        out RegionalByRowRequest result)
    {
        result = null!;
        var writes = request.Writes.Select(write => tables.TryGetValue(write.Table, out var table) && IsByRow(table)
            ? write with { Write = RegionalWrite.Complete(table, write.Write, FallbackOf(table, region)) }
            : write);
        request = request with { Writes = [.. writes] };
        if (TransactionMapper.TryMap(request, tables, requestId, out var mapped) is { } invalid)
        {
            return invalid;
        }

        var regional = new RegionalWrite?[request.Writes.Length];
        for (var i = 0; i < regional.Length; i++)
        {
            var (table, write) = (tables[request.Writes[i].Table], request.Writes[i].Write);
            var id = TransactionMapper.WriteId(requestId, i);
            if (IsByRow(table) && RegionalWrite.TryMap(table, write, id, FallbackOf(table, region), out regional[i]!) is { } refused)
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

        result = new(request, mapped, tables, regional);
        return null;
    }

    /// <summary>
    /// Returns true when a transaction has to be executed as such a request: its rows may be in any region or expire, or index
    /// entries or constraints depend on them.
    /// </summary>
    public static bool IsFor(TransactionRequest request, IReadOnlyDictionary<string, TableInfo> tables) =>
        tables.Values.Any(static table => IsByRow(table) || table.Spec.Expiry is not null) || request.Writes.Any(
            write => tables.TryGetValue(write.Table, out var table) && RowLayout.Of(table).DependsOnStoredRow(write.Write));

    /// <summary>Makes a request from one write to a table that is regional by row.</summary>
    public static RegionalByRowRequest Of(TableInfo table, RowWrite write, RegionalWrite mapped) =>
        Of(table, write, mapped.Key, mapped.Write, mapped);

    /// <summary>Makes a request from one write.</summary>
    public static RegionalByRowRequest Of(
        TableInfo table, RowWrite write, ImmutableArray<Datum> key, KeyWrite mapped, RegionalWrite? regional = null) => new(
        new(TransactionIsolation.Serializable, [], [], [new(table.Spec.Name, write)]),
        new([], [], [mapped], [key]),
        ImmutableDictionary<string, TableInfo>.Empty.Add(table.Spec.Name, table),
        [regional])
        {
            IsOneWrite = true,
        };

    private static bool IsByRow(TableInfo table) => table.Spec.Locality is TableLocality.RegionalByRow;

    /// <summary>
    /// Returns the partition of a region. If it has none that accepts new rows, returns that of the primary region, or else any that does.
    /// </summary>
    public static TablePartition FallbackOf(TableInfo table, string? region) =>
        (region is null ? null : table.OpenIn(region)) ?? table.OpenIn(table.HomeRegion)
        ?? table.Partitions.First(partition => partition.TakesRows && table.OpenIn(partition.Region) == partition);

    /// <summary>Makes a request.</summary>
    /// <param name="request">The transaction as the user sent it.</param>
    /// <param name="mapped">The same transaction on encoded keys without a partition.</param>
    /// <param name="tables">The tables by name.</param>
    /// <param name="regional">Each write with its region; null for tables that are not regional by row.</param>
    public RegionalByRowRequest(
        TransactionRequest request, MappedTransaction mapped, IReadOnlyDictionary<string, TableInfo> tables, RegionalWrite?[] regional)
    {
        (_request, _mapped, _tables, _regional) = (request, mapped, tables, regional);
        _hasIndexes = request.Writes.Any(write => !tables[write.Table].Spec.Indexes.IsEmpty);
        for (var i = 0; i < mapped.Reads.Length; i++)
        {
            Add(request.Reads[i].Table, request.Reads[i].Key, mapped.Reads[i]);
        }

        foreach (var (check, condition) in mapped.Conditions)
        {
            Add(condition.Table, condition.Key, check.Key);
        }

        for (var i = 0; i < mapped.Writes.Length; i++)
        {
            Add(request.Writes[i].Table, mapped.WriteKeys[i], mapped.Writes[i].Key);
            _written[mapped.Writes[i].Key] = i;
        }
    }

    /// <summary>All rows of the request, each once, in a fixed order.</summary>
    public IEnumerable<RowLocations> Rows => _rows.Values.OrderBy(row => row.Name);

    /// <summary>The preconditions of its writes, followed by those of its conditions, each with its row.</summary>
    public IEnumerable<(RowLocations Row, Precondition Precondition)> Preconditions =>
        _mapped.Writes.Select(write => (_rows[write.Key], write.Precondition))
            .Concat(_mapped.Conditions.Select(condition => (_rows[condition.Check.Key], condition.Check.Precondition)));

    /// <summary>Its writes, each with its row.</summary>
    public IEnumerable<(RowLocations Row, RowWrite Write)> Writes => _mapped.Writes.Zip(_request.Writes, (a, b) => (_rows[a.Key], b.Write));

    /// <summary>The request is a single write and not a transaction, so its errors refer to the write.</summary>
    public bool IsOneWrite { get; init; }

    /// <summary>The tables of the request.</summary>
    public IEnumerable<TableInfo> Tables => _tables.Values;

    /// <summary>It has so many rows, or such costly checks, that it is planned beside the node's thread.</summary>
    public bool IsLarge => _rows.Count > 32
        || (_rows.Count > 1 && _mapped.Writes.Any(write => RowLayout.Of(_rows[write.Key].Table).Constraints.IsResultCostly(write)));

    /// <summary>It writes nothing.</summary>
    public bool IsRead => _mapped.Writes.IsEmpty;

    /// <summary>The request asks for strict serializability.</summary>
    public bool IsStrict => _request.Isolation == TransactionIsolation.Strict;

    /// <summary>
    /// Returns the anchor: the key beside which the record of the request is stored. It is the same on every node, wherever the rows are.
    /// </summary>
    /// <param name="region">The home region that the client named; null without one.</param>
    public Key AnchorIn(string? region)
    {
        var row = _rows[_mapped.Writes[0].Key];

        // The primary region may change between two attempts; the partition that the table began with is always the same.
        return row.In(_regional[0]?.Home?.Region) ?? row.In(region) ?? row.In(row.Table.HomeOf(row.Table.Id)) ?? row.Places[0];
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
        if (isFirst && IsOneWrite && _regional[0] is null
            && _mapped.Writes is [{ Kind: WriteKind.Insert, Precondition: { IfExists: false, IfMatch.IsEmpty: true } }])
        {
            return [];
        }

        var keys = ImmutableArray.CreateBuilder<Key>();
        foreach (var row in Rows.Where(row => row.FoundIn(found) is null && !IsNew(row, origin)))
        {
            // A read keeps a key from being written at or below the time of the read. So if the request writes the key anyway, do not read
            // it: the write checks that there is no row.
            var write = IsWrittenWhole(row) ? WriteTo(row) : null;
            Key? target = write is null ? null : NewPlaceOf(row, write.Home?.Region, origin.Home);
            keys.AddRange(row.Places.Where(
                place => (place != target && (write is null || place != origin.Anchor)) || !(isFirst || found.ContainsKey(place))));
        }

        return keys.ToImmutable();
    }

    /// <summary>
    /// Returns the index entries to read before the request is written: those that show whether another partition has the same unique
    /// values. For the partition of the row, the write itself finds that out. After a failed attempt these entries are read too, to find
    /// out what prevented it.
    /// </summary>
    /// <param name="found">The rows and index entries that were read.</param>
    /// <param name="origin">The inputs of the request besides its content.</param>
    /// <param name="isFirst">This is the first attempt.</param>
    public ImmutableArray<Key> EntriesToRead(IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin, bool isFirst)
    {
        if (!_hasIndexes || !Tables.Any(static table => table.Spec.Indexes.Any(static index => index.Unique)))
        {
            return [];
        }

        var plan = Decide(found, origin);
        Key[] unknown =
        [
            .. plan.Entries.UniquenessChecks().Where(check => !(isFirst && check.IsWritten)).Select(check => check.Entry)
                .Concat(plan.Entries.Incomplete.Places.Select(static one => one.Place))
                .Where(entry => !found.ContainsKey(entry)).Distinct(),
        ];

        // Read everything that is not written together, so that it is valid at one moment.
        return unknown.Length == 0 || plan.Refusal is not null
            ? []
            : [.. unknown.Union(plan.Checks.Select(check => check.Key)
                .Where(key => key != origin.Anchor).Except(plan.Writes.Select(write => write.Key)))];
    }

    /// <summary>Decides from the rows that were read what to write, or why to refuse the request.</summary>
    /// <param name="found">The rows and index entries that were read, by stored key.</param>
    /// <param name="origin">The inputs of the request besides its content.</param>
    /// <param name="isContended">
    /// Others changed the rows before an earlier attempt could write them, and may do so again. So if it is enough that a row is still in
    /// its place, the ranges decide the rest when they write. The result then has to be read afterwards. This does not hold for a row
    /// that can expire, because another write may change when it does.
    /// </param>
    public RegionalByRowPlan Decide(IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin, bool isContended = false)
    {
        for (var i = 0; i < _mapped.Conditions.Length; i++)
        {
            var row = _rows[_mapped.Conditions[i].Check.Key];
            var here = row.FoundIn(found);
            if (!WriteRules.Holds(CheckOf(_mapped.Conditions[i], row, here), here?.Version ?? HlcTimestamp.Zero, here?.Value))
            {
                return new() { Refusal = new(i, RefusalReason.Check, here?.Version ?? HlcTimestamp.Zero) };
            }
        }

        var plan = new RegionalByRowPlan { IsContended = isContended };
        for (var i = 0; i < _mapped.Writes.Length; i++)
        {
            if (Add(plan, i, found, origin) is { } refusal)
            {
                return new() { Refusal = refusal };
            }
        }

        if (_hasIndexes && AddEntries(plan, found) is { } taken)
        {
            return new() { Refusal = taken };
        }

        foreach (var row in Rows.Where(row => !_written.ContainsKey(row.Name)))
        {
            var here = row.FoundIn(found);
            if (plan.IsContended && here is not null && row.Table.Spec.Expiry is null)
            {
                AddConditions(plan, row, here);
            }
            else
            {
                AddChecks(plan, row, here);
            }
        }

        foreach (var (table, key) in _request.Reads.Select((read, i) => (_rows[_mapped.Reads[i]], read.Key)))
        {
            plan.Reads.Add(table.FoundIn(found) is { } row ? RowMapper.ToRow(table.Table, key, row) : null);
        }

        return plan;
    }

    /// <summary>Returns the request with other <see cref="Preconditions"/>, in the same order.</summary>
    public RegionalByRowRequest With(List<Precondition> preconditions)
    {
        var writes = _mapped.Writes.Select((write, i) => write with { Precondition = preconditions[i] });
        var conditions = _mapped.Conditions.Select(
            (one, i) => one with { Check = one.Check with { Precondition = preconditions[_mapped.Writes.Length + i] } });
        var mapped = _mapped with { Writes = [.. writes], Conditions = [.. conditions] };
        return new(_request, mapped, _tables, _regional) { IsOneWrite = IsOneWrite };
    }

    /// <summary>Returns the answer after the plan was written.</summary>
    public TransactionResult Result(RegionalByRowPlan plan, HlcTimestamp at) => new(
        at, [.. plan.Reads], [.. _mapped.WriteKeys.Select((key, i) => new TransactionWritten(key, at, plan.Written[i].Created))]);

    /// <summary>Returns the answer when an earlier attempt has executed the request.</summary>
    /// <param name="at">The commit timestamp.</param>
    /// <param name="after">
    /// The rows under all stored keys at the commit. Rows that the request read and did not write are taken from here, because they may be
    /// as new as the commit.
    /// </param>
    /// <param name="before">The rows under all stored keys just before the commit.</param>
    public TransactionResult Result(
        HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> after, IReadOnlyDictionary<Key, FoundValue> before)
    {
        var reads = _request.Reads.Select((read, i) =>
            _rows[_mapped.Reads[i]].FoundIn(_written.ContainsKey(_mapped.Reads[i]) ? before : after) is { } row
                ? RowMapper.ToRow(_tables[read.Table], read.Key, row)
                : null);
        var writes = _mapped.Writes.Select((write, i) =>
            new TransactionWritten(_mapped.WriteKeys[i], at, _rows[write.Key].FoundIn(before) is null));
        return new(at, [.. reads], [.. writes]);
    }

    /// <summary>Returns the row after each write, from the rows at the commit and just before it.</summary>
    public IReadOnlyList<RowAfterWrite> WrittenIn(
        IReadOnlyDictionary<Key, FoundValue> after, IReadOnlyDictionary<Key, FoundValue> before) =>
    [
        .. _mapped.Writes.Select(write => _rows[write.Key]).Select(row => new RowAfterWrite(
            row.FoundIn(after) ?? new(row.Places[0], HlcTimestamp.Zero, null), row.FoundIn(before)?.Version ?? HlcTimestamp.Zero)),
    ];

    /// <summary>
    /// If the request generates the key of a row: every key beside which its record may be, whatever region its client named. Otherwise
    /// none. A generated key is derived from the idempotency key. So if a row with this key exists, the request itself may have written it
    /// in an earlier attempt, and must not be refused for it.
    /// </summary>
    public ImmutableArray<Key> AnchorsInAllRegions =>
        Array.Exists(_regional, static write => write is { HasGeneratedKey: true }) ? _rows[_mapped.Writes[0].Key].Places : [];

    /// <summary>Converts a refusal to an error.</summary>
    public GeoError ErrorOf(RangeOutcome.Refused refused) => IsOneWrite && refused.Reason != RefusalReason.Check
        ? RowWrites.Refusal(_tables[_request.Writes[0].Table], refused)
        : TransactionRefusals.Of(_request, _tables, refused);

    private void Add(string table, ImmutableArray<Datum> key, Key name) => _rows.TryAdd(name, new(_tables[table], key, name));

    // The region is not stored in the row, it follows from the partition. Add it to a condition that compares it.
    private static KeyCheck CheckOf(MappedCondition condition, RowLocations row, FoundValue? here)
    {
        var check = condition.Check;
        return here is not null && check.Row is { } comparison && RowLayout.Of(row.Table).Regions is { IsInKey: false } regions
            ? check with
            {
                Row = comparison.WithDefault(row.Table.ColumnIds[regions.Position], Datum.FromString(regions.PartitionOf(here.Key).Region)),
            }
            : check;
    }

    private RangeOutcome.Refused? Add(
        RegionalByRowPlan plan, int position, IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin)
    {
        var write = _mapped.Writes[position];
        var row = _rows[write.Key];
        var here = row.FoundIn(found);
        var version = here?.Version ?? HlcTimestamp.Zero;
        var (after, reason) = (default(byte[]), WriteRules.Refuses(write, here is not null, version));
        if (reason is null)
        {
            (after, reason) = WriteRules.Result(write, here?.Value);
        }

        if (reason is { } refused)
        {
            return new(position, refused, version);
        }

        if (RowLayout.Of(row.Table).Constraints.TestResult(row.Key, write, ref after) is { } violation)
        {
            return violation.ToRefusal(position, version);
        }

        var target = after is null ? here!.Key : PlaceOf(row, _regional[position], here, after, origin.Home);
        if (plan.IsContended && here?.Key == target && _regional[position] is not { DependsOnRow: true } && row.Table.Spec.Expiry is null
            && !RowLayout.Of(row.Table).DependsOnStoredRow(_request.Writes[position].Write))
        {
            plan.Writes.Add(write with { Key = target });
            AddConditions(plan, row, here);
            return null;
        }

        plan.Written.Add(new(new(target, HlcTimestamp.Zero, after), version));
        plan.Writes.Add(after is null
            ? new(WriteKind.Delete, target, default, Precondition.None)
            : new(WriteKind.Put, target, after, Precondition.None));
        var isNew = _regional[position] is { HasGeneratedKey: true } && origin.GeneratesNewValues;
        AddChecks(plan, row, here, target, isNew || PlantedBug.Is(BugNotUnique));
        var (name, given) = ((row.Table, row.Key), origin.GeneratesNewValues ? _request.Writes[position].Write : null);
        plan.Entries.Add(position, name, target, here?.Key == target ? here.Value : null, after, given);
        if (here is not null && here.Key != target)
        {
            plan.Entries.Add(position, name, here.Key, here.Value, null, given);
            plan.Writes.Add(new(WriteKind.Delete, here.Key, default, Precondition.None));
            plan.Checks.Add(new(target, Precondition.Absent, null, false));
        }

        return null;
    }

    // Adds the writes and checks of index entries. Null unless one is refused, for example because another row has the same unique values.
    private static RangeOutcome.Refused? AddEntries(RegionalByRowPlan plan, IReadOnlyDictionary<Key, FoundValue> found)
    {
        // The caller refuses such a plan. Its checks are incomplete, so a unique value could seem to be taken.
        if (plan.Entries.IsTooLarge)
        {
            return null;
        }

        foreach (var check in plan.Entries.UniquenessChecks())
        {
            if (found.TryGetValue(check.Entry, out var entry) && entry.Value is not null)
            {
                return new(check.Position, RefusalReason.NotUnique, entry.Version) { Index = check.Index.State.Id };
            }

            plan.Checks.Add(new(check.Entry, Precondition.Absent, null, false));
        }

        if (plan.Entries.Settle(found, plan.Checks) is { } other)
        {
            return other.Refusal;
        }

        foreach (var (entry, left) in plan.Entries.Writes)
        {
            plan.Writes.Add(left.Value is null ? KeyWrite.Nothing(entry) : new(WriteKind.Put, entry, left.Value, Precondition.None));
        }

        return plan.Entries.Refusal;
    }

    // Adds the conditions on a row to the checks, because the row may still change before it is written.
    private void AddConditions(RegionalByRowPlan plan, RowLocations row, FoundValue here)
    {
        plan.MustReadResult = true;
        plan.Checks.Add(new(here.Key, Precondition.Exists, null, false));
        plan.Checks.AddRange(_mapped.Conditions.Where(condition => condition.Check.Key == row.Name)
            .Select(condition => CheckOf(condition, row, here) with { Key = here.Key }));
    }

    // Adds the checks that a row is unchanged. A row that is in one partition is in no other.
    private static void AddChecks(
        RegionalByRowPlan plan, RowLocations row, FoundValue? here, Key target = default, bool isOnlyTarget = false)
    {
        if (here is not null)
        {
            plan.Checks.Add(new(here.Key, Precondition.VersionIs(here.Version), null, false));
            return;
        }

        foreach (var place in row.Places.Where(place => !isOnlyTarget || place == target))
        {
            plan.Checks.Add(new(place, Precondition.Absent, null, false));
        }
    }

    /// <summary>Returns the stored key of a row after a write.</summary>
    /// <param name="row">The row.</param>
    /// <param name="write">The write with its region; null unless the table is regional by row.</param>
    /// <param name="here">The stored row; null when there is none.</param>
    /// <param name="after">The encoded row after the write, from which a region may be computed; null when it is not known yet.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    public static Key PlaceOf(RowLocations row, RegionalWrite? write, FoundValue? here, byte[]? after, string caller)
    {
        if (!row.HasSeveralPlaces)
        {
            return row.Places[0];
        }

        var layout = RowLayout.Of(row.Table);
        var region = write?.Home?.Region ?? (after is null ? null : layout.Regions!.Compute(layout.Decode(row.Key.AsSpan(), after)));
        return row.In(region) ?? here?.Key ?? NewPlaceOf(row, null, caller);
    }

    private static Key NewPlaceOf(RowLocations row, string? home, string caller)
    {
        var layout = RowLayout.Of(row.Table);
        var usual = layout.Column(layout.Regions!.Position).Default?.AsString();
        var place = FallbackOf(row.Table, usual is not null && row.Table.OpenIn(usual) is not null ? usual : caller);
        return row.In(home) ?? row.In(place.Region) ?? row.Places[0];
    }

    // The row is written as a whole, whether it exists or not, and the request has no read or condition on it.
    private bool IsWrittenWhole(RowLocations row) =>
        row.HasSeveralPlaces && _written.TryGetValue(row.Name, out var position)
        && _mapped.Writes[position] is { Kind: WriteKind.Put or WriteKind.Insert, Precondition: { IfExists: false, IfMatch.IsEmpty: true } }
        && !_mapped.Reads.Contains(row.Name) && !_mapped.Conditions.Any(condition => condition.Check.Key == row.Name);

    /// <summary>Returns true when the row's key was newly generated, so that it exists nowhere.</summary>
    public bool IsNew(RowLocations row, RequestOrigin origin) =>
        origin.GeneratesNewValues && IsWrittenWhole(row) && WriteTo(row) is { HasGeneratedKey: true };

    private RegionalWrite? WriteTo(RowLocations row) => _written.TryGetValue(row.Name, out var position) ? _regional[position] : null;
}
