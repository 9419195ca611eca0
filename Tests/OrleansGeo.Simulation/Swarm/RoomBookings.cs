using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections lock a room, count its bookings, and book the next night. Only the lock keeps two of them from booking the same night, and
/// most do not write the room. Some keep the lock for seconds, so that faults take it from them. One such fault is its own.
/// Optimistic connections take their locks only at the commit.
/// </summary>
internal sealed class RoomBookings : SwarmFeature
{
    private const string Booked = "bookings under a row lock";
    private const string Database = "roombookings";
    private const int Rooms = 4;
    private const int Clients = 10;

    private long _bookings;
    private long _silentUntil;

    public override IEnumerable<string> Events => [Booked];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        TableLocality[] localities =
        [
            new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1]), new TableLocality.RegionalByRow("region"),
            new TableLocality.Global(),
        ];
        var (number, region) = (DatumType.Int64, new ColumnSpec("region", DatumType.String));
        TableSpec[] specs =
        [
            new("rooms", [new("id", number), new("n", number), region], ["id"], Pick(localities)),
            new("bookings", [new("id", number), new("room", number), new("night", number), region], ["id"], Pick(localities)),
        ];
        foreach (var spec in specs)
        {
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        await ExecuteAsync($"INSERT INTO rooms (id, n) SELECT generate_series(1, {Rooms}), 0");
    }

    public override Task RunAsync() => Task.WhenAll(
        [.. Enumerable.Range(0, Clients).Select(_ => RepeatAsync(300, BookAsync)), RepeatAsync(2_000, SilenceHoldersAsync)]);

    public override async Task CheckAsync()
    {
        if ((await ExecuteAsync("SELECT room, night FROM bookings GROUP BY 1, 2 HAVING count(*) > 1")).Items[0].Rows is [var twice, ..])
        {
            Fail($"room {twice[0]} is booked twice for night {twice[1]}");
        }

        Run.World.Count(Booked, (await ExecuteAsync("SELECT id FROM bookings")).Items[0].Rows.Length);
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    // A leaseholder drops the locks of a node that does not answer, and a new one gets no locks with its lease.
    private Task SilenceHoldersAsync()
    {
        _silentUntil = Run.World.NowMicros + Prng.Between(6_000_000, 9_000_000);
        AlsoLose((envelope, message) => Run.World.NowMicros < _silentUntil
            && message is RangeRequest { Operation: RangeOperation.FindLockOwners or RangeOperation.AdoptLocks });
        return DelayAsync(9_000, 12_000);
    }

    private async Task BookAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var (id, room) = (++_bookings, Prng.Between(1, Rooms));
        var level = Prng.Chance(0.7) ? "READ COMMITTED" : "SERIALIZABLE";
        var isOptimistic = level == "SERIALIZABLE" && Prng.Chance(0.5);
        var connection = new SimSqlConnection(store, Database, isOptimistic) { Options = new(TimeSpan.FromSeconds(5)) };
        var locking = Pick(
        [
            $"SELECT FROM rooms WHERE id = {room} FOR UPDATE",
            $"WITH r AS (SELECT * FROM rooms WHERE id + 0 = {room} FOR UPDATE) SELECT FROM r WHERE n < 0",
            $"INSERT INTO rooms (id, n) VALUES ({room}, 0) ON CONFLICT (id) DO UPDATE SET n = 0 WHERE rooms.n < 0",
            $"UPDATE rooms SET n = n + 1 WHERE id = {room}",
        ]);
        var reply = await connection.QueryAsync(
            $"BEGIN ISOLATION LEVEL {level}; {locking}; SELECT count(*) FROM bookings WHERE room = {room}");
        if (reply.Error is null)
        {
            var night = reply.Rows.Last()[0];
            var mayLoseLock = _silentUntil - Run.World.NowMicros > 3_500_000;
            await (Prng.Chance(mayLoseLock ? 0.6 : 0.1) ? DelayAsync(3_500, 5_000) : DelayAsync(1, 30));
            reply = await connection.QueryAsync($"INSERT INTO bookings (id, room, night) VALUES ({id}, {room}, {night}); COMMIT");
        }

        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"booking {id} was refused: {reply.Error}");
        }

        await connection.QueryAsync("ROLLBACK");
    }
}
