using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>A local node with the tables <c>shop.t</c> and <c>shop.tree</c>, and prepared answers to all other requests.</summary>
internal sealed class PreparedNode : IAsyncDisposable
{
    private const string Table = """
        {"id":"1","columns":[{"name":"id","type":"string"},{"name":"n","type":"int64","nullable":true}],"primaryKey":["id"]}
        """;

    private const string Tree = """
        {"id":"2","name":"tree","columns":[{"name":"id","type":"string"},{"name":"n","type":"string"}],"primaryKey":["id"],
         "foreignKeys":[{"name":"up","columns":["n"],"referencedTable":"tree","referencedColumns":["id"]}]}
        """;

    private readonly WebApplication _app;

    private PreparedNode(WebApplication app) => _app = app;

    public string Url => _app.Urls.Single();

    /// <summary>Starts a node that answers with JSON.</summary>
    public static Task<PreparedNode> StartAsync(Func<HttpRequest, string> answer) => StartAsync(async http =>
    {
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(answer(http.Request), http.RequestAborted);
    });

    public static async Task<PreparedNode> StartAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.MapGet("/v1/databases/shop/tables/t", static () => Results.Text(Table, "application/json"));
        app.MapGet("/v1/databases/shop/tables/tree", static () => Results.Text(Tree, "application/json"));
        app.MapFallback("{**path}", answer);
        await app.StartAsync(TestContext.Current.CancellationToken);
        return new(app);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}

/// <summary>A clock on which 100 seconds pass in one.</summary>
internal sealed class FastTime : TimeProvider
{
    private const int Speed = 100;

    public override long GetTimestamp() => base.GetTimestamp() * Speed;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new FastTimer(base.CreateTimer(callback, state, Shorten(dueTime), Shorten(period)));

    private static TimeSpan Shorten(TimeSpan time) => time == Timeout.InfiniteTimeSpan ? time : time / Speed;

    private sealed class FastTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Shorten(dueTime), Shorten(period));

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
