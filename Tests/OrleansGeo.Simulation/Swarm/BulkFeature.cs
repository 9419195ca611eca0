namespace OrleansGeo.Simulation.Swarm;

/// <summary>A feature with a table of large rows, in a database of its own that has only the first region.</summary>
internal abstract class BulkFeature : SwarmFeature
{
    /// <summary>The table.</summary>
    protected TableRef Table => new(Name.ToLowerInvariant(), "bulk");

    /// <summary>The indexes of the table.</summary>
    protected virtual ImmutableArray<IndexSpec> Indexes => [];

    /// <summary>Chooses the locality of the table.</summary>
    protected virtual TableLocality DrawLocality() => new TableLocality.Regional();

    /// <summary>Changes the definition of the table before it is created.</summary>
    protected virtual TableSpec Adapt(TableSpec table) => table;

    public override async Task SetUpAsync()
    {
        var (region, text) = (Run.Regions[0], DatumType.String);
        var spec = Adapt(new(Table.Table, [new("k", text), new("v", text), new("n", text)], ["k"], DrawLocality())
        {
            Indexes = Indexes,
        });
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Table.Database, region, [region]), options, default));
        await MustAsync((store, options) => store.CreateTableAsync(Table.Database, spec, options, default));
    }

    /// <summary>Picks a node of the first region.</summary>
    protected NodeId PickNode() => Pick([.. Cluster.Network.Topology.Nodes.Where(node => node.Region == Run.Regions[0])]).Id;

    /// <summary>Writes a row of some size.</summary>
    protected Task<GeoResult<WriteResult>> PutAsync(string key, int bytes)
    {
        var put = new RowWrite(WriteKind.Put, [Datum.FromString(key)], [new("v", Datum.FromString(new('v', bytes)))], Precondition.None);
        return AskAsync((store, options) => store.WriteRowAsync(Table, put, options, default));
    }
}
