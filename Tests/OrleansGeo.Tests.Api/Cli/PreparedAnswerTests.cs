using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Pipes;
using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>Tests geo with responses that a healthy cluster does not send.</summary>
public sealed class PreparedAnswerTests
{
    private const string Written = """{"status":200}""";
    private const string Refused = """{"status":409,"problem":{"code":"unique","detail":"refused","retryable":false}}""";
    private const string Unknown = """{"status":504,"problem":{"code":"commit-outcome-unknown","detail":"unknown","retryable":true}}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Import_with_an_unknown_outcome_must_be_repeated_unchanged()
    {
        await using var node = await PreparedNode.StartAsync(static request => Results(request, Written, Refused, Unknown));
        using var geo = new Geo(node.Url) { Time = new FastTime() };
        var outcome = await geo.RunAsync(["import", "shop.t", geo.File("t.csv", "id,n\na,1\nb,1\nc,1\n"), "--mode", "increment"]);
        Assert.Equal(ExitCodes.Failed, outcome.Code);
        Assert.Contains("Run the same command again", outcome.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("--lines", outcome.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ops wait 7")]
    [InlineData("db drop-region shop us-west1 --wait")]
    public async Task Wait_for_an_operation_continues_after_an_outage(string command)
    {
        var requests = 0;
        await using var node = await PreparedNode.StartAsync(async http =>
        {
            var (status, type, body) = Interlocked.Increment(ref requests) switch
            {
                1 => (200, "json", """{"id":"7","state":"running"}"""),
                2 or 3 => (503, "problem+json", """{"code":"no-quorum","detail":"no quorum","retryable":true}"""),
                _ => (200, "json", """{"id":"7","state":"done"}"""),
            };
            (http.Response.StatusCode, http.Response.ContentType) = (status, $"application/{type}");
            await http.Response.WriteAsync(body, http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var outcome = await geo.RunAsync(command.Split(' '));
        Assert.True(outcome.Code == ExitCodes.Done, outcome.ToString());
        Assert.Matches("state +done", outcome.Output);
    }

    [Theory]
    [InlineData("db create shop us-east1 -o json")]
    [InlineData("table create shop.t id:string -o json")]
    public async Task Creation_with_an_unknown_outcome_is_repeated_with_its_key(string command)
    {
        var keys = new ConcurrentQueue<string>();
        await using var node = await PreparedNode.StartAsync(async http =>
        {
            keys.Enqueue(http.Request.Headers["Idempotency-Key"].ToString());
            var (status, type, body) = keys.Count == 1
                ? (504, "problem+json", """{"code":"commit-outcome-unknown","detail":"unknown","retryable":true}""")
                : (201, "json", "{}");
            (http.Response.StatusCode, http.Response.ContentType) = (status, $"application/{type}");
            await http.Response.WriteAsync(body, http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var outcome = await geo.RunAsync(command.Split(' '));
        Assert.True(outcome.Code == ExitCodes.Done, outcome.ToString());

        // The same command may create it again after a drop, so it needs another key.
        await geo.RunAsync(command.Split(' '));
        Assert.Equal([true, true, false], keys.Select(key => key == keys.First()));
    }

    [Fact]
    public async Task Move_of_a_tenant_is_repeated_with_its_key_when_its_node_fails()
    {
        var keys = new ConcurrentQueue<string>();
        await using var balancer = await PreparedNode.StartAsync(http =>
        {
            keys.Enqueue(http.Request.Headers["Idempotency-Key"].ToString());
            http.Response.StatusCode = keys.Count == 2 ? 502 : 204;
            if (keys.Count == 1)
            {
                http.Abort();
            }

            return Task.CompletedTask;
        });
        using var geo = new Geo(balancer.Url);
        var outcome = await geo.RunAsync(["tenant", "move", "shop.t", "a", "--to", "us-west1"]);
        Assert.True(outcome.Code == ExitCodes.Done, outcome.ToString());
        Assert.Equal((3, 1), (keys.Count, keys.Distinct().Count()));
    }

    [Fact]
    public async Task Later_refusal_does_not_hide_an_unknown_outcome()
    {
        var requests = 0;
        await using var node = await PreparedNode.StartAsync(http => Interlocked.Increment(ref requests) switch
        {
            1 => RefuseAsync(http, 504, "commit-outcome-unknown"),
            2 => RefuseAsync(http, 503, "quorum-unavailable"),
            _ => RefuseAsync(http, 422, "goal-cannot-be-met"),
        });
        using var geo = new Geo(node.Url);
        var errors = await geo.FailAsync(ExitCodes.Failed, "db", "create", "shop", "us-east1");
        Assert.Contains("geo: commit-outcome-unknown\n", errors, StringComparison.Ordinal);
        Assert.Equal(3, requests);
    }

    [Fact]
    public async Task Refusal_by_the_next_node_does_not_hide_a_lost_answer()
    {
        await using var lost = await PreparedNode.StartAsync(static http =>
        {
            http.Abort();
            return Task.CompletedTask;
        });
        await using var next = await PreparedNode.StartAsync(static http => RefuseAsync(http, 503, "quorum-unavailable"));
        using var geo = new Geo(url: null);
        var errors = await geo.FailAsync(
            ExitCodes.NoAnswer, "row", "delete", "shop.t", "a", "--idempotency-key", "k", "--url", lost.Url, "--url", next.Url);
        Assert.Contains($"may have taken effect, but no answer came from {lost.Url}", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_without_a_key_is_sent_once_when_its_answer_is_lost()
    {
        var requests = 0;
        await using var node = await PreparedNode.StartAsync(http =>
        {
            Interlocked.Increment(ref requests);
            http.Abort();
            return Task.CompletedTask;
        });
        using var geo = new Geo(url: null);
        var errors = await geo.FailAsync(ExitCodes.NoAnswer, "row", "delete", "shop.t", "a", "--url", node.Url, "--url", $"{node.Url}/b");
        Assert.Contains("may have taken effect", errors, StringComparison.Ordinal);
        Assert.Equal(1, requests);
    }

    [Fact]
    public async Task Advice_for_a_missing_table_never_lacks_the_database()
    {
        await using var node = await PreparedNode.StartAsync(static async http =>
        {
            (http.Response.StatusCode, http.Response.ContentType) = (404, "application/problem+json");
            await http.Response.WriteAsync("""{"code":"table-not-found","detail":"no table"}""", http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var errors = await geo.FailAsync(ExitCodes.Failed, "backup", "create", "shop", "local/monday", "--table", "t");
        Assert.Contains("next: geo db list\n", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Advice_after_many_refused_rows_keeps_to_the_chosen_lines()
    {
        await using var node = await PreparedNode.StartAsync(static request => Results(request, [.. Enumerable.Repeat(Refused, 20)]));
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\n" + string.Concat(Enumerable.Range(2, 50).Select(static line => $"{line},1\n")));
        var errors = await geo.FailAsync(ExitCodes.Failed, "import", "shop.t", file, "--lines", "11-30,40");
        Assert.Matches("--lines 11,12,[0-9,]*,30\\s", errors);
    }

    [Fact]
    public async Task Advice_after_a_wrong_line_keeps_to_the_chosen_lines()
    {
        await using var node = await PreparedNode.StartAsync(static async http =>
        {
            var isWrite = http.Request.Method == "POST";
            http.Response.StatusCode = isWrite ? 400 : 200;
            http.Response.ContentType = isWrite ? "application/problem+json" : "application/json";
            await http.Response.WriteAsync("""{"code":"wrong-type","detail":"wrong","field":"writes[1].row.n"}""", http.RequestAborted);
        });
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\na,1\nb,1\nc,1\nd,1\n");
        Assert.Matches("line 4 is wrong(.|\n)*--lines 3-4\\s", await geo.FailAsync(
            ExitCodes.Failed, "import", "shop.t", file, "--lines", "3-4"));
    }

    [Fact]
    public async Task Increment_by_null_is_refused_before_anything_is_written()
    {
        await using var node = await PreparedNode.StartAsync(static request => Results(request, Written, Written));
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\na,1\nb,\n");
        Assert.Matches("nothing was written(.|\n)*line 3: increment", await geo.FailAsync(
            ExitCodes.Usage, "import", "shop.t", file, "--mode", "increment"));
    }

    [Fact]
    public async Task Pipe_is_imported_like_a_file()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no files for pipes");
        await using var node = await PreparedNode.StartAsync(static request => Results(request, Written));
        using var geo = new Geo(node.Url);
        await using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        await using var reader = new AnonymousPipeClientStream(PipeDirection.In, writer.ClientSafePipeHandle);
        await writer.WriteAsync("id,n\na,1\n"u8.ToArray(), Cancellation);
        await writer.DisposeAsync();
        var outcome = await geo.RunAsync(["import", "shop.t", $"/dev/fd/{reader.SafePipeHandle.DangerousGetHandle()}"]);
        Assert.Equal((0, "1 row was written.\n"), (outcome.Code, outcome.Errors));
    }

    [Fact]
    public async Task Export_ends_quietly_when_the_reader_of_its_output_has_gone()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "only Unix reports a broken pipe");
        const string Row = """{"id":"a","n":1}""";
        var page = "{\"rows\":[" + string.Join(',', Enumerable.Repeat("{\"row\":" + Row + "}", 10_000)) + "],\"next\":\"more\"}";
        await using var node = await PreparedNode.StartAsync(_ => page);
        var program = Path.Combine(AppContext.BaseDirectory, "OrleansGeo.Cli.dll");
        using var export = Process.Start(new ProcessStartInfo("dotnet", [program, "export", "shop.t", "--url", node.Url])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        try
        {
            Assert.Equal(Row, await export.StandardOutput.ReadLineAsync(Cancellation));
            export.StandardOutput.Close();
            await export.WaitForExitAsync(Cancellation);
            Assert.Empty(await export.StandardError.ReadToEndAsync(Cancellation));
        }
        finally
        {
            export.Kill();
        }
    }

    [Fact]
    public async Task Writes_that_were_left_behind_are_listed_on_all_pages()
    {
        await using var node = await PreparedNode.StartAsync(static request => request.Query["page"] == "2"
            ? """{"rows":[{"table":"shop.t","key":"b","node":"n2","version":"6"}],"next":null}"""
            : """{"rows":[{"table":"shop.t","key":"a","node":"n1","version":"5","row":{"id":"a"}}],"next":"2"}""");
        using var geo = new Geo(node.Url);
        var lines = (await geo.OkAsync("ops", "left-behind", "op-1")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(3, lines.Length);
        Assert.Matches("^table +key +node +version +row", lines[0]);
        Assert.Matches("""^shop.t +a +n1 +5 +{"id":"a"}""", lines[1]);
        Assert.Matches("^shop.t +b +n2 +6 +deleted", lines[2]);
    }

    [Fact]
    public async Task Watch_leaves_a_silent_node_and_prints_one_sign_of_life()
    {
        var connections = 0;
        await using var node = await PreparedNode.StartAsync(async http =>
        {
            var connection = Interlocked.Increment(ref connections);
            http.Response.ContentType = "text/event-stream";
            await http.Response.WriteAsync(
                Event("alive", "first") + Event("alive", "second") + Event("node", $"change {connection}"), http.RequestAborted);
            await http.Response.Body.FlushAsync(http.RequestAborted);
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ContinueWith(static _ => { }, TaskScheduler.Default);
        });
        using var geo = new Geo(node.Url) { Time = new FastTime() };
        using var stop = new CancellationTokenSource();
        var outcome = await geo.RunAsync(["watch"], onText: text => _ = text.Contains("change", StringComparison.Ordinal)
            && !text.Contains("change 1", StringComparison.Ordinal) ? stop.CancelAsync() : null, interrupt: stop);
        Assert.Matches("first(.|\n)*change [2-9]", outcome.Output);
        Assert.DoesNotContain("second", outcome.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_that_a_shell_would_expand_are_not_completed()
    {
        const string Databases = """{"databases":[{"name":"shop"},{"name":"$(date)"},{"name":"a b"}]}""";
        await using var node = await PreparedNode.StartAsync(static _ => Databases);
        using var geo = new Geo(node.Url) { Time = new HandTime() }; // A completion that takes longer than a second is empty.
        Assert.Equal("shop\n", await geo.OkAsync("complete", "geo db show "));
    }

    private static Task RefuseAsync(HttpContext http, int status, string code)
    {
        (http.Response.StatusCode, http.Response.ContentType) = (status, "application/problem+json");
        return http.Response.WriteAsync($$"""{"code":"{{code}}","detail":"{{code}}"}""", http.RequestAborted);
    }

    private static string Event(string kind, string text) =>
        $$"""event: {{kind}}{{"\n"}}data: {"at":"2026-01-01T00:00:00Z","kind":"{{kind}}","text":"{{text}}"}{{"\n\n"}}""";

    private static string Results(HttpRequest request, params string[] results) =>
        request.Method == "POST" ? $$"""{"results":[{{string.Join(',', results)}}]}""" : """{"rows":[]}""";
}
