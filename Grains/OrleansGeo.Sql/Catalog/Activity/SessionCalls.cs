using System.Net;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The functions of SQL about sessions, for one statement. A caller sees the sessions of the databases that it may read. It may end those
/// of its own key, and those of the databases that it administers.
/// </summary>
/// <param name="live">The reads of the statement.</param>
/// <param name="warn">Adds a warning to its result.</param>
internal sealed class SessionCalls(LiveReads live, Action<string> warn)
{
    /// <summary>Test builds only: a caller may end all sessions that it sees.</summary>
    public const string BugEndsWithoutRight = "sessions.ends-without-right";

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);

    private readonly SessionQueries _queries = new(live.Core, live.Nodes);
    private ILookup<int, ClusterSession>? _listed;
    private SessionReport? _own;

    /// <summary>The source of the system tables and of pg_blocking_pids.</summary>
    public static Task<ClusterSessions> ListAsync(LiveReads live) =>
        new SessionQueries(live.Core, live.Nodes).ListAsync(database => Has(live, RightLevel.Read, database));

    public async Task<SqlValue> OwnPidAsync()
    {
        var origin = live.Scope.Whole.Origin;
        if (origin.IsConnection)
        {
            return SqlValue.Int64(origin.Pid);
        }

        return SqlValue.Int64((await FindOwnAsync()).Pid);
    }

    public async Task<SqlValue> BlockersAsync(int pid) =>
        SqlValue.Array([.. ((await FindListedAsync(pid))?.BlockedBy ?? []).Select(static blocker => SqlValue.Int64(blocker))]);

    /// <summary>Cancels or terminates a session, and waits for its end for some time.</summary>
    public async Task<SqlValue> EndAsync(int pid, bool terminates, long timeoutMs = 0)
    {
        if (timeoutMs < 0)
        {
            throw new SqlException(SqlStates.NumericOutOfRange, "\"timeout\" must not be negative");
        }

        // A statement that ends many sessions has usually listed them, which saves a round trip for each.
        SessionReport? session = null;
        if (live.HasRead(ListAsync))
        {
            session = (await FindListedAsync(pid))?.Report;
        }

        session ??= await _queries.FindAsync(pid);
        if (session is not null && Has(live, RightLevel.Read, session.Database) && await SignalAsync(session, terminates))
        {
            return SqlValue.Boolean(timeoutMs == 0 || await AwaitEndAsync(session, timeoutMs));
        }

        warn(_queries.MissingNodeOf(pid) is { } missing
            ? $"could not signal PID {pid} on {missing.Node}" : $"PID {pid} is not a PostgreSQL backend process");
        return SqlValue.Boolean(false);
    }

    private static bool Has(LiveReads live, RightLevel level, string database) =>
        live.Request.Sql.Rights.Include(live.Request.Database, new(level, database));

    private async Task<ClusterSession?> FindListedAsync(int pid) =>
        (_listed ??= (await live.ReadAsync(ListAsync)).Sessions.ToLookup(static one => one.Report.Pid))[pid].FirstOrDefault();

    private async Task<bool> SignalAsync(SessionReport session, bool terminates)
    {
        var (source, name) = (await FindSourceAsync(), new EndSession(session.Database, session.Pid, terminates).Audited!.Value);
        var isOwn = session.Origin == live.Scope.Whole.Origin.Session || (session.Key is { } key && key == source?.Key);
        if (!isOwn && !Has(live, RightLevel.Admin, session.Database) && !PlantedBug.Is(BugEndsWithoutRight))
        {
            Audit(StoreRight.RefusalCode);
            throw new SqlException(
                SqlStates.InsufficientPrivilege,
                $"to end a session of another caller needs the right {new StoreRight(RightLevel.Admin, session.Database)}");
        }

        var existed = await _queries.SignalAsync(session, terminates);
        Audit(existed switch { true => ChangeEntry.Ok, false => "session-not-found", null => RequestState.UnknownOutcome.Code });
        return existed == true;

        void Audit(string outcome) => live.Core.Log?.Changed(new(name.Operation, name.Target, outcome, source));
    }

    // The statement may run on another node than its session, and only that one knows the client.
    private async Task<RequestSource?> FindSourceAsync()
    {
        if (WorkOrigin.NodeOf(live.Scope.Whole.Origin.Pid) == live.Core.Host.Self.Id.Value)
        {
            return live.Scope.Options.Source;
        }

        var own = await FindOwnAsync();
        return new(own.Key, own.Address is null ? null : IPAddress.Parse(own.Address), null, null);
    }

    private async Task<SessionReport> FindOwnAsync() => _own ??= await _queries.FindAsync(live.Scope.Whole.Origin)
        ?? throw new StoreFailedException(GatewayServices.Deadline("the node of this session did not answer in time"));

    private async Task<bool> AwaitEndAsync(SessionReport session, long timeoutMs)
    {
        var (time, began) = (live.Core.Host.Time, live.Core.Host.Time.GetTimestamp());
        while (await _queries.FindAsync(session.Origin) is not null || _queries.MissingNodeOf(session.Pid) is not null)
        {
            if (live.Scope.IsOver || time.GetElapsedTime(began).TotalMilliseconds >= timeoutMs)
            {
                warn($"backend with PID {session.Pid} did not terminate within {timeoutMs} milliseconds");
                return false;
            }

            await live.Core.PauseAsync(live.Scope, s_poll);
        }

        return true;
    }
}
