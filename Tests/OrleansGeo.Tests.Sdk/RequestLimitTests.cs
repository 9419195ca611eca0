using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using OrleansGeo.Client;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>A store with 8 slots, whose node never answers. So each request in flight keeps a connection of its own.</summary>
public sealed class RequestLimitTests : IDisposable
{
    private const int Slots = 8;

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));

    private readonly TcpListener _node = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _connections = [];
    private readonly CancellationTokenSource _ended = new();
    private readonly ManualTime _time = new();
    private readonly HttpGeoStore _store;

    public RequestLimitTests()
    {
        _node.Start();
        var options = new HttpGeoStoreOptions { AnswerTimeout = TimeSpan.FromHours(1) };
        GeoConnectionString.Parse($"Endpoints=http://{_node.LocalEndpoint};RequestsMax={Slots}").CopyTo(options);
        _store = new(options, null, _time);
    }

    private IGeoStore Store => _store;

    public void Dispose()
    {
        _ended.Cancel();
        _store.Dispose();
        _node.Dispose();
        _connections.ToList().ForEach(static connection => connection.Dispose());
        _ended.Dispose();
    }

    [Fact]
    public async Task Writes_that_cannot_start_in_time_fail_as_not_sent()
    {
        var writes = Many(1_000, () => WriteAsync(_ended.Token));
        await ExpectConnectionsAsync(Slots);
        _time.Advance(TimeSpan.FromSeconds(9));
        var refused = await Task.WhenAll(writes[Slots..]);
        Assert.All(refused, static one => Assert.Equal((GeoErrorKind.Overloaded, "client-overloaded"), (one.Error!.Kind, one.Error.Code)));
        await ExpectConnectionsAsync(Slots);
    }

    [Fact]
    public async Task Waiting_writes_start_when_others_end_unless_they_were_cancelled()
    {
        using var first = new CancellationTokenSource();
        using var second = new CancellationTokenSource();
        var (running, cancelled) = (Many(Slots, () => WriteAsync(first.Token)), WriteAsync(second.Token));
        Many(100, () => WriteAsync(_ended.Token));
        await ExpectConnectionsAsync(Slots);
        await second.CancelAsync();
        Assert.Equal(GeoErrorKind.RegionUnavailable, (await cancelled).Error?.Kind);
        await first.CancelAsync();
        Assert.All(await Task.WhenAll(running), static one => Assert.Equal(GeoErrorKind.OutcomeUnknown, one.Error?.Kind));
        await ExpectConnectionsAsync(2 * Slots);
    }

    [Fact]
    public async Task Change_feeds_and_statements_leave_slots_for_other_calls()
    {
        var database = new GeoClient(_store, new() { Time = _time }).Database("geo");
        Many(100, () => Store.ReadChangesAsync(new("geo", "t", ChangeStart.Now), s_options, _ended.Token));
        await ExpectConnectionsAsync(Slots / 4);
        Many(100, () => database.ExecuteScriptAsync("SELECT 1", cancellation: _ended.Token));
        await ExpectConnectionsAsync(Slots * 3 / 4);
        Many(100, () => WriteAsync(_ended.Token));
        await ExpectConnectionsAsync(Slots);
    }

    [Fact]
    public async Task Renewals_membership_and_checks_each_have_a_bounded_reserve()
    {
        var client = new GeoClient(_store, new() { Time = _time });
        Many(100, () => WriteAsync(_ended.Token));
        Many(100, () => client.For(UrgentWork.LockRenewal).Store.GetDatabaseAsync("geo", s_options, _ended.Token));
        await ExpectConnectionsAsync(Slots + RequestSlots.ReserveSlots);
        Many(100, () => new GeoMembershipTable(client, new() { Database = "geo", Table = "silos" }, "id").ReadAllAsync(_ended.Token));
        await ExpectConnectionsAsync(Slots + (2 * RequestSlots.ReserveSlots));
        Many(100, () => _store.ListReadyAsync(_ended.Token));
        await ExpectConnectionsAsync(Slots + (2 * RequestSlots.ReserveSlots) + 1);
    }

    [Theory]
    [InlineData("3")]
    [InlineData("100001")]
    [InlineData("many")]
    public void Invalid_limit_is_refused(string limit)
    {
        var refused = Assert.Throws<ArgumentException>(() => GeoConnectionString.Parse($"Endpoints=http://127.0.0.1;RequestsMax={limit}"));
        Assert.Contains("RequestsMax must be", refused.Message, StringComparison.Ordinal);
    }

    private static List<T> Many<T>(int count, Func<T> start) => [.. Enumerable.Range(0, count).Select(_ => start())];

    private Task<GeoResult<WriteResult>> WriteAsync(CancellationToken cancellation) =>
        Store.WriteRowAsync(new("geo", "t"), new(WriteKind.Put, [Datum.FromString("a")], [], Precondition.None), s_options, cancellation);

    // Counts all connections that were ever opened, and waits for the request on each. A connection that has not carried its request yet
    // would outlive a cancellation, and serve the next one.
    private async Task ExpectConnectionsAsync(int count)
    {
        while (_connections.Count < count)
        {
            var connection = await _node.AcceptSocketAsync(TestContext.Current.CancellationToken);
            _connections.Enqueue(connection);
            Assert.Equal(1, await connection.ReceiveAsync(new byte[1], TestContext.Current.CancellationToken));
        }

        Assert.False(_node.Pending());
    }
}
