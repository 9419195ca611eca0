using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections take the advisory lock of a room, count its bookings at READ COMMITTED, and book the next night. Only the lock keeps two of
/// them from booking the same night. Others take it shared, and count twice. Once, a node cannot reach the ranges of the database for
/// longer than its lease, while its commits are on their way.
/// </summary>
internal sealed class AdvisoryBookings : SwarmFeature
{
    private const string Booked = "bookings under an advisory lock";
    private const string Ended = "sessions that lost an advisory lock";
    private const string Database = "advisorybookings";
    private const string Begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
    private const int Rooms = 3;
    private const int Clients = 8;

    private long _bookings;
    private bool _hasSilenced;

    public override double Chance => 0.25;

    public override IEnumerable<string> Events => [Booked, Ended];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality = Pick<TableLocality>(
        [
            new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1]), new TableLocality.RegionalByRow("region"),
            new TableLocality.Global(),
        ]);
        var number = DatumType.Int64;
        TableSpec spec = new(
            "bookings", [new("id", number), new("room", number), new("night", number), new("region", DatumType.String)], ["id"], locality);
        await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
    }

    public override Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RepeatAsync(400, VisitAsync)));

    public override string? FirstUnsettled() =>
        StoredAdvisoryLocks.Count(Cluster, Database) is not 0 and var count ? $"{count} advisory locks are left" : null;

    public override async Task CheckAsync()
    {
        if ((await ExecuteAsync("SELECT room, night FROM bookings GROUP BY 1, 2 HAVING count(*) > 1")).Items[0].Rows is [var twice, ..])
        {
            Fail($"room {twice[0]} is booked twice for night {twice[1]}");
        }

        Run.World.Count(Booked, (await ExecuteAsync("SELECT id FROM bookings")).Items[0].Rows.Length);
    }

    private static string CountOf(long room) => $"SELECT count(*) FROM bookings WHERE room = {room}";

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task VisitAsync()
    {
        var (node, host) = Pick([.. Cluster.Cluster.Nodes]);
        if (host.Store is not { } store)
        {
            return;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(20)) };
        var (room, isShared) = (Prng.Between(1, Rooms), Prng.Chance(0.2));
        var mode = isShared ? "_shared" : "";
        var locking = Pick(
        [
            $"SELECT true FROM pg_advisory_lock{mode}({room}); COMMIT; {Begin}",
            $"SELECT pg_try_advisory_lock{mode}({room}); COMMIT; {Begin}",
            $"{Begin}; SELECT true FROM pg_advisory_xact_lock{mode}({room})",
            $"{Begin}; SELECT FROM bookings WHERE id = 0 FOR UPDATE; SELECT true FROM pg_advisory_xact_lock{mode}({room})",
            $"{Begin}; SELECT pg_try_advisory_xact_lock{mode}({room}) FROM ({CountOf(0)}) none",
        ]);
        var reply = await connection.QueryAsync($"SET statement_timeout = '4s'; {locking}; {CountOf(room)}; RESET statement_timeout");
        if (reply.Error is null && reply.Rows.ToList() is [["t"], [var night]])
        {
            reply = await (isShared ? CountAgainAsync(connection, room, night) : BookAsync(connection, node, room, night));
        }

        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"a visit of room {room} was refused: {reply.Error}");
        }

        Run.World.Count(Ended, connection.Session.Link!.Ending is null ? 0 : 1);
        await connection.CloseAsync();
    }

    private async Task<SimSqlAnswer> CountAgainAsync(SimSqlConnection connection, long room, string? night)
    {
        await DelayAsync(1, 200);
        var reply = await connection.QueryAsync($"{CountOf(room)}; COMMIT");
        if (reply.Error is null && reply.Text != night)
        {
            Fail($"room {room} had {night} and then {reply.Text} bookings under a shared lock");
        }

        return reply;
    }

    private async Task<SimSqlAnswer> BookAsync(SimSqlConnection connection, NodeId node, long room, string? night)
    {
        if (!_hasSilenced && Prng.Chance(0.3))
        {
            Silence(node);
        }

        await DelayAsync(1, 30);
        return await connection.QueryAsync($"INSERT INTO bookings (id, room, night) VALUES ({++_bookings}, {room}, {night}); COMMIT");
    }

    private void Silence(NodeId node)
    {
        _hasSilenced = true;
        var until = Run.World.NowMicros + Prng.Between(15_000_000, 17_000_000);
        AlsoLose((envelope, message) => envelope.From == node && Run.World.NowMicros < until
            && message is RangeRequest { Operation.Unwrapped: var operation } && operation switch
            {
                RangeOperation.Write { Writes: [var first, ..] } => IsOwn(first.Key),
                RangeOperation.WriteIntents { Writes: [var first, ..] } => IsOwn(first.Key),
                _ => false,
            });

        bool IsOwn(Key key) => TableKeys.All.Contains(key) && Cluster.View.TableOf(TableKeys.TableOf(key.Span))?.Info.Database == Database;
    }
}
