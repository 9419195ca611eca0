namespace OrleansGeo.Ranges;

/// <summary>
/// The schema of a table changes in steps. Any two consecutive schema versions may be in use at the same time, but no three. So before the
/// next step, no node may use the last version but one any more. Neither clocks nor waiting for nodes that are cut off can prove that. The
/// ranges can: each stores in its log the lowest schema version that it accepts.
/// <para>
/// A write is evaluated and proposed in one step, so it is in the log either before or after this fence. Before the fence it may use any
/// version; after it, only an accepted one. The leader refuses older versions from the moment when it proposes the fence. The next leader
/// has applied the fence, or the fence never existed.
/// </para>
/// <para>
/// A refused write was never executed and never will be. The records of requests are checked first, under the latches of the write, and a
/// copy that is still on its way meets the same fence. So the caller may send the write again under any request id.
/// </para>
/// </summary>
internal sealed class SchemaFence(IRangeView view, ILease lease)
{
    /// <summary>Test builds only: requests that use an older schema version are accepted.</summary>
    public const string BugLetsOldIn = "schema.lets-old-in";

    // Ahead of the applied fence while a new one is in flight.
    private int _fence;

    public bool IsDropped => _fence == RangeDescriptor.DroppedSchema || view.Descriptor.MinSchemaVersion == RangeDescriptor.DroppedSchema;

    public void NoteProposed(int schemaVersion) => _fence = Math.Max(_fence, schemaVersion);

    // While a fence is in flight, no older request is accepted, and none is told that it will never be executed: the fence may be lost with
    // its leader, and an earlier copy of the request may reach the next one.
    public RangeOutcome? OutdatedWriter(in Caller caller) => PlantedBug.Is(BugLetsOldIn) ? null
        : caller.SchemaVersion < view.Descriptor.MinSchemaVersion ? new RangeOutcome.Outdated(view.Descriptor.MinSchemaVersion)
        : caller.SchemaVersion < _fence ? lease.NotLeaseholder()
        : null;

    // A read at an earlier timestamp that names no schema version reads rows by their keys, which no version changes. It must work while
    // the catalog cannot be reached. A search for intents decides about a transaction, and is allowed with any version.
    public RangeOutcome.Outdated? OutdatedReader(in Caller caller, RangeOperation operation) =>
        caller.SchemaVersion < view.Descriptor.MinSchemaVersion && (caller.SchemaVersion > 0 || IsOfNow(operation))
            && !operation.IsSearchForIntents && !PlantedBug.Is(BugLetsOldIn) ? new(view.Descriptor.MinSchemaVersion)
            : null;

    private static bool IsOfNow(RangeOperation operation) => operation is RangeOperation.Get { At: null, Keys.IsEmpty: false }
        or RangeOperation.Scan { At: null } or RangeOperation.TransactionalGet or RangeOperation.TransactionalScan
        or RangeOperation.LatestTimestamp
        or RangeOperation.Refresh;
}
