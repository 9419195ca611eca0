using System.Text.Json;
using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary><c>geo sql</c> with an argument, a script and a terminal.</summary>
public sealed class SqlCommandTests
{
    private const string Rows = """{"results":[{"columns":[{"name":"n"},{"name":"tags"}],"rows":[[1,["a"]],[null,"x y"]]}]}""";
    private const string Table = "n     tags\n1     [\"a\"]\nnull  x y\n";
    private const string Problem =
        """{"status":422,"code":"sql-error","detail":"no column","facts":{"sqlstate":"42703","position":"13"}}""";

    private readonly List<string> _bodies = [];

    [Fact]
    public async Task Statements_come_from_the_argument_or_from_the_input()
    {
        await using var node = await PreparedNode.StartAsync(AnswerAsync);
        using var geo = new Geo(node.Url);
        Assert.Equal(Table, await geo.OkAsync("sql", "shop", "SELECT $1", "--parameter", "a b"));
        Assert.Equal(Table, (await geo.RunAsync(["sql", "shop"], "SELECT 1;\nSELECT 2;")).Output);
        Assert.Equal(["""{"sql":"SELECT $1","parameters":["a b"]}""", """{"sql":"SELECT 1;\nSELECT 2;"}"""], _bodies);
    }

    [Fact]
    public async Task Error_shows_its_place()
    {
        await using var node = await PreparedNode.StartAsync(AnswerAsync);
        using var geo = new Geo(node.Url);
        Assert.Contains(
            "no column (SQLSTATE 42703)\nline 2:   wrong\n          ^",
            await geo.FailAsync(ExitCodes.Failed, "sql", "shop", "SELECT 1,\n  wrong\nFROM t"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shell_joins_lines_and_continues_after_an_error()
    {
        await using var node = await PreparedNode.StartAsync(AnswerAsync);
        using var geo = new Geo(node.Url) { HasTerminal = true };
        var outcome = await geo.RunAsync(["sql", "shop"], "\nSELECT 1,\n  wrong;\nSELECT 2;\n\\q\nSELECT 3;\n");
        Assert.Equal((ExitCodes.Done, Table), (outcome.Code, outcome.Output));
        Assert.Contains("shop=> shop-> no column", outcome.Errors, StringComparison.Ordinal);
        Assert.Equal(["SELECT 1,\n  wrong;\n", "SELECT 2;\n"],
            _bodies.Select(static body => JsonElement.Parse(body).GetProperty("sql").GetString()));
    }

    private async Task AnswerAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        _bodies.Add(await reader.ReadToEndAsync(http.RequestAborted));
        var isWrong = _bodies[^1].Contains("wrong", StringComparison.Ordinal);
        (http.Response.StatusCode, http.Response.ContentType) = isWrong ? (422, "application/problem+json") : (200, "application/json");
        await http.Response.WriteAsync(isWrong ? Problem : Rows, http.RequestAborted);
    }
}
