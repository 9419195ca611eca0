using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>The parts of one gateway that run statements.</summary>
internal class SqlServices
{
    private readonly IGeoStore _gateway;
    private readonly Func<IRequestLog?> _log;
    private readonly DefinitionRunner _definitions;

    /// <summary>Creates the parts.</summary>
    /// <param name="core">The services of the gateway.</param>
    /// <param name="rows">Its parts for rows.</param>
    /// <param name="gateway">Executes changes of the schema.</param>
    /// <param name="log">Returns the audit log, or null.</param>
    public SqlServices(GatewayServices core, RowServices rows, IGeoStore gateway, Func<IRequestLog?> log)
    {
        (Core, Rows, _gateway, _log) = (core, rows, gateway, log);
        Planning = new(core.Host);
        (Scripts, Samples) = (new(Planning), new(core));
        Preparer = new(core, Planning, Scripts, Samples, rows.Catalog, rows.FixedReads);
        (_definitions, Discards, Streams) = (new(this), new(core), new(this));
        (Records, Blocks, TableLocks) = (new(core, rows), new(this), new(core));
        (TemporaryStores, Truncations) = (new(core), new(log));
        (RecentCommits, Drafts, Snapshots) = (new(core), new(core, rows), new(core));
        Statements = new(core.Host.Self.Region);
        core.BeginTriggers = (scope, transaction) => new WriteTriggers(this, scope, transaction);
        core.WithoutValues = RequestRecords.WithoutValues;
    }

    public GatewayServices Core { get; }

    public RowServices Rows { get; }

    public PlanningThreads Planning { get; }

    public KeptScripts Scripts { get; }

    public KeptSamples Samples { get; }

    public Preparer Preparer { get; }

    public NodeMemory Memory => Core.Memory;

    public RequestRecords Records { get; }

    public OpenBlocks Blocks { get; }

    public RecentCommits RecentCommits { get; }

    public SnapshotTimestamps Snapshots { get; }

    public TemporaryStores TemporaryStores { get; }

    public TruncateAudit Truncations { get; }

    public BlockDiscards Discards { get; }

    public TableLocks TableLocks { get; }

    public ResultStreams Streams { get; }

    public DraftServices Drafts { get; }

    public StatementStatistics Statements { get; }

    /// <summary>
    /// Executes a statement about the catalog with the rights of its caller. See <see cref="DefinitionRunner.RunAsync"/>.
    /// </summary>
    public Task<SqlResult> DefineAsync(PartRequest request, DefinitionStatement statement) =>
        _definitions.RunAsync(DefinitionOf(request), statement);

    public IGeoStore StoreOf(PartRequest request) => new CallerStore(_gateway, request.Whole, request.Scope.Options.Source, _log());

    public DefinitionRequest DefinitionOf(PartRequest request)
    {
        var key = request.Name.IsSome ? Convert.ToHexStringLower(request.Name.Id.AsSpan()) : null;
        return new(StoreOf(request), request.Scope, request.Whole.Database, key) { Connection = request.Whole.Sql.Connection };
    }

    /// <summary>Cancels an operation that a statement has begun. Its caller needs no right for the whole cluster.</summary>
    public Task<GeoResult<OperationInfo>> CancelOperationAsync(string id, RequestOptions options) =>
        _gateway.SteerOperationAsync(id, OperationCommand.Cancel, options, CancellationToken.None);

    /// <summary>Adds changes that were made in a draft to the audit log, with the error of their statement or null.</summary>
    public void Audit(ImmutableArray<AuditName> changes, GeoError? error, RequestState scope)
    {
        foreach (var (operation, target) in changes)
        {
            _log()?.Changed(new(operation, target, error?.Code ?? ChangeEntry.Ok, scope.Options.Source));
        }
    }
}
