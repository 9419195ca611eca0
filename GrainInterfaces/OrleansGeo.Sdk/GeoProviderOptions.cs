using Orleans.Storage;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Sdk;

/// <summary>The table of a provider.</summary>
public class GeoProviderOptions : IProviderTableOptions
{
    /// <summary>The database, which must exist; by default that of the connection string.</summary>
    public string Database { get; set; } = "";

    /// <summary>The table. Each provider has a default that begins with <c>orleans_</c>. Several applications can share a table.</summary>
    public string Table { get; set; } = "";

    /// <summary>True, the default, to create the table at its first use if it does not exist.</summary>
    public bool CreateTable { get; set; } = true;

    /// <summary>The locality of a table that the provider creates; null for the database's primary region.</summary>
    public TableLocality? Locality { get; set; }

    /// <summary>The survival goal of a table that the provider creates; null for that of the database.</summary>
    public SurvivalGoal? Survive { get; set; }
}

/// <summary>The options of reminders.</summary>
public sealed class GeoReminderOptions : GeoProviderOptions
{
    /// <summary>
    /// The name of this cluster among several with the same service id. A reminder then ticks in the cluster that has registered it, and in
    /// another one only while that cluster is lost. With null, a tick goes to any one of the clusters.
    /// </summary>
    public string? Owner { get; set; }
}

/// <summary>The options of a stream provider.</summary>
public sealed class GeoStreamOptions : GeoProviderOptions
{
    /// <summary>
    /// The number of queues, each of which one silo reads. It must be the same on all silos and clients. Every event is still delivered
    /// after a change, but events from before and after it may overtake each other.
    /// </summary>
    public int Queues { get; set; } = 4;
}

/// <summary>The options of the changes of a table as streams. The table of these options stores the checkpoint.</summary>
public sealed class GeoTableChangeOptions : GeoProviderOptions
{
    /// <summary>True to begin with the first change. By default, the first start delivers all existing rows before that.</summary>
    public bool SkipExistingRows { get; set; }
}

/// <summary>The options of the storage of events.</summary>
public sealed class GeoEventStorageOptions : GeoProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>
    /// After so many events, the state is saved in the grain storage of the class, and an activation reads only later events. With 0, the
    /// default, it reads all. The serializer of that storage must keep the whole state.
    /// </summary>
    public int SnapshotEvery { get; set; }

    /// <summary>The serializer of events; by default that of the silo's grain storage, which is JSON.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;
}
