using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Api.Access;

namespace OrleansGeo.Tests.Api.Files;

public sealed class ExportEndpointTests
{
    private const string Export = $"{FileApi.Tables}/pair/rows:export";

    [Theory]
    [InlineData("", "*/*", "application/x-ndjson", "{\"a\":\"k\",\"b\":0,\"v\":\"v\"}\n")]
    [InlineData("", "text/csv", "text/csv; charset=utf-8", "a,b,v\nk,0,v\n")]
    [InlineData("", "application/json", "application/json", "[\n{\"a\":\"k\",\"b\":0,\"v\":\"v\"}\n]\n")]
    [InlineData("format=tsv&bom=true", "*/*", "text/tab-separated-values; charset=utf-8", "\uFEFFa\tb\tv\nk\t0\tv\n")]
    [InlineData("format=csv&columns=v,b&where=b%3E0", "*/*", "text/csv; charset=utf-8", "v,b\n")]
    public async Task Format_follows_the_parameter_or_Accept(string query, string accept, string mediaType, string text)
    {
        await using var api = await ApiFixture.StartAsync();
        await api.ImportAsync("pair", FileApi.Pairs(1));
        var reply = (await api.SendAsync("GET", $"{Export}?{query}", null as string, ("Accept", accept))).Is(200);
        Assert.Equal((mediaType, text), (reply.ContentType, reply.Text));
        Assert.NotEmpty(reply.Headers["Geo-Read-Timestamp"].ToString());
    }

    [Fact]
    public async Task Wrong_requests_are_refused_before_the_file_begins()
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.SendAsync("GET", $"{Export}?format=xlsx")).IsProblem(400, "bad-parameter", "format");
        (await api.SendAsync("GET", $"{Export}?limit=5")).IsProblem(400, "unknown-parameter", "limit");
        (await api.SendAsync("GET", $"{Export}?where=v=Oslo%20or%20v=Rome")).IsProblem(400, "ambiguous-condition", "where");
        (await api.SendAsync("GET", $"{Export}?columns=none")).Is(422);
        (await api.SendAsync("GET", $"{FileApi.Tables}/none/rows:export")).Is(404);
    }

    [Fact]
    public async Task Writes_during_an_export_are_not_in_it()
    {
        await using var api = await StartAsync(static async (store, table) =>
        {
            var write = new RowWrite(WriteKind.Delete, [Datum.FromString("k"), Datum.FromInt64(2)], [], Precondition.None);
            await store.WriteRowAsync(table, write, RequestOptions.Default, default);
            return null;
        });
        Assert.Equal(FileApi.Pairs(3), await api.ExportAsync("pair"));
        Assert.Equal(FileApi.Pairs(2), await api.ExportAsync("pair"));
    }

    [Theory]
    [InlineData(GeoErrorKind.QuorumUnavailable, true)]
    [InlineData(GeoErrorKind.TooOld, false)]
    public async Task Failed_page_is_repeated_or_cuts_the_connection(GeoErrorKind kind, bool isComplete)
    {
        var pages = 0;
        await using var api = await StartAsync((_, _) => Task.FromResult(pages++ == 0 ? new GeoError(kind, "code", "failed") : null));
        var export = api.ExportAsync("pair");
        if (isComplete)
        {
            Assert.Equal(FileApi.Pairs(3), await export);
        }
        else
        {
            Assert.True(await Record.ExceptionAsync(() => export) is IOException or OperationCanceledException);
        }
    }

    [Fact]
    public async Task Column_that_is_replaced_during_an_export_is_not_exported_as_null()
    {
        var lookups = 0;
        await using var api = await FileApi.StartAsync(nameof(IGeoStore.GetTableAsync), (store, args) => FindAsync(store, args));
        (await api.SendAsync("GET", Export)).IsProblem(503, "table-changed", null);

        // Each lookup finds the last column with another id.
        async Task<GeoResult<TableInfo>> FindAsync(IGeoStore store, object?[] args)
        {
            var found = await store.GetTableAsync((TableRef)args[0]!, ReadBound.Strong, RequestOptions.Default, default);
            return found with { Value = found.Value! with { ColumnIds = found.Value.ColumnIds.SetItem(2, 100 + lookups++) } };
        }
    }

    [Fact]
    public async Task Files_use_the_bytes_per_second_of_their_key()
    {
        using var keys = new KeyFile();
        var limited = ("Authorization", $"Bearer {keys.Add("limited", ["admin:*"], ["bytes-per-second=1KiB"])}");
        var time = new HandTime();
        await using var api = await ApiFixture.StartAsync(
            keys.Path, keys.Add("free", "admin:*"), services: services => services.AddSingleton<TimeProvider>(time));
        (await api.ImportAsync("pair", FileApi.Pairs(300), "", limited)).Is(200);
        (await api.SendAsync("GET", Export, null as string, limited)).Is(429);
        time.Advance(TimeSpan.FromSeconds(5));
        (await api.SendAsync("GET", Export, null as string, limited)).Is(200);
        (await api.SendAsync("GET", Export, null as string, limited)).Is(429);
    }

    // The table has three rows, and each page has one. The function runs before each page but the first, and can make it fail.
    private static async Task<ApiFixture> StartAsync(Func<IGeoStore, TableRef, Task<GeoError?>> beforePage)
    {
        var api = await FileApi.StartAsync(nameof(IGeoStore.ScanAsync), (store, args) => ScanAsync(store, args));
        await api.ImportAsync("pair", FileApi.Pairs(3));
        return api;

        async Task<GeoResult<ScanPage>> ScanAsync(IGeoStore store, object?[] args)
        {
            var (table, scan) = ((TableRef)args[0]!, (ScanRequest)args[1]!);
            return scan.PageToken is not null && await beforePage(store, table) is { } error
                ? new(null, error, ResponseMeta.Local())
                : await store.ScanAsync(table, scan with { Limit = 1 }, (ReadBound)args[2]!, (RequestOptions)args[3]!, default);
        }
    }
}
