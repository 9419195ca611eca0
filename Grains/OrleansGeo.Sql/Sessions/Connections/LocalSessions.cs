using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Wire;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Describes the sessions of this node: its connections, its other open transactions, and its running requests. The work that it does for
/// a session of another node shows only in its locks.
/// </summary>
internal sealed class LocalSessions(GatewayServices core, OpenConnections connections, ProcessIds pids)
{
    private const int TextsPerPiece = 64;

    private readonly LockReports _locks = new(core);

    private long Now => core.Host.WallTime.WallMillis;

    public async Task<GeoResult<NodeSessions>> ReportAsync(RequestState scope, GetNodeSessions request)
    {
        var sessions = request.Only is { } only ? Find(only) : Capture(connections.List());
        NodeSessions locks = request.Only is null ? new([], _locks.List(), [.. _locks.ListHolders(), .. HoldersOfRecords()])
            : new([], [], []);
        var reports = ImmutableArray.CreateBuilder<SessionReport>(sessions.Count);
        foreach (var piece in sessions.Chunk(TextsPerPiece))
        {
            reports.AddRange(await core.Host.RunBesideAsync(
                () => Array.ConvertAll(piece, static one => one.Report with { Query = one.Text() })));
        }

        return scope.Ok(locks with { Sessions = reports.DrainToImmutable() });
    }

    // A step that this node only passes on is shown by the node of its transaction.
    private static bool IsSession(WholeRequest running) =>
        running.Request is IStoreRequest { Area: not StoreArea.Cluster, Right.Database: not null } and not StepTransaction;

    private static Func<string> TextOf(object? request) => request switch
    {
        ExecuteSql sql => () => StatementText.Of(sql.Sql.Text),
        IStoreRequest { Name: var name } => () => $"{name.Operation} {name.Target}",
        _ => static () => "",
    };

    private List<(SessionReport Report, Func<string> Text)> Find(WorkOrigin only) =>
        Capture(connections.Find(only.Pid) is { } connection ? [connection] : [])
            .FindAll(one => one.Report.Origin == only || new WorkOrigin(one.Report.Pid, HlcTimestamp.Zero) == only);

    // Describes some connections, and all other sessions. The texts are made beside the gateway's thread.
    private List<(SessionReport Report, Func<string> Text)> Capture(IEnumerable<OpenConnection> listed)
    {
        var running = core.Requests.All.Where(one => IsOwn(one.Origin)).OrderBy(static one => one.Started)
            .DistinctBy(static one => one.Origin.Session).ToArray();
        var transactions = core.Transactions.All.Where(one => one.Counted.Open > 0 && IsOwn(one.Origin) && !one.Origin.IsConnection)
            .ToArray();
        var busy = running.ToDictionary(static one => one.Origin.Session);
        var open = transactions.Select(static one => one.Origin).ToHashSet();
        pids.KeepOnly(open.Union(busy.Keys).ToHashSet());

        List<(SessionReport, Func<string>)> sessions =
            [.. listed.Select(one => (Describe(one, busy.ContainsKey(new(one.Link.Pid, default))), one.CaptureText()))];
        var requests = Array.FindAll(running, static one => !one.Origin.IsConnection && IsSession(one));
        foreach (var request in requests)
        {
            sessions.Add((Describe(request, open.Contains(request.Origin)), TextOf(request.Request)));
        }

        foreach (var transaction in transactions.ExceptBy(requests.Select(static one => one.Origin), static one => one.Origin))
        {
            var step = busy.GetValueOrDefault(transaction.Origin);
            sessions.Add((Describe(transaction, step), TextOf(step?.Request)));
        }

        return sessions;
    }

    private bool IsOwn(WorkOrigin origin) => WorkOrigin.NodeOf(origin.Pid) == core.Host.Self.Id.Value;

    private IEnumerable<HolderReport> HoldersOfRecords() =>
        from connection in connections.List()
        let locks = connection.State.Session.Block?.TableLocks
        where locks is not null
        select new HolderReport(TableLocks.IdOf(locks.Owner), new(connection.Link.Pid, HlcTimestamp.Zero));

    // Between its batches, a connection may describe a statement or fetch rows.
    private SessionReport Describe(OpenConnection connection, bool isBusy)
    {
        var (session, pid) = (connection.State.Session, connection.Link.Pid);
        var status = session.Block switch
        {
            _ when isBusy || connection.IsActive => SessionStatus.Active,
            null => SessionStatus.Idle,
            { HasFailed: true } => SessionStatus.IdleInFailedTransaction,
            _ => SessionStatus.IdleInTransaction,
        };
        return new(new(pid, HlcTimestamp.Zero), pid, SessionKind.Connection, connection.Database, status, connection.BeganUnixMs)
        {
            User = connection.Source?.Key ?? session.User,
            Application = new SessionState(session)[SessionSettings.Application]!,
            Key = connection.Source?.Key,
            Address = connection.Source?.Address?.ToString(),
            Port = connection.Link.ClientPort,
            TransactionBegan = session.Block?.BeganUnixMs,
            TransactionNode = session.Block?.Transaction is { } handle ? core.View.NameOf(new(handle.Node)) : null,
            QueryBegan = connection.QueryBeganUnixMs,
            StatusChanged = connection.ChangedUnixMs,
            StatusMs = Math.Max(0, Now - connection.ChangedUnixMs),
        };
    }

    private SessionReport Describe(WholeRequest request, bool hasTransaction)
    {
        var (source, ms) = (request.Options.Source, MsSince(request.Started));
        var database = ((IStoreRequest)request.Request!).Right.Database!;
        return new(request.Origin, pids.Of(request.Origin), SessionKind.Request, database, SessionStatus.Active, Now - ms)
        {
            User = source?.Key,
            Application = source?.Application ?? "",
            Key = source?.Key,
            Address = source?.Address?.ToString(),
            TransactionBegan = Now - ms,
            TransactionNode = hasTransaction ? core.Host.Self.Name : null,
            QueryBegan = Now - ms,
            StatusChanged = Now - ms,
            StatusMs = ms,
        };
    }

    private SessionReport Describe(RegisteredTransaction transaction, WholeRequest? step)
    {
        var (began, ms) = (Now - MsSince(transaction.AddedAt), MsSince(step?.Started ?? transaction.UsedAt));
        var status = step is null ? SessionStatus.IdleInTransaction : SessionStatus.Active;
        return new(transaction.Origin, pids.Of(transaction.Origin), SessionKind.Transaction, transaction.Database, status, began)
        {
            User = transaction.Source?.Key,
            Key = transaction.Source?.Key,
            Address = transaction.Source?.Address?.ToString(),
            TransactionBegan = began,
            TransactionNode = core.Host.Self.Name,
            QueryBegan = step is null ? null : Now - ms,
            StatusChanged = Now - ms,
            StatusMs = ms,
        };
    }

    private long MsSince(long timestamp) => (long)core.Host.Time.GetElapsedTime(timestamp).TotalMilliseconds;
}
