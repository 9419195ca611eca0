using Microsoft.AspNetCore.Http;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The order in which an import sends its batches of 1,000 rows and reports their results.</summary>
public sealed class ImportOrderTests
{
    private const string Refused =
        """{"results":[{"status":409,"problem":{"code":"unique","detail":"refused","retryable":false}}]}""";

    [Fact]
    public async Task Four_batches_are_sent_at_once_and_reported_in_the_order_of_the_file()
    {
        var fourth = new TaskCompletionSource();
        var sent = 0;
        await using var node = await StartAsync(async () =>
        {
            // The first batch is answered when four have arrived.
            var number = Interlocked.Increment(ref sent);
            if (number == 4)
            {
                fourth.SetResult();
            }

            await (number == 1 ? fourth.Task : Task.CompletedTask);
            return Refused;
        });
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\n" + string.Concat(Enumerable.Range(2, 4_500).Select(static line => $"{line},1\n")));
        var errors = await geo.FailAsync(ExitCodes.Failed, "import", "shop.t", file);
        Assert.Matches("^line 2: .*\nline 1002: .*\nline 2002: .*\nline 3002: .*\nline 4002: ", errors);
        Assert.Contains("--lines 2,1002,2002,3002,4002", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batches_that_write_the_same_row_are_sent_one_after_the_other()
    {
        var (open, most) = (0, 0);
        await using var node = await StartAsync(async () =>
        {
            most = Math.Max(most, Interlocked.Increment(ref open));
            await Task.Yield();
            Interlocked.Decrement(ref open);
            return """{"results":[]}""";
        });
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\n" + string.Concat(Enumerable.Range(0, 4_500).Select(static i => $"{i % 1_000},{i}\n")));
        await geo.OkAsync("import", "shop.t", file);
        Assert.Equal(1, most);
    }

    // The import stops at 20 refused rows, so the count shows how many batches it has sent before it read the first answer.
    [Theory]
    [InlineData("shop.t", 4)]
    [InlineData("shop.tree", 1)]
    public async Task Batches_of_a_table_that_refers_to_itself_are_sent_in_turn(string table, int batches)
    {
        var (sent, result) = (0, Refused[(Refused.IndexOf('[') + 1)..^2]);
        await using var node = await StartAsync(() =>
        {
            Interlocked.Increment(ref sent);
            return Task.FromResult($$"""{"results":[{{string.Join(',', Enumerable.Repeat(result, 20))}}]}""");
        });
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\n" + string.Concat(Enumerable.Range(0, 4_500).Select(static i => $"{i},0\n")));
        await geo.FailAsync(ExitCodes.Failed, "import", table, file);
        Assert.Equal(batches, sent);
    }

    [Theory]
    [InlineData("put", 2)]
    [InlineData("increment", 1)]
    public async Task Repeated_key_begins_a_new_batch_if_the_order_matters(string mode, int batches)
    {
        var sent = 0;
        await using var node = await StartAsync(() =>
        {
            Interlocked.Increment(ref sent);
            return Task.FromResult("""{"results":[]}""");
        });
        using var geo = new Geo(node.Url);
        await geo.OkAsync("import", "shop.t", geo.File("t.csv", "id,n\na,1\nb,1\na,2\nb,2\n"), "--mode", mode);
        Assert.Equal(batches, sent);
    }

    [Fact]
    public async Task Advice_after_a_wrong_line_leaves_out_the_batches_that_were_written_meanwhile()
    {
        var second = new TaskCompletionSource();
        var sent = 0;
        await using var node = await PreparedNode.StartAsync(async http =>
        {
            http.Response.ContentType = "application/json";
            if (http.Request.Method != "POST")
            {
                await http.Response.WriteAsync("""{"rows":[]}""", http.RequestAborted);
            }
            else if (Interlocked.Increment(ref sent) == 1)
            {
                await second.Task;
                http.Response.StatusCode = 400;
                http.Response.ContentType = "application/problem+json";
                await http.Response.WriteAsync(
                    """{"code":"wrong-type","detail":"wrong","field":"writes[1].row.n"}""", http.RequestAborted);
            }
            else
            {
                await http.Response.WriteAsync("""{"results":[]}""", http.RequestAborted);
                second.TrySetResult();
            }
        });
        using var geo = new Geo(node.Url);
        var file = geo.File("t.csv", "id,n\n" + string.Concat(Enumerable.Range(2, 9_000).Select(static line => $"{line},1\n")));
        Assert.Matches("line 3 is wrong(.|\n)*--lines 2-1001,4002-\\s", await geo.FailAsync(ExitCodes.Failed, "import", "shop.t", file));
    }

    private static Task<PreparedNode> StartAsync(Func<Task<string>> answer) => PreparedNode.StartAsync(async http =>
    {
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(http.Request.Method == "POST" ? await answer() : """{"rows":[]}""", http.RequestAborted);
    });
}
