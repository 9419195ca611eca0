using Orleans.EventSourcing;
using Orleans.Storage;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The log consistency provider, which stores each event as a row.</summary>
internal sealed class GeoEventStorage(HomeTables<EventRow> tables, GeoEventStorageOptions options, string service) : ILogViewAdaptorFactory
{
    public bool UsesStorageProvider => options.SnapshotEvery > 0;

    public ILogViewAdaptor<TLogView, TLogEntry> MakeLogViewAdaptor<TLogView, TLogEntry>(
        ILogViewAdaptorHost<TLogView, TLogEntry> hostGrain, TLogView initialState, string grainTypeName, IGrainStorage? grainStorage,
        ILogConsistencyProtocolServices services)
        where TLogView : class, new()
        where TLogEntry : class => new EventLogAdaptor<TLogView, TLogEntry>(
            hostGrain, initialState, services, new(tables, service, services.GrainId), options.GrainStorageSerializer,
            UsesStorageProvider ? new(grainStorage!, options.SnapshotEvery, services) : null);
}
