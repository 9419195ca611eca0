using System.Net;
using System.Text.Json;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The commands of geo on a running cluster: each one with its main result.</summary>
public sealed class CommandTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>, IDisposable
{
    private readonly Geo _geo = new(nodes.Url.AbsoluteUri);

    public void Dispose() => _geo.Dispose();

    [Fact]
    public async Task Databases_are_created_shown_changed_and_dropped()
    {
        var created = await _geo.OkAsync("db", "create", "store", "us-east1", "europe-west1", "--survive", "zone");
        Assert.Contains("us-east1, europe-west1", created, StringComparison.Ordinal);
        Assert.Contains("store", await _geo.OkAsync("db", "list"), StringComparison.Ordinal);
        await _geo.OkAsync("db", "add-region", "store", "us-west1", "--wait");
        await _geo.OkAsync("db", "change", "store", "--survive", "region", "--wait");
        using var shown = JsonDocument.Parse(await _geo.OkAsync("db", "show", "store", "-o", "json"));
        Assert.Equal("region", shown.RootElement.GetProperty("survive").GetString());
        await _geo.OkAsync("db", "change", "store", "--survive", "zone", "--wait");
        await _geo.OkAsync("db", "drop-region", "store", "us-west1", "--wait");
        await _geo.OkAsync("db", "drop", "store");
        Assert.DoesNotContain("store", await _geo.OkAsync("db", "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tables_are_created_shown_changed_and_dropped()
    {
        await CreateAsync("tables");
        Assert.Matches("paid +bool +no +false", await _geo.OkAsync(
            "table", "create", "tables.orders", "id:string", "total:int64", "paid:bool:required=false", "--locality", "global"));
        Assert.Matches("orders +id +global", await _geo.OkAsync("table", "list", "tables"));
        Assert.Matches("note +string", await _geo.OkAsync("table", "change", "tables.orders", "--add-column", "note:string"));
        await _geo.OkAsync("table", "change", "tables.orders", "--home", "europe-west1", "--wait");
        await _geo.OkAsync("table", "add-index", "tables.orders", "byTotal", "total", "--storing", "paid", "--wait");
        var shown = await _geo.OkAsync("table", "show", "tables.orders");
        Assert.Contains("regional in europe-west1", shown, StringComparison.Ordinal);
        Assert.Matches("byTotal +total +no +paid +ready", shown);
        await _geo.OkAsync("table", "drop-index", "tables.orders", "byTotal", "--wait");
        await _geo.OkAsync("table", "drop", "tables.orders");
        Assert.DoesNotContain("orders", await _geo.OkAsync("table", "list", "tables"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dropped_database_is_brought_back()
    {
        await CreateAsync("undone");
        await _geo.OkAsync("table", "create", "undone.orders", "id:string");
        await _geo.OkAsync("db", "drop", "undone", "--cascade");
        Assert.Matches("undone +undone@.* orders", await _geo.OkAsync("db", "dropped"));
        Assert.Matches("tables +orders", await _geo.OkAsync("db", "undrop", "undone", "--as", "redone"));
    }

    [Fact]
    public async Task Columns_are_changed_and_a_dropped_table_is_brought_back()
    {
        await CreateAsync("altered");
        await _geo.OkAsync("table", "create", "altered.orders", "id:string", "total:int64", "paid:bool", "note:string");
        Assert.Matches("paid +bool +yes +true", await ChangeAsync("paid", "--default", "true"));
        Assert.Contains("decimal (formerly int64)", await ChangeAsync("total", "--type", "decimal"), StringComparison.Ordinal);
        Assert.Contains("sum (formerly total)", await ChangeAsync("total", "--name", "sum"), StringComparison.Ordinal);
        await ChangeAsync("paid", "--required", "--wait");
        await _geo.OkAsync("table", "drop", "altered.orders");
        Assert.Matches("orders +orders@", await _geo.OkAsync("table", "dropped", "altered"));
        Assert.Matches("paid +bool +no +true", await _geo.OkAsync("table", "undrop", "altered.orders", "--as", "sales"));
        Assert.DoesNotContain("note", await _geo.OkAsync("table", "drop-column", "altered.sales", "note"), StringComparison.Ordinal);

        Task<string> ChangeAsync(params string[] change) => _geo.OkAsync(["table", "change-column", "altered.orders", .. change]);
    }

    [Fact]
    public async Task A_table_sets_how_long_its_versions_are_kept()
    {
        await CreateAsync("kept");
        Assert.Matches("keep versions +90 minutes", await _geo.OkAsync("table", "create", "kept.t", "a:string", "--keep-versions", "90m"));
        await _geo.OkAsync("table", "keep-versions", "kept.t", "7d");
        Assert.Contains("kept for 7 days", await _geo.OkAsync("table", "keep-versions", "kept.t"), StringComparison.Ordinal);
        await _geo.FailAsync(ExitCodes.Usage, "table", "keep-versions", "kept.t", "600");
        await _geo.FailAsync(ExitCodes.Usage, "table", "keep-versions", "kept.t", "1h", "--default");
        Assert.Contains("of the nodes", await _geo.OkAsync("table", "keep-versions", "kept.t", "--default"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rows_expire_and_are_deleted_by_prefix_and_conditions()
    {
        await CreateAsync("expiry");
        Assert.Matches("rows expire +7200 seconds after the last write", await _geo.OkAsync(
            "table", "create", "expiry.t", "a:string", "b:int64", "until:timestamp", "--key", "a,b", "--expire-after", "2h"));
        Assert.Contains("at until", await _geo.OkAsync("table", "expiry", "expiry.t", "--column", "until"), StringComparison.Ordinal);
        foreach (var (a, b, year) in new[] { ("x", "1", 2999), ("x", "2", 2999), ("xx", "2", 2999), ("y", "3", 2001) })
        {
            await _geo.OkAsync("row", "put", "expiry.t", a, b, $"until={year}-01-01T00:00:00Z");
        }

        await _geo.OkAsync("table", "delete-rows", "expiry.t", "--prefix", "x", "--where", "(b>1 or until is null)", "--wait");
        Assert.Matches(@"^a +b\s+x +1\s+xx +2\s*$", await _geo.OkAsync("scan", "expiry.t", "--columns", "a,b"));
        await _geo.FailAsync(ExitCodes.Usage, "table", "delete-rows", "expiry.t");
        await _geo.FailAsync(ExitCodes.Usage, "table", "expiry", "expiry.t", "--after", "10");
        Assert.Contains("never expire", await _geo.OkAsync("table", "expiry", "expiry.t", "--never"), StringComparison.Ordinal);
        await _geo.OkAsync("table", "delete-rows", "expiry.t", "--all", "--wait");
        Assert.Empty(await _geo.OkAsync("scan", "expiry.t"));
    }

    [Fact]
    public async Task Rows_are_written_by_the_types_of_their_columns()
    {
        await CreateAsync("rows");
        await _geo.OkAsync(
            "table", "create", "rows.users", "name:string", "year:int64", "note:string", "price:decimal", "--key", "name,year");
        await _geo.OkAsync("row", "put", "rows.users", "..", "1815", "note=a=b", "price=12.50");
        Assert.Equal(
            """{"name":"..","year":1815,"note":"a=b","price":"12.50"}""" + Environment.NewLine,
            await _geo.OkAsync("row", "get", "rows.users", "..", "1815", "-o", "json"));
        await _geo.OkAsync("row", "patch", "rows.users", "..", "1815", "note:=null");
        await _geo.OkAsync("row", "increment", "rows.users", "..", "1815", "price=0.25", "--idempotency-key", "one");
        await _geo.OkAsync("row", "increment", "rows.users", "..", "1815", "price=0.25", "--idempotency-key", "one");
        Assert.Matches("price +12.75", await _geo.OkAsync("row", "get", "rows.users", "..", "1815"));
        Assert.Contains("has version", await _geo.FailAsync(
            ExitCodes.Failed, "row", "put", "rows.users", "..", "1815", "note=x", "--if-absent"), StringComparison.Ordinal);
        await _geo.OkAsync("row", "delete", "rows.users", "..", "1815");
        Assert.Contains("next: geo scan rows.users", await _geo.FailAsync(
            ExitCodes.Failed, "row", "get", "rows.users", "..", "1815"), StringComparison.Ordinal);
        await _geo.OkAsync("table", "show", "rows.users"); // The key ".." is no way to its table.
    }

    [Fact]
    public async Task Scans_list_rows_and_say_when_there_are_more()
    {
        await CreateAsync("scans");
        await _geo.OkAsync("table", "create", "scans.t", "id:int64", "text:string");
        foreach (var id in Enumerable.Range(1, 3))
        {
            await _geo.OkAsync("row", "put", "scans.t", $"{id}", "text=\e[31m\n");
        }

        var part = await _geo.RunAsync(["scan", "scans.t", "--limit", "2", "--desc"]);
        Assert.Matches(@"^id +text\s+3 +\\u001b\[31m\\n\s+2 ", part.Output);
        Assert.Contains("--all", part.Errors, StringComparison.Ordinal);
        Assert.Equal(4, (await _geo.OkAsync("scan", "scans.t", "--all")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Matches(@"^id\s+2\s+$", await _geo.OkAsync("scan", "scans.t", "--where", "id=2", "--columns", "id"));
    }

    [Fact]
    public async Task Transactions_are_executed_and_explained()
    {
        await CreateAsync("txns");
        await _geo.OkAsync("table", "create", "txns.t", "id:string", "n:int64");
        var file = _geo.File("move.json", """
            {"reads": [{"table": "t", "key": ["a"]}], "writes": [{"op": "insert", "table": "t", "key": ["a"], "row": {"n": 1}}]}
            """);
        Assert.Contains("what", await _geo.OkAsync("explain", "txn", "txns", file), StringComparison.Ordinal);
        Assert.Contains("does not exist", await _geo.OkAsync("txn", "txns", file, "--idempotency-key", "move"), StringComparison.Ordinal);
        Assert.Matches("n +1", await _geo.OkAsync("row", "get", "txns.t", "a"));
        foreach (var command in new string[][] { ["row", "get", "txns.t", "a"], ["row", "put", "txns.t", "a", "n=2"], ["scan", "txns.t"] })
        {
            Assert.Matches("round trips +[0-9]", await _geo.OkAsync(["explain", .. command]));
        }

        Assert.Matches("n +1", await _geo.OkAsync("row", "get", "txns.t", "a"));
    }

    [Fact]
    public async Task Missing_argument_is_named() =>
        Assert.Contains("DATABASE is missing", await _geo.FailAsync(ExitCodes.Usage, "table", "list"), StringComparison.Ordinal);

    [Fact]
    public async Task Nodes_ranges_survival_and_operations_are_listed()
    {
        Assert.Matches("n9 +europe-west1 +[a-z0-9-]+ +live", await _geo.OkAsync("nodes"));
        Assert.Matches("n9 .* draining", await _geo.OkAsync("nodes", "drain", "n9"));
        var undrained = await _geo.OkAsync("nodes", "undrain", "n9");
        Assert.Matches("n9 .* live", undrained);
        Assert.DoesNotContain("draining", undrained, StringComparison.Ordinal);
        Assert.Contains("system", await _geo.OkAsync("ranges"), StringComparison.Ordinal);
        Assert.Matches("cluster +(yes|no)", await _geo.OkAsync("survival"));
        await CreateAsync("operations");
        using var begun = JsonDocument.Parse(await _geo.OkAsync("db", "change", "operations", "--survive", "zone", "-o", "json"));
        var id = begun.RootElement.GetProperty("id").GetString()!;
        Assert.Matches("state +done", await _geo.OkAsync("ops", "wait", id));
        Assert.Contains(id, await _geo.OkAsync("ops", "list"), StringComparison.Ordinal);
        Assert.Contains(id, await _geo.OkAsync("ops", "show", id), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Curl_option_prints_the_request_that_would_be_sent()
    {
        await CreateAsync("curls");
        await _geo.OkAsync("table", "create", "curls.t", "id:string", "n:int64");
        var line = CurlLine.Parse((await _geo.OkAsync("row", "put", "curls.t", "é/x", "n=1", "--curl")).TrimEnd());
        await _geo.FailAsync(ExitCodes.Failed, "row", "get", "curls.t", "é/x"); // Nothing was sent.
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = line.ToRequest();
        using var reply = await http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Created, reply.StatusCode);
        Assert.Matches("n +1", await _geo.OkAsync("row", "get", "curls.t", "é/x"));
        var decommission = await _geo.OkAsync("nodes", "decommission", "n9", "--curl");
        Assert.EndsWith("/v1/nodes/n9/decommission'\n", decommission, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verbose_option_tells_the_round_trips_between_regions()
    {
        await CreateAsync("far");
        await _geo.OkAsync("table", "create", "far.t", "id:string", "--home", "europe-west1");
        await _geo.OkAsync("row", "put", "far.t", "a");
        var read = await _geo.RunAsync(["row", "get", "far.t", "a", "-v"]);
        Assert.Matches("(no|[0-9]+) round trips? between regions", read.Errors);
        Assert.Matches("^id +a\\s+$", read.Output);
    }

    [Fact]
    public async Task Next_node_is_called_when_the_first_refuses_the_connection()
    {
        var closed = $"http://127.0.0.1:{FreePorts.Next()}";
        Assert.Contains("n1", await _geo.OkAsync("nodes", "--url", closed, "--url", nodes.Url.AbsoluteUri), StringComparison.Ordinal);
        Assert.Contains("no node answered", await _geo.FailAsync(ExitCodes.NoAnswer, "nodes", "--url", closed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_prints_changes_until_it_is_interrupted()
    {
        using var stop = new CancellationTokenSource();
        var (hasBegun, hasChanged) = (new TaskCompletionSource(), new TaskCompletionSource());
        var watched = _geo.RunAsync(["watch"], onText: Hear, interrupt: stop);
        await Task.WhenAny(hasBegun.Task, watched);
        await _geo.OkAsync("nodes", "drain", "n8");
        await Task.WhenAny(hasChanged.Task, watched);
        await _geo.OkAsync("nodes", "undrain", "n8");
        await stop.CancelAsync();
        var outcome = await watched;
        Assert.Equal(ExitCodes.Interrupted, outcome.Code);
        Assert.Contains("n8", outcome.Output, StringComparison.Ordinal);

        void Hear(string text)
        {
            _ = text.Contains(" of 9 nodes", StringComparison.Ordinal) ? hasBegun.TrySetResult()
                : text.Contains("n8", StringComparison.Ordinal) && hasChanged.TrySetResult();
        }
    }

    [Fact]
    public async Task Names_of_databases_and_tables_are_completed()
    {
        await CreateAsync("complete-me");
        await _geo.OkAsync("table", "create", "complete-me.users", "id:string");

        // A completion that takes longer than a second is empty, so its clock is stopped.
        using var geo = new Geo(nodes.Url.AbsoluteUri) { Time = new HandTime() };
        Assert.Equal("complete-me\n", await geo.OkAsync("complete", "geo db show comp"));
        Assert.Equal("complete-me.users\n", await geo.OkAsync("complete", "./geo row get complete-me."));
    }

    private Task<string> CreateAsync(string database) =>
        _geo.OkAsync("db", "create", database, "us-east1", "us-west1", "europe-west1", "--survive", "region");
}
