using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The temporary objects of one session, on the node of its connection. Used on the gateway's thread. See docs/adr/0094.
/// <list type="number">
/// <item><b>Definitions.</b> <see cref="View"/> adds them to the node's catalog for this session alone. DDL changes them in a
/// <see cref="CatalogDraft"/>, which holds and publishes nothing for them.</item>
/// <item><b>Rows.</b> A transaction keeps its writes in memory, as for any table. Below that, <see cref="TemporaryRoutes"/> sends the
/// operations on these tables to a <see cref="TemporaryRange"/>.</item>
/// <item><b>Commit.</b> <see cref="TemporaryCommit"/> first stores the writes as uncommitted versions, which may fail. Then the permanent
/// rows commit. Only then does the session call <see cref="Commit"/>, which cannot fail. So both kinds of rows commit, or neither.</item>
/// </list>
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="database">The database of the connection.</param>
/// <param name="schema">The first temporary schema of the connection.</param>
/// <param name="memory">The share of the node's memory for the rows.</param>
internal sealed class TemporaryStore(GatewayServices core, string database, string schema, MemoryShare memory) : ITemporaryTables
{
    private readonly TemporaryPages _pages = new(core, memory);
    private readonly SortedDictionary<long, TemporaryRows> _rows = [];
    private ImmutableSortedDictionary<long, TableDescriptor> _records = ImmutableSortedDictionary<long, TableDescriptor>.Empty;
    private (SystemView Shared, SystemView Own)? _view;
    private long? _databaseId;

    public string Schema => schema;

    /// <summary>True if the session has committed objects, also in a schema to which only a rollback can return.</summary>
    public bool HasRecords => !_records.IsEmpty;

    public bool HasUncommitted => _rows.Values.Any(static rows => rows.HasUncommitted);

    /// <summary>The objects are lost with their database.</summary>
    public SystemView View
    {
        get
        {
            var shared = core.View;
            if (!ReferenceEquals(_view?.Shared, shared))
            {
                _view = (shared, HasRecords && !IsLost ? DraftViews.With(shared, [.. _records.Values]) : shared);
            }

            return _view!.Value.Own;
        }
    }

    private bool IsLost => core.DatabaseUse.IdOf(database) != _databaseId;

    public void Add(long table)
    {
        if (!_rows.ContainsKey(table))
        {
            _rows[table] = new(_pages);
            core.Temporary.Add(table, this);
        }
    }

    public Task<CallEnd> AskAsync(RequestState scope, long table, RangeOperation operation) => AnswerAsync(table, operation);

    /// <summary>Answers a transaction on another node. A call that arrives after its end finds no table that the session uses.</summary>
    public async Task<RangeOutcome> AnswerPeerAsync(long table, RangeOperation operation)
    {
        if (_records.ContainsKey(table))
        {
            return new RangeOutcome.NoReplica();
        }

        Add(table);
        var end = await AnswerAsync(table, operation);
        return end.Outcome
            ?? (end.Error is { Kind: GeoErrorKind.StorageFull } ? RangeOutcome.Overloaded.DiskFull : new RangeOutcome.NoReplica());
    }

    /// <summary>Makes the stored rows of a transaction count, together with its definitions.</summary>
    public void Commit(IEnumerable<TableDescriptor> changed)
    {
        foreach (var record in changed)
        {
            _records = IsLost ? _records.Clear() : _records;
            (_databaseId, _view) = (core.DatabaseUse.IdOf(database), null);
            _records = DroppedTables.IsKeptName(record.Spec.Name) ? _records.Remove(record.Id) : _records.SetItem(record.Id, record);
            Add(record.Id);
            KeepIndexesOf(record);
        }

        EndTransaction(isCommitted: true);
    }

    /// <summary>Discards what has not committed, and the objects outside of some schemas. No transaction may be open.</summary>
    public void KeepOnly(IReadOnlyCollection<string> schemas)
    {
        foreach (var record in _records.Values)
        {
            if (IsLost || !schemas.Contains(QualifiedNames.SchemaOf(record.Spec.Name)))
            {
                (_records, _view) = (_records.Remove(record.Id), null);
            }
            else if (_rows[record.Id].HasUncommitted)
            {
                KeepIndexesOf(record);
            }
        }

        EndTransaction(isCommitted: false);
    }

    private async Task<CallEnd> AnswerAsync(long table, RangeOperation operation)
    {
        try
        {
            return new(await new TemporaryRange(core.Host, _pages, table, _rows[table]).AnswerAsync(operation), null);
        }
        catch (SqlException disk)
        {
            return new(null, new GeoError(GeoErrorKind.StorageFull, "temporary-table-full", disk.Message).WithState(disk.State));
        }
        catch (StoreFailedException dropped)
        {
            return new(null, dropped.Error);
        }
    }

    private void KeepIndexesOf(TableDescriptor table) => _rows[table.Id].KeepOnly(
    [
        .. table.IndexStates.Select(static index => index.Id).Concat([SequenceCounter.Index, TableKeys.PrimaryIndex])
            .Select(index => TableKeys.Span(table.Id, index)),
    ]);

    private void EndTransaction(bool isCommitted)
    {
        foreach (var (table, rows) in _rows.ToArray())
        {
            if (_records.ContainsKey(table))
            {
                rows.EndTransaction(isCommitted);
            }
            else
            {
                rows.Drop();
                _rows.Remove(table);
                core.Temporary.Remove(table);
            }
        }
    }
}
