using System.Text.Json;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The commands of geo for super regions, indexes, ranges and open transactions, on a running cluster.</summary>
public sealed class MaintenanceCommandTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>, IDisposable
{
    private readonly Geo _geo = new(nodes.Url.AbsoluteUri);

    public void Dispose() => _geo.Dispose();

    [Fact]
    public async Task Super_regions_are_added_changed_and_dropped()
    {
        await CreateAsync("supers");
        await _geo.OkAsync("db", "add-super-region", "supers", "america", "us-east1", "--wait");
        await _geo.OkAsync("db", "add-super-region", "supers", "america", "us-east1", "us-west1", "--wait");
        Assert.Matches("super regions +america: us-east1, us-west1", await _geo.OkAsync("db", "show", "supers"));
        await _geo.OkAsync("db", "drop-super-region", "supers", "america", "--wait");
        Assert.DoesNotContain("america", await _geo.OkAsync("db", "show", "supers"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Index_is_verified()
    {
        await CreateAsync("verified", "id:string", "n:int64");
        await _geo.OkAsync("row", "put", "verified.t", "a", "n=1");
        await _geo.OkAsync("table", "add-index", "verified.t", "byN", "n", "--wait");
        Assert.Matches("what +compare(.|\n)*state +done", await _geo.OkAsync("table", "verify-index", "verified.t", "byN", "--wait"));
    }

    [Fact]
    public async Task Replicas_are_verified()
    {
        await CreateAsync("compared", "id:int64");
        await _geo.OkAsync("row", "put", "compared.t", "1");
        Assert.Matches("\"ranges\":1,.*\"findings\":\\[]", await _geo.OkAsync("verify-replicas", "compared.t", "-o", "json"));
        Assert.Contains("none", await _geo.FailAsync(ExitCodes.Failed, "verify-replicas", "compared.none"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Range_is_split_at_a_key_and_gets_another_leader()
    {
        await CreateAsync("split", "id:int64");
        var before = Assert.Single(await RangesAsync("split.t"));
        await _geo.OkAsync("ranges", "split", before.Id, "500");
        var after = await RangesAsync("split.t");
        Assert.Equal(2, after.Length);
        Assert.Contains("no table has a range 0", await _geo.FailAsync(
            ExitCodes.Usage, "ranges", "split", "0", "500"), StringComparison.Ordinal);

        var (id, voters) = after[1];
        await _geo.OkAsync("ranges", "move-leader", id, voters[0]);
        await _geo.OkAsync("ranges", "move-leader", id, voters[1]);
    }

    [Fact]
    public async Task Open_transaction_reads_its_own_writes_and_others_see_them_after_the_commit()
    {
        await CreateAsync("open", "id:string", "n:int64");
        await _geo.OkAsync("row", "put", "open.t", "a", "n=1");
        var id = (await _geo.OkAsync("txn", "begin", "open")).TrimEnd();
        await _geo.OkAsync("row", "increment", "open.t", "a", "n=1", "--txn", id);
        await _geo.OkAsync("txn", "savepoint", "open", id, "before");
        await _geo.OkAsync("row", "put", "open.t", "b", "n=5", "--txn", id);
        Assert.Matches("a +2\\s+b +5", await _geo.OkAsync("scan", "open.t", "--txn", id));
        await _geo.OkAsync("txn", "rollback", "open", id, "--to", "before");
        Assert.Matches("n +2", await _geo.OkAsync("row", "get", "open.t", "a", "--txn", id));
        Assert.Contains("no such row", await _geo.FailAsync(
            ExitCodes.Failed, "row", "get", "open.t", "b", "--txn", id), StringComparison.Ordinal);
        Assert.Matches("n +1", await _geo.OkAsync("row", "get", "open.t", "a"));
        Assert.Matches("committed +[0-9]", await _geo.OkAsync("txn", "commit", "open", id));
        Assert.Matches("n +2", await _geo.OkAsync("row", "get", "open.t", "a"));
    }

    [Fact]
    public async Task Rebuild_of_lost_ranges_is_refused_when_nothing_is_lost()
    {
        await CreateAsync("whole", "id:string");
        Assert.Contains("majority", await _geo.FailAsync(ExitCodes.Failed, "db", "rebuild", "whole"), StringComparison.Ordinal);
        Assert.EndsWith(
            "/v1/databases/whole/recover?empty=true'\n", await _geo.OkAsync("db", "rebuild", "whole", "--empty", "--curl"),
            StringComparison.Ordinal);
    }

    private async Task CreateAsync(string database, params string[] columns)
    {
        await _geo.OkAsync("db", "create", database, "us-east1", "us-west1", "europe-west1");
        if (columns.Length > 0)
        {
            await _geo.OkAsync(["table", "create", $"{database}.t", .. columns]);
        }
    }

    private async Task<(string Id, string[] Voters)[]> RangesAsync(string table)
    {
        using var listed = JsonDocument.Parse(await _geo.OkAsync("ranges", table, "-o", "json"));
        return
        [
            .. listed.RootElement.GetProperty("ranges").EnumerateArray().Select(static range => (
                range.GetProperty("id").GetRawText(),
                range.GetProperty("replicas").EnumerateArray()
                    .Where(static replica => replica.GetProperty("role").GetString() == "voter")
                    .Select(static replica => replica.GetProperty("node").GetString()!).ToArray())),
        ];
    }
}
