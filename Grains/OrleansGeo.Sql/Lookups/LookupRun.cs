using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql;

/// <summary>Passes a batch to the node, from any thread.</summary>
internal delegate Task<GeoResult<SqlBatchAnswer>> BatchSender(
    ExecuteSqlBatch request, RequestOptions options, CancellationToken cancellation);

/// <summary>
/// One execution of a <see cref="KeptLookup"/> on the thread of its connection. That thread reads the parameters and runs the operators.
/// When they need the row, it sends the batch to the node, which executes it like any other, but takes the plan and the key from here, and
/// leaves the stored row here. The two threads take turns, so they share nothing at any moment.
/// <para>
/// The node ignores this object if the catalog or the settings have changed, or if it must forward or repeat the statement. Its answer is
/// then complete. It also reports all errors. See docs/adr/0074.
/// </para>
/// </summary>
internal sealed class LookupRun : IRowSource, IStoreReads, IQueryHost
{
    /// <summary>Test builds only: a lookup is used although the settings of its connection have changed.</summary>
    public const string BugIgnoresSettings = "lookups.ignore-settings";

    // A larger result needs the limits and the pieces of the node.
    private const long ResultBytesMax = 1L << 20;

    private readonly KeptLookup _kept;
    private readonly SystemView _view;
    private readonly (BatchSender Send, ExecuteSqlBatch Request, RequestOptions Options, CancellationToken Cancellation) _call;
    private RowSearch _search;
    private FoundValue? _found;
    private SqlEncodedRows? _rows;
    private GeoResult<SqlBatchAnswer>? _answer;

    private LookupRun(
        KeptLookup kept, SystemView view, PreparedPart prepared, (BatchSender, ExecuteSqlBatch, RequestOptions, CancellationToken) call) =>
        (_kept, _view, Prepared, _call) = (kept, view, prepared, call);

    public PreparedPart Prepared { get; }

    // The statement may have failed or begun again after the read.
    private bool IsAwaitedByAnswer => _answer?.Value?.Commands is [{ Items: [{ Encoded: { } rows }] }] && ReferenceEquals(rows, _rows);

    /// <summary>Returns null unless a batch repeats a lookup. Any thread may call it.</summary>
    public static LookupRun? TryCreate(
        IGatewayHost host, BatchSender send, ExecuteSqlBatch request, RequestOptions options, CancellationToken cancellation)
    {
        if (request.Batch is not { Session.Block: null, EndsImplicitBlock: true, Commands: [var command] } || options.Link is not { } link)
        {
            return null;
        }

        var view = host.System;
        if (KeptLookups.Find(link, view, command) is not { Sql: var sql } kept)
        {
            return null;
        }

        // A lookup has no function, so it needs no random numbers. Whether it needs the time is checked later.
        var facts = new NodeFacts(view, HlcTimestamp.Zero, Random: null!, [], sql.GatewayRegion!, kept.Plan.CallerRegion)
        {
            Clock = host.Time,
            Region = sql.GatewayRegion!,
            Samples = ImmutableDictionary<long, TableSample>.Empty,
        };
        var whole = new ExecuteSql(request.Database, sql with { Parameters = command.Parameters }, ReadBound.Strong);
        return new PartBinding(whole, kept.Part, facts).TryUse(kept.Plan, onlyIfCheap: true) is { IsLight: true } prepared
            ? new(kept, view, prepared, (send, request, options, cancellation))
            : null;
    }

    /// <summary>Returns the run that waits for a statement, at most once; else null. Call it on the node's thread.</summary>
    public static LookupRun? TakeFor(PartRequest request, SystemView view)
    {
        if (request.Scope.Options.Link is not { Lookup: LookupRun run } link)
        {
            return null;
        }

        link.Lookup = null;
        var (kept, sent) = (run._kept.Sql, request.Whole.Sql);
        if (!ReferenceEquals(view, run._view) || request.Whole.Bound is not ReadBound.StrongRead || sent.Text != kept.Text
            || sent.Rights != kept.Rights || (sent.Connection?.Settings != kept.Connection!.Settings && !PlantedBug.Is(BugIgnoresSettings)))
        {
            return null;
        }

        request.Scope.NamesFrom ??= view.Tables;
        return run;
    }

    /// <summary>Executes the batch. It only reads, so the node can repeat it after anything that the answer has not foreseen.</summary>
    public async Task<GeoResult<SqlBatchAnswer>> RunAsync()
    {
        var row = default(ImmutableArray<byte>);
        try
        {
            await foreach (var batch in Prepared.Queries[0].RunAsync(this, sink: null!, this))
            {
                var encoder = new RowEncoder(Prepared.Plan.Results[0].Types, _kept.Sql.Connection!.BinaryColumns, Prepared.Context);
                row = encoder.Encode(batch[0]);
            }
        }
        catch (SqlException)
        {
            row = default;
        }

        if (IsAwaitedByAnswer && !_rows!.Messages.IsEmpty)
        {
            // No other code has the answer yet.
            ImmutableCollectionsMarshal.AsArray(_rows.Messages)![0] = row;
            _answer = row.IsDefault ? null : _answer;
        }

        return _answer ?? await SendAsync();
    }

    /// <summary>
    /// Reads the row, on the node's thread. Returns the result, whose row the connection writes later; null if the node must do that.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<SqlResults?> TryReadAsync(PartRun run, IStoreReads reads)
    {
        var (meter, shape) = (new WorkMeter(run.Core, run.Scope), Prepared.Plan.Results[0]);
        if (!reads.FindsStoredRows(_search.Table, isOnlyCall: true))
        {
            return null;
        }

        _found = await reads.FindAsync(_search);
        if ((long?)_found?.Value?.Length * shape.Types.Length > ResultBytesMax)
        {
            return null;
        }

        _rows = new(_found?.Value is null ? [] : ImmutableArray.Create(ImmutableArray<byte>.Empty), Copy: null);
        var (command, work) = (Prepared.Queries[0].Command, meter.WorkOf(run.Request));
        return new([new(shape.ForConnections, []) { Encoded = _rows, Command = command, RowCount = _rows.Messages.Length, Work = work }]);
    }

    IRowCursor IRowSource.Open(TableRead read) =>
        KeyCursor.TryOpen(read, isOnlyCall: true, thread: null, this, Prepared.Context) ?? (IRowCursor)NoRows.Instance;

    bool IStoreReads.FindsStoredRows(TableInfo table, bool isOnlyCall) => !Prepared.Context.HasReadTime;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    async ValueTask<FoundValue?> IStoreReads.FindAsync(RowSearch search)
    {
        (_search, _call.Options.Link!.Lookup) = (search, this);
        try
        {
            _answer = await SendAsync();
        }
        finally
        {
            _call.Options.Link.Lookup = null;
        }

        return IsAwaitedByAnswer ? _found : null;
    }

    Task<ImmutableArray<VersionedRow>> IStoreReads.ReadAsync(
        TableInfo table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall) =>
        throw new NotSupportedException("a lookup reads one key");

    Task<ScanPage[]> IStoreReads.ScanAsync(TableInfo table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall) =>
        throw new NotSupportedException("a lookup reads one key");

    ValueTask IQueryHost.YieldAsync(long heldBytes) => default;

    ValueTask<SqlValue> IQueryHost.CallAsync(GatewayFunction function, SqlValue[] arguments) =>
        throw new NotSupportedException("a lookup calls no function");

    private Task<GeoResult<SqlBatchAnswer>> SendAsync() => _call.Send(_call.Request, _call.Options, _call.Cancellation);

    // Ends the operators without a call of the node.
    private sealed class NoRows : IRowCursor
    {
        public static NoRows Instance { get; } = new();

        public ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync() => default;

        public void Abandon(int span)
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
