using System.Text;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Files;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The temporary files of cursors.</summary>
[Long]
public sealed class CursorFileTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    public async Task The_file_of_a_cursor_shows_no_row_and_accepts_no_change()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        var (first, second) = (await DeclareAsync(host, client, "a", rows: 10), await DeclareAsync(host, client, "b", rows: 10));

        Assert.All([Encoding.UTF8, Encoding.Unicode], one => Assert.Equal(-1, first.ToArray().AsSpan().IndexOf(one.GetBytes("secret"))));
        Assert.NotEqual(first.ToArray(), second.ToArray());
        Assert.EndsWith("secret, FETCH 1, ready I", await client.Query("FETCH LAST a").ReadAsync(), StringComparison.Ordinal);
        second.GetBuffer()[second.Length - 100] ^= 1;
        Assert.Equal("ERROR 58030, ready I", await client.Query("FETCH LAST b").ReadAsync());
    }

    [Fact]
    public async Task The_connections_of_a_caller_have_one_share_of_the_disk()
    {
        var folder = new ImportFolder(Path.GetTempPath()) { FreeBytesMin = 0 };
        var limits = new PostgresLimits { CursorDiskShare = 9e6 / new DriveInfo(folder.Path).AvailableFreeSpace };
        await using var host = await PostgresHost.StartAsync(shop, services => services.AddSingleton(folder).AddSingleton(limits));
        await using var first = await host.ConnectAsync();
        await using var second = await host.ConnectAsync();

        Assert.Equal("DECLARE CURSOR, ready I", await first.Query(Declare("c", rows: 30)).ReadAsync());
        Assert.Equal("ERROR 53100, ready I", await second.Query(Declare("c", rows: 30)).ReadAsync());
        await first.Query("CLOSE c").ReadAsync();
        Assert.Equal("DECLARE CURSOR, ready I", await second.Query(Declare("c", rows: 30)).ReadAsync());
    }

    // Each row has about 200 kB in the file.
    private static string Declare(string name, int rows) =>
        $"DECLARE {name} CURSOR WITH HOLD FOR SELECT repeat('secret', 17000) FROM generate_series(1, {rows})";

    private static async Task<FileInMemory> DeclareAsync(PostgresHost host, RawClient client, string name, int rows)
    {
        var file = new FileInMemory();
        await client.Query("").ReadAsync();
        host.Requests.Last().Options.Link!.Port = file;
        Assert.Equal("DECLARE CURSOR, ready I", await client.Query(Declare(name, rows)).ReadAsync());
        return file;
    }

    private sealed class FileInMemory : MemoryStream, ISqlCursorPort
    {
        public bool HasPortal(string name) => false;

        public Stream CreateFile() => this;

        public bool TryReserve(long bytes) => true;

        public void Release(long bytes)
        {
        }
    }
}
