using OrleansGeo.Requests;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>How the SQL port shows the process id of a connection, and ends it for another session.</summary>
public sealed class TerminationTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    public async Task Terminated_connection_gets_57P01_and_rolls_back()
    {
        var table = await shop.NewTableAsync();
        await using var host = await PostgresHost.StartAsync(shop);
        await using var other = await PostgresHost.StartAsync(shop, node: 2);
        await using var holder = await host.ConnectAsync();
        await using var admin = await other.ConnectAsync();
        var pid = holder.Key.ProcessId;
        await ExpectAsync($"columns p:23, row {pid}, SELECT 1, ready I", holder.Query("SELECT pg_backend_pid() AS p"));
        await ExpectAsync("BEGIN, INSERT 0 1, ready T", holder.Query($"BEGIN; INSERT INTO {table} VALUES (1)"));

        var terminate = $"SELECT pg_terminate_backend(pid) AS t FROM pg_stat_activity WHERE pid = {pid} AND client_port > 0";
        await ExpectAsync("columns t:16, row t, SELECT 1, ready I", admin.Query(terminate));
        await ExpectAsync("FATAL 57P01, closed", holder);
        await ExpectAsync("INSERT 0 1, ready I", admin.Query($"INSERT INTO {table} VALUES (1)"));
        await ExpectAsync(
            "columns t:16, row f, WARNING 01000, SELECT 1, ready I", admin.Query($"SELECT pg_terminate_backend({pid}) AS t"));
    }

    [Fact]
    [Long]
    public async Task Connection_that_terminates_itself_gets_the_earlier_results_and_one_error()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var simple = await host.ConnectAsync();
        await using var extended = await host.ConnectAsync();
        const string Terminate = "SELECT pg_terminate_backend(pg_backend_pid())";
        await ExpectAsync("BEGIN, COMMIT, FATAL 57P01, closed", simple.Query($"BEGIN; COMMIT; {Terminate}"));
        Assert.EndsWith("FATAL 57P01, closed", await extended.Run(Terminate).Sync().ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task Connection_that_does_not_read_its_rows_is_terminated_too()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var stuck = await host.ConnectAsync();
        await using var admin = await host.ConnectAsync();
        await stuck.Query("BEGIN; SELECT repeat('x', 10000) FROM generate_series(1, 1500)").ReadAsync(3);
        await admin.Query($"SELECT pg_terminate_backend({stuck.Key.ProcessId})").ReadAsync();
        await host.UntilSentAsync("ROLLBACK");
    }

    [Fact]
    public void No_client_can_send_a_signal_or_name_a_session_as_its_own()
    {
        var (origin, cancellation) = (new WorkOrigin(WorkOrigin.PidOf(1, 1), default), TestContext.Current.CancellationToken);
        var signal = StoreWire.EncodeRequest(new SignalSession(origin, Terminates: true), RequestOptions.Default);
        Assert.Throws<Primitives.CodecException>(() => StoreWire.ReadRequest(null, signal, cancellation));
        Assert.IsType<SignalSession>(StoreWire.ReadRequest(null, signal, cancellation, isFromNode: true).Request);

        var request = StoreWire.EncodeRequest(new GetCluster(), RequestOptions.Default with { Origin = origin });
        var store = new OriginStore();
        _ = StoreWire.ReadRequest(null, request, cancellation).AnswerAsync(store);
        _ = StoreWire.ReadRequest(null, request, cancellation, isFromNode: true).AnswerAsync(store);
        Assert.Equal([default, origin], store.Origins);
    }

    private static async Task ExpectAsync(string answers, RawClient sent) => Assert.Equal(answers, await sent.ReadAsync());

    private sealed class OriginStore : IForwardingStore
    {
        public List<WorkOrigin> Origins { get; } = [];

        Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        {
            Origins.Add(options.Origin);
            return Task.FromResult(request.Unanswered("no node"));
        }
    }
}
