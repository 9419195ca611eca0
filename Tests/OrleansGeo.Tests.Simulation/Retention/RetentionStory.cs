using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>A cluster whose nodes keep versions for 25 hours, with a table that keeps them for 10 minutes.</summary>
internal sealed class RetentionStory
{
    // Garbage collection visits an idle range every 20 s, and may need three visits.
    public const long CollectedWithinMs = 70_000;

    public RetentionStory(ulong seed, TableLocality? locality = null, Func<NodeOptions, NodeOptions>? tune = null)
    {
        Story = new(seed, tune);
        Host.RunUntil(
            () => Host.Nodes.All(node => Host.NodeOf(node).System.Version == ClusterVersions.Newest), 30_000, "the version stays old");
        ImmutableArray<ColumnSpec> columns = [new("k", DatumType.String), new("v", DatumType.String)];
        TableSpec spec = new(Hot.Table, columns, ["k"], locality ?? new TableLocality.Regional())
        {
            Indexes = [new("by-v", ["v"])],
            KeepVersions = Short,
        };
        Story.Do((store, options) => store.CreateTableAsync(Hot.Database, spec, options, default));
    }

    public static TableRef Hot { get; } = new(BackupStory.Database, "hot");

    public static TimeSpan Short => GeoLimits.KeepVersionsMin;

    public BackupStory Story { get; }

    public ScenarioHost Host => Story.Host;

    /// <summary>Writes the row k twice, and returns the first version, which is garbage once the second one is old enough.</summary>
    public HlcTimestamp Overwrite(TableRef table)
    {
        var first = Story.Do((store, options) => store.WriteRowAsync(table, BackupStory.Put("k", "old"), options, default)).Version;
        Story.Write(table, BackupStory.Put("k", "new"));
        return first;
    }

    public TableInfo Set(TableRef table, TimeSpan? time) =>
        Story.Do((store, options) => store.AlterTableAsync(table, new TableAlteration.KeepVersions(time), options, default));

    public TimeSpan? SettingOf(TableRef table) =>
        Story.Do((store, options) => store.GetTableAsync(table, ReadBound.Strong, options, default)).Spec.KeepVersions;

    /// <summary>Moves all clocks forward.</summary>
    public void Skip(TimeSpan time) => Assert.All(Host.Nodes, node => Host.Cluster.JumpClock(node, (long)time.TotalMilliseconds));

    public GeoResult<VersionedRow> ReadAt(TableRef table, HlcTimestamp at) =>
        Story.Try((store, options) => store.ReadRowAsync(table, ScenarioHost.Key("k"), new ReadBound.At(at), options, default));

    /// <summary>Waits until a read at a timestamp is refused, and returns its error.</summary>
    public GeoError AwaitCollected(TableRef table, HlcTimestamp at)
    {
        for (var waitedMs = 0; waitedMs < CollectedWithinMs && ReadAt(table, at).IsOk; waitedMs += 2_000)
        {
            Host.RunFor(2_000);
        }

        Host.RunFor(1_000);
        var error = ReadAt(table, at).Error;
        Assert.Equal("timestamp-too-old", error?.Code);
        return error!;
    }

    public void AssertKept(TableRef table, HlcTimestamp at)
    {
        var read = ReadAt(table, at);
        Assert.Equal("old", read.Error?.Code ?? read.Value!.Row["v"].AsString());
    }
}
