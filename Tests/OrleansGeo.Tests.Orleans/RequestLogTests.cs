using System.Net;
using Microsoft.Extensions.Logging;
using OrleansGeo.Grains;
using OrleansGeo.Requests;
using OrleansGeo.Tests.Api;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The lines of the audit log and of the log of slow requests.</summary>
public sealed class RequestLogTests : ILoggerFactory
{
    private readonly ListLog _log = new();

    [Fact]
    public void Change_is_one_line_with_its_sender()
    {
        var log = new RequestLog(this, "n1", 0, TimeProvider.System);
        log.Changed(new("dropTable", "shop/orders", "ok", new("admin", IPAddress.Loopback, null, "r1")));
        log.Changed(new("dropTable", new string('x', 10_000), "table-not-found", null));
        Assert.Equal("dropTable: ok, key=admin address=127.0.0.1 node=n1 request=r1 target=shop/orders", _log.Lines[0]);
        Assert.Equal($"dropTable: table-not-found, key= address= node=n1 request= target={new string('x', 256)}…", _log.Lines[1]);
    }

    [Fact]
    public void Control_characters_of_requests_are_escaped()
    {
        const string Sent = "a\r\n\u001B[2J\u0085\u2028\u202E";
        var log = new RequestLog(this, "n1", 1, TimeProvider.System);
        log.Changed(new("dropTable", Sent, "not-allowed", new(Sent, null, null, null)));
        log.Slow(new("read-row", Sent, "ok", ResponseMeta.Local(2), 0, null, 0, 0, new(Sent, null, null, null)));
        Assert.All(_log.Lines, static line => Assert.Equal(3, line.Split(@"a\r\n\u001b[2J\u0085\u2028\u202e").Length));
    }

    [Fact]
    public void Only_some_slow_requests_are_logged_in_a_second_and_the_others_are_counted()
    {
        var time = new HandTime();
        var log = new RequestLog(this, "n1", 100, time);
        Assert.Equal(100, log.SlowMs);
        var slow = new SlowRequest(
            "write-row", "shop/orders", "ok", ResponseMeta.Local(812.34) with { RoundTrips = 1, WanPath = ["us-east1>us-west1"] }, 2,
            "write in range r7 on n4", 640, 20, null);
        for (var i = 0; i < RequestLog.SlowPerSecondMax + 5; i++)
        {
            log.Slow(slow);
        }

        Assert.Equal(RequestLog.SlowPerSecondMax, _log.Lines.Count);
        Assert.Equal(
            "Slow request write-row shop/orders: 812.3 ms, ok. Round trips between regions: 1 (us-east1>us-west1). "
            + "Calls to replicas: 2, the slowest 640 ms (write in range r7 on n4). Pauses before retries: 20 ms. "
            + "Key -, node n1, request -. Slow requests not logged before: 0",
            _log.Lines[0]);
        time.Advance(TimeSpan.FromSeconds(1));
        log.Slow(slow);
        Assert.Contains("not logged before: 5", _log.Lines[^1], StringComparison.Ordinal);
        log.Slow(slow with { Statement = new("shop", "SELECT $1") { Application = "web" } });
        Assert.Equal("Slowest statement of that request in shop, application web, node n1, request -: SELECT $1", _log.Lines[^1]);
    }

    [Fact]
    public void Failing_log_target_does_not_fail_the_request()
    {
        using var loggers = LoggerFactory.Create(static logging => logging.AddProvider(new FailingTarget()));
        var log = new RequestLog(loggers, "n1", 1, TimeProvider.System);
        log.Changed(new("dropTable", "shop/orders", "ok", null));
        log.Slow(new("read-row", null, "ok", ResponseMeta.Local(2), 0, null, 0, 0, null));
        Assert.Throws<AggregateException>(() => loggers.CreateLogger("other").LogInformation("fails"));
    }

    ILogger ILoggerFactory.CreateLogger(string categoryName) => _log;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose()
    {
    }

    private sealed class FailingTarget : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            throw new IOException("The disk is full.");

        public void Dispose()
        {
        }
    }
}
