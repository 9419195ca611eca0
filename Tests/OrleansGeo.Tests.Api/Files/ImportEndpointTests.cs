using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Files;
using OrleansGeo.Tests.Api.Access;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>The writes and reports of imports. <c>OrleansGeo.Tests.Files</c> has the rules by which files are read.</summary>
public sealed class ImportEndpointTests
{
    private const string Import = $"{FileApi.Tables}/pair/rows:import";
    private const string Empty = "a,b,v\n";

    private static readonly GeoError s_unknown = new(GeoErrorKind.OutcomeUnknown, "commit-outcome-unknown", "no answer");

    [Fact]
    public async Task Failed_rows_are_reported_in_order_and_the_others_are_written()
    {
        await using var api = await ApiFixture.StartAsync();
        var reply = await api.ImportAsync("pair", "A;B;V\nx;1;first\nx;1;again\nx;two;\ny;2;\"\"\n", "mode=insert");
        Assert.Equal((4, 2, 2, 2), reply.Counts());
        Assert.Equal(
            ["3  row-exists", "4 b unreadable-row"],
            reply.Json.GetProperty("failures").EnumerateArray()
                .Select(static one => $"{one.GetProperty("line")} {one.GetProperty("column")} {one.GetProperty("code")}"));
        Assert.Equal("a,b,v\nx,1,first\ny,2,\"\"\n", await api.ExportAsync("pair"));
    }

    [Fact]
    public async Task Ambiguous_last_line_refuses_the_whole_file()
    {
        await using var api = await ApiFixture.StartAsync();
        var text = FileApi.Pairs(1_500) + "k,\"2,000\",v\n";
        var reply = await api.ImportAsync("pair", text);
        reply.IsProblem(422, "ambiguous-file", "body");
        Assert.Equal(["1502", "b", "2000", "2.000", "decimal"], "line column reading1 reading2 option".Split(' ').Select(reply.Fact));
        Assert.Equal(Empty, await api.ExportAsync("pair"));
        Assert.Equal((1_501, 1_501, 1_501, 0), (await api.ImportAsync("pair", text, "decimal=point")).Counts());
    }

    [Fact]
    public async Task Import_stops_at_a_failure_on_request()
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.ImportAsync("pair", FileApi.Pairs(1_500) + "k,x,v\n", "onError=stop")).IsProblem(422, "unreadable-row", "body");
        Assert.Equal(Empty, await api.ExportAsync("pair"));
        await api.ImportAsync("pair", "a,b\nk,5\n");
        var reply = await api.ImportAsync("pair", FileApi.Pairs(2_500), "onError=stop&mode=insert");
        Assert.Equal((409, "7", "999"), (reply.Status, reply.Fact("line"), reply.Fact("written")));
        Assert.EndsWith("k,999,v\n", await api.ExportAsync("pair"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_report_is_bounded_and_the_stream_has_every_failure()
    {
        await using var api = await ApiFixture.StartAsync();
        var text = Empty + string.Concat(Enumerable.Repeat("k,x,v\n", 1_200)) + "k,1,v\n";
        var report = await api.ImportAsync("pair", text);
        Assert.Equal((1_200, ImportReport.FailuresMax), (report.Counts().Failed, report.Json.GetProperty("failures").GetArrayLength()));
        var lines = (await api.ImportAsync("pair", text, "", ("Accept", "application/x-ndjson"))).Is(200).Lines();
        Assert.Equal(
            [new("failure", 1_200), new("progress", 2), new KeyValuePair<string, int>("report", 1)],
            lines.CountBy(static line => line.EnumerateObject().Single().Name));
        Assert.Equal(1, lines[^1].GetProperty("report").GetProperty("written").GetInt32());
    }

    [Fact]
    public async Task Dry_run_proposes_a_table_and_creates_it_on_request()
    {
        await using var api = await ApiFixture.StartAsync();
        const string Text = "Zip Code;Price\n007;1,50\n";
        (await api.ImportAsync("new", Text)).Is(404);
        var reply = await api.ImportAsync("new", Text, "dryRun=true");
        Assert.Equal((1, 0, 0, 0), reply.Counts());
        Assert.Equal("""[{"Zip_Code":"007","Price":"1.50"}]""", reply.Json.GetProperty("preview").GetRawText());
        Assert.Equal(
            """{"state":"proposed","columns":[{"name":"Zip_Code","type":"string","source":"Zip Code","rowsWithout":0,"required":true},"""
            + """{"name":"Price","type":"decimal","source":"Price","rowsWithout":0,"required":false}],"primaryKey":["Zip_Code"]}""",
            reply.Json.GetProperty("table").GetRawText());
        (await api.SendAsync("GET", $"{FileApi.Tables}/new")).Is(404);
        (await api.ImportAsync("new", Text, "dryRun=true&create=true")).Is(200);
        Assert.Equal("Zip_Code,Price\n", await api.ExportAsync("new"));
        Assert.Equal((2, 1, 1, 1), (await api.ImportAsync("new", Text + "007;2\n", "create=true")).Counts());
    }

    [Fact]
    public async Task Creating_a_table_needs_the_right_to_administrate()
    {
        using var keys = new KeyFile();
        var writer = ("Authorization", $"Bearer {keys.Add("writer", "write:geo")}");
        await using var api = await ApiFixture.StartAsync(keys.Path, keys.Add("admin", "admin:*"));
        (await api.ImportAsync("new", "id\n1\n", "create=true", writer)).IsProblem(403, "not-allowed", "Authorization");
        (await api.ImportAsync("new", "id\n1\n", "dryRun=true", writer)).Is(200);
        (await api.SendAsync("GET", $"{FileApi.Tables}/new")).Is(404);
        Assert.Equal(1, (await api.ImportAsync("new", "id\n1\n", "create=true")).Counts().Written);
    }

    [Fact]
    public async Task Form_of_a_foreign_page_cannot_import()
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.ImportAsync("pair", FileApi.Pairs(1), "", ("Origin", "https://other.example"))).IsProblem(403, "foreign-page", "Origin");
        Assert.Equal(Empty, await api.ExportAsync("pair"));
    }

    [Fact]
    public async Task Wrong_requests_say_what_is_wrong()
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.ImportAsync("pair", Empty, "decimal=dot")).IsProblem(400, "bad-parameter", "decimal");
        (await api.ImportAsync("pair", Empty, "onError=x")).IsProblem(400, "bad-parameter", "onError");
        (await api.ImportAsync("pair", "")).IsProblem(400, "body-expected", "body");
        (await api.ImportAsync("pair", "a,b,w\n")).IsProblem(422, "unknown-column", "body");
        (await api.ImportAsync("/v1/databases/none/tables/t", Empty, "dryRun=true")).Is(404);
        (await api.SendAsync("POST", Import, Empty, ("Content-Type", "multipart/form-data; boundary=x")))
            .IsProblem(415, "unsupported-media-type", "Content-Type");
        (await api.ImportAsync("pair", Empty, "", ("Content-Encoding", "lz4"))).IsProblem(415, "unsupported-encoding", "Content-Encoding");
    }

    [Fact]
    public async Task Charset_of_the_request_is_the_encoding()
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.SendAsync("POST", Import, [.. "a,b\n"u8, 0xE8, .. ",1"u8], ("Content-Type", "text/csv; charset=windows-1250"))).Is(200);
        Assert.Equal("a,b,v\nč,1,\n", await api.ExportAsync("pair"));
    }

    [Fact]
    public async Task Compressed_file_that_is_cut_off_writes_nothing()
    {
        await using var api = await ApiFixture.StartAsync();
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            await gzip.WriteAsync(Encoding.UTF8.GetBytes(FileApi.Pairs(500)), TestContext.Current.CancellationToken);
        }

        (await api.SendAsync("POST", Import, packed.ToArray()[..^100], ("Content-Encoding", "gzip")))
            .IsProblem(400, "bad-encoding", "body");
        Assert.Equal(Empty, await api.ExportAsync("pair"));
        Assert.Equal(500, (await api.SendAsync("POST", Import, packed.ToArray(), ("Content-Encoding", "gzip"))).Counts().Written);
    }

    [Fact]
    public async Task File_that_the_disk_cannot_hold_is_refused()
    {
        var folder = Directory.CreateTempSubdirectory();
        await using var api = await ApiFixture.StartAsync(
            services: services => services.AddSingleton(new ImportFolder(folder.FullName) { FreeBytesMin = 0 }));
        var content = Encoding.UTF8.GetBytes(FileApi.Pairs(1) + new string('\n', 1_200_000));
        var http = await api.Server.SendAsync(
            context =>
            {
                (context.Request.Method, context.Request.Path) = ("POST", Import);
                (context.Request.Body, context.Request.ContentLength) = (new MemoryStream(content), long.MaxValue);
            },
            TestContext.Current.CancellationToken);
        Assert.Equal(StatusCodes.Status507InsufficientStorage, http.Response.StatusCode);
        Assert.Equal(1, (await api.SendAsync("POST", Import, content)).Counts().Written);
        folder.Delete(); // Fails if a file is left.
    }

    [Fact]
    public async Task Last_line_with_a_key_wins_although_earlier_writes_are_repeated()
    {
        // In the first attempt of each batch, the first write is not executed and the others are.
        var seen = new HashSet<string>();
        await using var api = await FileApi.StartAsync(nameof(IGeoStore.ImportRowsAsync), (store, args) => WriteAsync(store, args));
        Assert.Equal((4, 4, 2, 0), (await api.ImportAsync("pair", "a,b,v\nk,1,old\nk,2,other\nk,1,newer\nk,1,last\n")).Counts());
        Assert.Equal("a,b,v\nk,1,last\nk,2,other\n", await api.ExportAsync("pair"));

        async Task<GeoResult<ImportedRows>> WriteAsync(IGeoStore store, object?[] args)
        {
            var (options, results) = ((RequestOptions)args[2]!, new List<GeoResult<WriteResult>>());
            foreach (var (at, write) in ((ImmutableArray<RowWrite>)args[1]!).Index())
            {
                var own = options with { IdempotencyKey = $"{options.IdempotencyKey}-{at}" };
                results.Add(at == 0 && seen.Add(options.IdempotencyKey!)
                    ? new(null, s_unknown, ResponseMeta.Local())
                    : await store.WriteRowAsync((TableRef)args[0]!, write, own, default));
            }

            return ImportedRows.Of(new(new([.. results]), null, ResponseMeta.Local()));
        }
    }

    [Theory]
    [InlineData(GeoErrorKind.OutcomeUnknown, 504, 2)]
    [InlineData(GeoErrorKind.QuorumUnavailable, 507, 2)]
    [InlineData(GeoErrorKind.StorageFull, 507, 1)]
    public async Task Full_disk_stops_an_import_without_hiding_an_unknown_outcome(GeoErrorKind first, int status, int attempts)
    {
        var calls = 0;
        await using var api = await FileApi.StartAsync(nameof(IGeoStore.ImportRowsAsync), (_, _) => Task.FromResult(
            new GeoResult<ImportedRows>(
                null, new(++calls == 1 ? first : GeoErrorKind.StorageFull, "code", "detail"), ResponseMeta.Local())));
        var reply = await api.ImportAsync("city", "name,pop\nRome,1\n");
        Assert.Equal((status, attempts), (reply.Status, calls));
    }

    [Fact]
    public async Task Import_that_needs_an_upgrade_stops_at_its_first_line()
    {
        await using var api = await FileApi.StartAsync(nameof(IGeoStore.ImportRowsAsync), static (_, _) => Task.FromResult(
            new GeoResult<ImportedRows>(null, new(GeoErrorKind.Unprocessable, "upgrade-needed", "detail"), ResponseMeta.Local())));
        var reply = await api.ImportAsync("city", "name,pop\nRome,1\nOslo,2\n");
        Assert.Equal(422, reply.Status);
        Assert.Equal(("2", "0", "0"), (reply.Fact("line"), reply.Fact("written"), reply.Fact("failed")));
    }

    [Fact]
    public async Task Import_with_an_unknown_outcome_stops_and_its_repetition_counts_once()
    {
        var isLost = false;
        await using var api = await FileApi.StartAsync(nameof(IGeoStore.ImportRowsAsync), (store, args) => WriteAsync(store, args));
        await api.ImportAsync("city", "name,pop\nRome,1\n");
        isLost = true;
        const string Text = "name,pop\nRome,10\nRome,100\n";
        var reply = await api.ImportAsync("city", Text, "mode=increment", ("Idempotency-Key", "k"), ("Geo-Timeout-Ms", "1"));
        Assert.Equal((504, "2", "0"), (reply.Status, reply.Fact("line"), reply.Fact("written")));
        var lines = await api.ImportAsync(
            "city", "name,pop\nOslo,x\nOslo,1\n", "mode=increment", ("Accept", "application/x-ndjson"), ("Geo-Timeout-Ms", "1"));
        Assert.Equal(504, lines.Lines()[^1].GetProperty("problem").GetProperty("status").GetInt32());
        isLost = false;
        Assert.Equal(2, (await api.ImportAsync("city", Text, "mode=increment", ("Idempotency-Key", "k"))).Counts().Written);
        Assert.Equal("pop\n111\n", await api.ExportAsync("city", "format=csv&columns=pop"));
        await api.ImportAsync("city", Text, "mode=increment");
        Assert.Equal("pop\n221\n", await api.ExportAsync("city", "format=csv&columns=pop"));

        async Task<GeoResult<ImportedRows>> WriteAsync(IGeoStore store, object?[] args)
        {
            var written = await store.ImportRowsAsync(
                (TableRef)args[0]!, (ImmutableArray<RowWrite>)args[1]!, (RequestOptions)args[2]!, default);
            return isLost ? new(null, s_unknown, written.Meta) : written;
        }
    }
}
