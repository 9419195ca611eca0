using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>A request of SQL as a node has received it.</summary>
internal sealed record ReceivedSql(string Path, string Body, string? Key, string? TimeoutMs)
{
    public string Sql => JsonElement.Parse(Body).GetProperty("sql").GetString()!;
}

/// <summary>A node that records requests of SQL, and chooses its answers by words in them.</summary>
internal sealed class PreparedSqlNode : IAsyncDisposable
{
    /// <summary>The printed form of the answer to a query.</summary>
    public const string Table = "n     tags\n1     [\"a\"]\nnull  x y\n";

    private const string Rows = """ "columns":[{"name":"n"},{"name":"tags"}],"rows":[[1,["a"]],[null,"x y"]] """;

    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PreparedNode _node = null!;

    public string Url => _node.Url;

    public ConcurrentQueue<ReceivedSql> Received { get; } = [];

    public IEnumerable<string> Texts => Received.Select(static one => one.Sql);

    /// <summary>Completes when a request with the word "endless" has arrived. That request gets no answer.</summary>
    public Task Waiting => _waiting.Task;

    public static async Task<PreparedSqlNode> StartAsync()
    {
        var node = new PreparedSqlNode();
        node._node = await PreparedNode.StartAsync(node.AnswerAsync);
        return node;
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private static (int, string) Result(string members) => (200, $$"""{"results":[{ {{members}} }]}""");

    private static (int, string) Problem(int status, string code, string facts) =>
        (status, $$$"""{"status":{{{status}}},"code":"{{{code}}}","detail":"refused","facts":{ {{{facts}}} }}""");

    private async Task AnswerAsync(HttpContext http)
    {
        var (status, json) = !HttpMethods.IsGet(http.Request.Method) ? await AnswerOfAsync(http)
            : http.Request.Path == "/v1/databases/other" ? (200, "{}")
            : Problem(404, "database-not-found", "");
        (http.Response.StatusCode, http.Response.ContentType) = (status, status == 200 ? "application/json" : "application/problem+json");
        await http.Response.WriteAsync(json, http.RequestAborted);
    }

    private async Task<(int, string)> AnswerOfAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        var headers = http.Request.Headers;
        var request = new ReceivedSql(
            http.Request.Path, await reader.ReadToEndAsync(http.RequestAborted), headers["Idempotency-Key"], headers["Geo-Timeout-Ms"]);
        Received.Enqueue(request);
        if (Has("endless"))
        {
            _waiting.SetResult();
            await new TaskCompletionSource().Task.WaitAsync(http.RequestAborted);
        }

        var position = request.Sql.IndexOf("wrong", StringComparison.Ordinal) + 1;
        return position > 0 ? Problem(422, "sql-error", $""" "sqlstate":"42703","position":"{position}" """)
            : Has("lost") && Received.Count == 1 ? Problem(504, "commit-outcome-unknown", "")
            : Has("twice") ? Problem(422, "sql-error", """ "sqlstate":"23505","recorded":"true" """)
            : Has("RETURNING") ? Result($""" "command":"DELETE","rowCount":2,{Rows} """)
            : Has("INSERT") ? Result(""" "command":"INSERT","rowCount":3 """)
            : Has("DROP") ? Result(""" "command":"DROP TABLE","notices":["no \u001b such table"] """)
            : Has("SHOW CREATE") ? Result(""" "command":"SHOW","columns":[{},{}],"rows":[["t","CREATE TABLE t (\n  id text\n)"]] """)
            : Result($""" "command":"SELECT","rowCount":2,{Rows} """);

        bool Has(string word) => request.Sql.Contains(word, StringComparison.Ordinal);
    }
}
