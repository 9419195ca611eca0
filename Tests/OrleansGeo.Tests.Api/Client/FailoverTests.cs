using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using OrleansGeo.Client;
using OrleansGeo.Client.Endpoints;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Model;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Api.Client;

/// <summary>
/// A client of two endpoints, of which the one in its own region fails. The failures happen on real connections. The other endpoint answers
/// in the process at once, so a short timeout never hits it.
/// </summary>
public sealed class FailoverTests : IAsyncLifetime
{
    private static readonly TableRef s_table = new("geo", "stock");

    // Long enough for a busy machine. Only the tests with an endpoint that never answers wait for the timeout, and use a short one.
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_short = TimeSpan.FromMilliseconds(10);

    private readonly ModelGeoStore _model = new();
    private readonly Network _network;
    private readonly Socket _failing = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _closed = new();

    public FailoverTests() => _network = new(_model);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // Refuses connections until the test listens.
    private string Own => $"http://{_failing.LocalEndPoint}/";

    public async ValueTask InitializeAsync()
    {
        var made = new GeoClient(_model);
        var table = await (await made.EnsureDatabaseAsync(new("geo", "us-east1", ["us-east1"]), Cancellation))
            .EnsureTableAsync<Stock>("stock", cancellation: Cancellation);
        await table.PutAsync(new("tea", 0), cancellation: Cancellation);
        _failing.Bind(new IPEndPoint(IPAddress.Loopback, 0));
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        _closed.Dispose();
        _failing.Dispose();
        _network.Dispose();
    }

    [Fact]
    public async Task Requests_skip_an_endpoint_that_refuses_connections()
    {
        using var store = Store(s_long);
        Assert.True((await ReadAsync(store)).IsOk);

        // It was certainly not executed, so it is sent again although it has no idempotency key.
        using var other = Store(s_long);
        Assert.True((await IncrementAsync(other)).IsOk);
        Assert.Equal(1, await CountAsync());
    }

    [Fact]
    public async Task Writes_without_a_key_leave_a_node_that_is_starting()
    {
        _network.Starting = "near";
        using var store = Store(s_long, "http://near/");
        Assert.True((await IncrementAsync(store)).IsOk);
        Assert.Equal(["far"], _network.Written);
    }

    [Fact]
    public async Task Reads_leave_an_endpoint_that_accepts_connections_and_never_answers()
    {
        _failing.Listen();
        using var store = Store(s_short);
        Assert.True((await ReadAsync(store)).IsOk);
        Assert.True((await IncrementAsync(store)).IsOk); // The client stays with the endpoint that answers.
    }

    [Fact]
    public async Task Write_without_an_answer_has_an_unknown_outcome_and_is_not_repeated()
    {
        _failing.Listen();
        using var store = Store(s_short);
        var result = await IncrementAsync(store);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, result.Error?.Kind);
        Assert.Contains(Own, result.Error!.Detail, StringComparison.Ordinal);
        Assert.Equal(0, await CountAsync());
        Assert.True((await IncrementAsync(store)).IsOk);
    }

    [Fact]
    public async Task Requests_leave_an_endpoint_that_fails_in_the_middle_of_an_answer()
    {
        _failing.Listen();
        var breaking = BreakAnswersAsync();
        using var store = Store(s_long);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, (await IncrementAsync(store)).Error?.Kind);
        using var other = Store(s_long);
        Assert.True((await ReadAsync(other)).IsOk);
        await _closed.CancelAsync();
        await breaking;
    }

    [Fact]
    public async Task Client_repeats_a_write_on_another_endpoint_and_it_takes_effect_once()
    {
        _network.LosesAnswersOf = "near";
        using var store = Store(s_long, "http://near/");
        var table = new GeoClient(store).Database("geo").Table<Stock>("stock");
        await table.IncrementAsync("tea", new Increment<Stock>().By(stock => stock.Count, 1), cancellation: Cancellation);
        Assert.Equal(1, await CountAsync());
        Assert.Equal(["near", "far"], _network.Written);
    }

    [Fact]
    public async Task Client_returns_to_the_endpoint_of_its_region_when_it_answers_again()
    {
        _network.Down = "near";
        using var store = Store(s_long, "http://near/");
        Assert.True((await IncrementAsync(store)).IsOk);
        Assert.Equal(["far"], _network.Written);
        _network.Down = null;
        await Eventually.HoldsAsync("a write goes to the near endpoint", async () =>
        {
            Assert.True((await IncrementAsync(store)).IsOk);
            return _network.Written.Contains("near");
        });
    }

    [Fact]
    public async Task Client_stays_with_its_endpoint_when_the_caller_cancels_a_request()
    {
        _network.Ignores = "near";
        using var store = Store(s_long, "http://near/");
        using var caller = new CancellationTokenSource();
        var read = ((IGeoStore)store).ReadRowAsync(
            s_table, [Datum.FromString("tea")], ReadBound.Strong, new(TimeSpan.FromMinutes(1)), caller.Token);
        await caller.CancelAsync();
        Assert.Equal(GeoErrorKind.RegionUnavailable, (await read).Error?.Kind);
        _network.Ignores = null;
        Assert.True((await IncrementAsync(store)).IsOk);
        Assert.Equal(["near"], _network.Written);
    }

    [Fact]
    public async Task Error_names_all_endpoints_that_were_tried()
    {
        _network.Down = "far";
        using var store = Store(s_long);
        var result = await IncrementAsync(store);
        Assert.Equal(GeoErrorKind.RegionUnavailable, result.Error?.Kind);
        Assert.Contains(Own, result.Error!.Detail, StringComparison.Ordinal);
        Assert.Contains("http://far/", result.Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_that_a_running_node_never_answers_ends_at_its_timeout()
    {
        _network.Ignores = "near";
        using var store = Store(s_short, "http://near/");
        var result = await ((IGeoStore)store)
            .ReadRowAsync(s_table, [Datum.FromString("tea")], ReadBound.Strong, new(TimeSpan.FromMilliseconds(1)), Cancellation);
        Assert.Equal(GeoErrorKind.RegionUnavailable, result.Error?.Kind);
    }

    [Fact]
    public async Task Request_that_a_handler_refuses_is_sent_to_another_endpoint()
    {
        _network.Down = "near";
        _network.Failure = new InvalidOperationException("the circuit is open");
        using var store = Store(s_long, "http://near/");
        Assert.True((await IncrementAsync(store)).IsOk);
        Assert.Equal(["far"], _network.Written);
    }

    [Fact]
    public async Task Write_has_an_unknown_outcome_when_a_handler_stops_waiting()
    {
        _network.LosesAnswersOf = "near";
        foreach (var failure in new Exception[] { new InvalidOperationException("too slow"), new TaskCanceledException("too slow") })
        {
            _network.Failure = failure;
            using var store = Store(s_long, "http://near/");
            Assert.Equal(GeoErrorKind.OutcomeUnknown, (await IncrementAsync(store)).Error?.Kind);
        }

        Assert.Equal(["near", "near"], _network.Written);
    }

    [Fact]
    public async Task Endpoints_that_differ_only_in_their_path_are_distinguished()
    {
        _network.Down = "lb/asia";
        var options = new HttpGeoStoreOptions
        {
            Endpoints = { new("http://lb/eu", "eu"), new("http://lb/asia"), new("http://lb/us") },
            Region = "eu",
            AnswerTimeout = s_long,
            CheckPeriod = TimeSpan.FromHours(1),
        };
        HttpEndpoint[] all =
            [.. options.Endpoints.Select(one => new HttpEndpoint(new(one.Address), options, Connect, TimeProvider.System))];
        var selector = new EndpointSelector(all, options, TimeProvider.System);
        selector.Leave(all[0]);
        Assert.Equal("http://lb/us/", (await selector.NextAsync([], Cancellation))?.Address.AbsoluteUri);
    }

    private HttpClient Connect() => new(_network, disposeHandler: false);

    private HttpGeoStore Store(TimeSpan answerTimeout, string? own = null)
    {
        var options = new HttpGeoStoreOptions
        {
            Endpoints = { new("http://far/", "us-west1"), new(own ?? Own, "us-east1") },
            Region = "us-east1",
            AnswerTimeout = answerTimeout,
            CheckPeriod = own is null ? TimeSpan.FromHours(1) : TimeSpan.FromTicks(1),
        };
        return new(options, Connect, TimeProvider.System);
    }

    private static Task<GeoResult<VersionedRow>> ReadAsync(IGeoStore store) =>
        store.ReadRowAsync(s_table, [Datum.FromString("tea")], ReadBound.Strong, RequestOptions.Default, Cancellation);

    private static Task<GeoResult<WriteResult>> IncrementAsync(IGeoStore store) => store.WriteRowAsync(
        s_table,
        new(WriteKind.Increment, [Datum.FromString("tea")], [new("count", Datum.FromInt64(1))], Precondition.None),
        RequestOptions.Default,
        Cancellation);

    private async Task<long> CountAsync() =>
        (await new GeoClient(_model).Database("geo").Table<Stock>("stock").GetAsync("tea", cancellation: Cancellation)).Value!.Count;

    // Begins each answer and closes the connection before its end.
    private async Task BreakAnswersAsync()
    {
        var buffer = new byte[4_096];
        while (!_closed.IsCancellationRequested)
        {
            try
            {
                using var connection = await _failing.AcceptAsync(_closed.Token);
                await connection.ReceiveAsync(buffer, _closed.Token);
                await connection.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nabc"u8.ToArray(), _closed.Token);
            }
            catch (Exception failure) when (failure is OperationCanceledException or SocketException)
            {
                // The test has ended, or the client has closed the connection first.
            }
        }
    }

    private sealed record Stock(string Id, long Count);

    /// <summary>Sends requests to addresses on real connections, and requests to names to the model.</summary>
    private sealed class Network(IGeoStore model) : DelegatingHandler(new SocketsHttpHandler())
    {
        public string? Down { get; set; }

        public string? Starting { get; set; }

        public string? Ignores { get; set; }

        public string? LosesAnswersOf { get; set; }

        /// <summary>The exception of requests that fail; null for the exception of a broken connection.</summary>
        public Exception? Failure { get; set; }

        /// <summary>The endpoints that got writes, in order.</summary>
        public ConcurrentQueue<string> Written { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            if (request.RequestUri.HostNameType != UriHostNameType.Dns)
            {
                return await base.SendAsync(request, cancellationToken);
            }

            // The address of the endpoint, such as "near" or "lb/eu".
            var host = (request.RequestUri.Host + path).Split(["/v1/", "/readyz", "/livez"], StringSplitOptions.None)[0];
            if (host == Down)
            {
                throw Failure ?? new HttpRequestException(HttpRequestError.ConnectionError, "down");
            }

            if (request.Content is null)
            {
                return new(HttpStatusCode.OK);
            }

            if (host == Starting)
            {
                return new(HttpStatusCode.ServiceUnavailable)
                {
                    Content = new StringContent("""{"code":"node-down"}""", null, "application/problem+json"),
                };
            }

            if (host == Ignores)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            }

            var area = StoreWire.AreaOf(path.Split('/')[^1])!.Value;
            if (area == StoreArea.Write)
            {
                Written.Enqueue(host);
            }

            var bytes = await request.Content.ReadAsByteArrayAsync(cancellationToken);
            var answer = new ByteArrayContent(await StoreWire.AnswerAsync(model, area, bytes, cancellationToken));
            answer.Headers.ContentType = new(StoreWire.MediaType);
            return host == LosesAnswersOf && area == StoreArea.Write
                ? throw Failure ?? new HttpRequestException(HttpRequestError.ResponseEnded, "the connection was closed")
                : new(HttpStatusCode.OK) { Content = answer };
        }
    }
}
