namespace OrleansGeo.Schema.Tenants;

/// <summary>The serializable transaction of an operation on a tenant. It enforces all constraints, and fires no trigger.</summary>
internal sealed class TenantTransaction
{
    private readonly GatewayServices _core;
    private readonly RowServices _rows;
    private readonly RequestState _scope;
    private readonly OpenReads _reads;

    public TenantTransaction(GatewayServices core, RowServices rows, RequestState scope, IReadOnlyList<TableDescriptor> tables)
    {
        (_core, _rows, _scope, _reads) = (core, rows, scope, new(core, rows.TransactionReads));
        State = new(new(NodeId.None, 0, []), tables[0].Database, new()) { Limits = TransactionLimits.OfStatements };
        scope.Schema.UseTablesOf(State);
        foreach (var table in tables)
        {
            scope.AddTable(table);
        }
    }

    public TransactionState State { get; }

    /// <inheritdoc cref="ForeignKeyEnforcer.Ignores"/>
    public Predicate<ForeignKey>? Ignores { get; init; }

    public static GeoError? TryMapDeletion(TableDescriptor table, ImmutableArray<Datum> key, out StepWrite write) =>
        StepWrite.TryMap(table, new(WriteKind.Delete, key, [], Precondition.None), id: [], caller: null, out write);

    /// <summary>Reads stored rows.</summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(
        IEnumerable<(TableDescriptor Table, Key Place)> rows) =>
        await _reads.ReadAsync(
            _scope, State, rows.ToDictionary(static row => row.Place, static row => (row.Table.Spec.Name, RowMapper.KeyOf(row.Place))));

    /// <summary>Deletes those of some stored rows that are expired. No read finds them.</summary>
    public Task<GeoError?> RemoveExpiredAsync(TableDescriptor table, Key[] places) =>
        new OpenWriter(_core, _reads, _rows.Reads).RemoveExpiredAsync(_scope, State, table, places);

    /// <summary>Makes all writes, and then the actions and checks of foreign keys. New rows without a parent go to the region.</summary>
    public async Task<GeoError?> WriteAsync(IEnumerable<StepWrite> writes, string region)
    {
        var writer = new OpenWriter(_core, _reads, _rows.Reads);
        foreach (var some in writes.GroupBy(static write => (write.Row.Table.Id, write.Write.Kind))
            .SelectMany(static same => same.Chunk(FollowerMove.RowsPerStep)))
        {
            if (await writer.WriteAsync(_scope, State, some, region) is { } refused)
            {
                return refused.Error;
            }

            await Task.Yield();
        }

        var enforcer = new ForeignKeyEnforcer(_core, _rows.TransactionReads, _rows.Reads) { SkipsTriggers = true, Ignores = Ignores };
        return (await enforcer.EnforceAsync(_scope, State, region))?.Whole;
    }

    /// <summary>Commits. There must be a write.</summary>
    public async Task<GeoResult<TransactionResult>> CommitAsync()
    {
        if (State.UsesKeyBlocks && await new KeyBlockReads(_core, _reads, _scope, State).SettleAsync() is { } unsettled)
        {
            return _scope.Fail<TransactionResult>(unsettled);
        }

        var body = await _core.Host.ScanBesideAsync(() => new OpenBody(_core, _reads, State) { ChecksAreGuards = true });
        return await new TransactionCoordinator(
            _core, _rows.Resolver, _rows.TransactionReads, _scope, body, RowWrites.Unnamed(_core), isNamed: false).RunAsync();
    }
}
