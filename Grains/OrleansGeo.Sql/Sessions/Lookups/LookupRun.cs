using System.Runtime.InteropServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Passes a batch to the node, from any thread.</summary>
internal delegate Task<GeoResult<SqlBatchAnswer>> BatchSender(
    ExecuteSqlBatch request, RequestOptions options, CancellationToken cancellation);

/// <summary>
/// One execution of a <see cref="KeptLookup"/>. The thread of its connection computes the key, and sends the batch to the node. There,
/// <see cref="LookupBatches"/> leaves the stored row here, which the connection then writes into the answer. The two threads take turns,
/// so they share nothing at any moment. The node may also ignore this object; its answer is then complete. See docs/adr/0074.
/// </summary>
internal sealed class LookupRun
{
    /// <summary>Test builds only: a lookup is used although the settings of its connection have changed.</summary>
    public const string BugIgnoresSettings = "lookups.ignore-settings";

    private readonly ExecuteSqlBatch _request;
    private readonly EvaluationContext _context;
    private readonly FlatRun _operator;
    private readonly TableRead _read;
    private FoundValue? _found;
    private SqlEncodedRows? _rows;

    private LookupRun(ExecuteSqlBatch request, EvaluationContext context, FlatRun flat, TableRead read) =>
        (_request, _context, _operator, _read) = (request, context, flat, read);

    public required KeptLookup Kept { get; init; }

    /// <summary>The catalog for which its plan holds.</summary>
    public required SystemView View { get; init; }

    public required RowSearch Search { get; init; }

    /// <summary>Returns null unless a batch repeats a lookup. Any thread may call it.</summary>
    public static LookupRun? TryCreate(IGatewayHost host, ExecuteSqlBatch request, RequestOptions options)
    {
        if (request.Batch is not { Session.Block: null, EndsImplicitBlock: true, EndsWithError: false, Commands: [var command] } batch
            || options.Link is not { } link)
        {
            return null;
        }

        var view = host.System;
        if (KeptLookups.Find(link, view, command) is not var (kept, part) || batch.Rights != kept.Sql.Rights
            || (new SessionState(batch.Session).Changed != kept.Sql.Connection!.Settings && !PlantedBug.Is(BugIgnoresSettings)))
        {
            return null;
        }

        // A lookup has no function, so it needs no random numbers. A parameter such as 'today' needs the time of the node.
        var facts = new NodeFacts(view, HlcTimestamp.Zero, Random: null!, [], kept.Sql.GatewayRegion!, kept.Plan.CallerRegion)
        {
            Clock = host.Time,
            Region = kept.Sql.GatewayRegion!,
            Samples = ImmutableDictionary<long, TableSample>.Empty,
        };
        var whole = new ExecuteSql(request.Database, kept.Sql with { Parameters = command.Parameters }, ReadBound.Strong);
        if (new PartBinding(whole, part, facts).TryUse(kept.Plan, onlyIfCheap: true) is not { IsLight: true } prepared
            || TryBegin(prepared.Queries[0]) is not { } flat)
        {
            return null;
        }

        if (flat.Read is { } read && !prepared.Context.HasReadTime && KeyCursor.TryCreateSearch(read) is { } search)
        {
            return new(request, prepared.Context, flat, read) { Kept = kept, View = view, Search = search };
        }

        flat.End();
        return null;
    }

    /// <summary>Returns the run that has sent a batch, at most once; else null. Call it on the gateway's thread.</summary>
    public static LookupRun? Take(RequestState scope, ExecuteSqlBatch request)
    {
        if (scope.Options.Link is not { Lookup: LookupRun run } link || !ReferenceEquals(run._request, request))
        {
            return null;
        }

        link.Lookup = null;
        return run;
    }

    /// <summary>Executes the batch. If the row cannot be written into the answer, the node executes it again and reports why.</summary>
    public async Task<GeoResult<SqlBatchAnswer>> RunAsync(BatchSender send, RequestOptions options, CancellationToken cancellation)
    {
        options.Link!.Lookup = this;
        var answer = await send(_request, options, cancellation);
        options.Link.Lookup = null;
        if (answer.IsOk && _rows is { Messages.IsEmpty: false })
        {
            if (TryEncode(_found!) is not { } row)
            {
                return await send(_request, options, cancellation);
            }

            // No other code has the answer yet.
            ImmutableCollectionsMarshal.AsArray(_rows.Messages)![0] = row;
        }

        _operator.End();
        return answer;
    }

    /// <summary>Takes what the node has found. Returns the rows of the result, whose content the connection writes later.</summary>
    public SqlEncodedRows Accept(FoundValue? found)
    {
        _found = found;
        return _rows = new(found?.Value is null ? [] : ImmutableArray.Create(ImmutableArray<byte>.Empty), Copy: null);
    }

    // The node reports all errors.
    private static FlatRun? TryBegin(PreparedQuery query)
    {
        try
        {
            return query.TryBeginFlat();
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private ImmutableArray<byte>? TryEncode(FoundValue found)
    {
        try
        {
            _context.WorkBytes += found.Value!.Length;
            var encoder = new RowEncoder(Kept.Plan.Results[0].Types, Kept.Sql.Connection!.BinaryColumns, _context);
            return _operator.Calculate(KeyCursor.Decode(_read, Search, found, _context)) is { } row ? encoder.Encode(row) : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
