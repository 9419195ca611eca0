namespace OrleansGeo.Sql.Running;

/// <summary>The <see cref="TemporaryStore"/> of each session of this node that has one.</summary>
internal sealed class TemporaryStores
{
    private readonly GatewayServices _core;
    private readonly Dictionary<string, TemporaryStore> _byFirstSchema = new(StringComparer.Ordinal);

    public TemporaryStores(GatewayServices core)
    {
        _core = core;
        core.Temporary.AnswerAsync = use =>
            Find(use.Schema)?.AnswerPeerAsync(use.Table, use.Operation) ?? Task.FromResult<RangeOutcome>(new RangeOutcome.NoReplica());
    }

    /// <summary>Returns the temporary objects of the session with some settings; null if it has no store.</summary>
    public ITemporaryTables? Find(ImmutableSortedDictionary<string, string> settings) =>
        TemporarySchema.Of(settings) is not { Name: var schema } || !TemporaryNames.IsInSession(schema) ? null
        : TemporaryNames.NodeOf(schema) == _core.Host.Self.Id.Value ? Find(schema)
        : new RemoteTemporaryTables(_core, schema);

    public TemporaryStore Open(string database, string firstSchema, MemoryShare memory) =>
        _byFirstSchema[firstSchema] = new(_core, database, firstSchema, memory);

    public void Close(TemporaryStore? store)
    {
        if (store is not null)
        {
            store.KeepOnly([]);
            _byFirstSchema.Remove(store.Schema);
        }
    }

    private TemporaryStore? Find(string schema) => _byFirstSchema.GetValueOrDefault(TemporaryNames.FirstOf(schema));
}
