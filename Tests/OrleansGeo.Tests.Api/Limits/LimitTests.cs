using System.Text;

namespace OrleansGeo.Tests.Api.Limits;

/// <summary>
/// Tests the limits of docs/limits.md at and above each limit, and the most expensive requests of the allowed size. Each request has a
/// limit of allocated bytes, and one of processor time that only work with quadratic cost can exceed.
/// </summary>
[Collection(CountedTests.Name)]
public sealed class LimitTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";
    private const string Rows = $"{Tables}/t/rows";
    private const string Transactions = "/v1/databases/d/transactions";
    private const int MiB = 1024 * 1024;

    // Enough for a body as text, as a document, as values, and as the commands and records of three nodes, and for other allocations of the
    // nodes during the request.
    private const long AllocatedBytesMax = 64L * MiB;
    private const int AllocatedPerBodyByte = 64;
    private static readonly TimeSpan s_processorTimeMax = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Keys_and_rows_are_accepted_up_to_their_size_limits()
    {
        await SendAsync(201, null, "PUT", $"{Rows}/{new string('k', 4_000)}", "{}");
        await SendAsync(413, "key-too-large", "PUT", $"{Rows}/{new string('k', 4_100)}", "{}");
        await SendAsync(201, null, "PUT", $"{Rows}/row", Row("s", (4 * MiB) - 100));
        await SendAsync(413, "row-too-large", "PUT", $"{Rows}/row", Row("s", 4 * MiB));
        await SendAsync(413, "body-too-large", "PUT", $"{Rows}/row", Row("s", 25 * MiB));
        await SendAsync(413, "body-too-large", "POST", "/v1/databases", Row("name", MiB));
        await SendAsync(413, "body-too-large", "POST", $"{Rows}:batch", Row("writes", 25 * MiB));
    }

    [Fact]
    public async Task The_largest_row_fits_into_a_body_if_each_byte_is_escaped()
    {
        var text = string.Concat(Enumerable.Repeat(@"\u0001", (4 * MiB) - 100));
        await SendAsync(201, null, "PUT", $"{Rows}/escaped", $$"""{"s":"{{text}}"}""");
        await SendAsync(200, null, "POST", $"{Rows}:batch", $$"""{"writes":[{"op":"put","row":{"k":"escaped","s":"{{text}}"} }]}""");
    }

    [Fact]
    public async Task Batches_and_transactions_are_accepted_up_to_their_limits()
    {
        await SendAsync(200, null, "POST", $"{Rows}:batch", Writes(1_000, "\"row\":{\"k\":\"b#\"}"));
        await SendAsync(413, "too-many-writes", "POST", $"{Rows}:batch", Writes(1_001, "\"row\":{\"k\":\"b#\"}"));
        await SendAsync(200, null, "POST", Transactions, Writes(1_000, "\"table\":\"t\",\"row\":{\"k\":\"t#\"}"));
        await SendAsync(413, "too-many-steps", "POST", Transactions, Writes(1_001, "\"table\":\"t\",\"row\":{\"k\":\"t#\"}"));

        // The largest possible number of elements. They are counted but not parsed.
        await SendAsync(413, "too-many-writes", "POST", $"{Rows}:batch", $"{{\"writes\":[{Many(8 * MiB - 20, "0")}]}}");
        await SendAsync(413, "too-many-steps", "POST", Transactions, $"{{\"reads\":[{Many(8 * MiB - 20, "0")}]}}");
    }

    [Fact]
    public async Task Tables_are_accepted_up_to_their_limits()
    {
        const string Column = "{\"name\":\"c#\",\"type\":\"int64\"}";
        await SendAsync(201, null, "POST", Tables, Table("wide", Many(256, Column), "\"c0\"", ""));
        await SendAsync(422, "too-many-items", "POST", Tables, Table("wider", Many(257, Column), "\"c0\"", ""));
        await SendAsync(201, null, "POST", Tables, Table("keyed", Many(40, Column), Many(16, "\"c#\""), ""));
        await SendAsync(422, null, "POST", Tables, Table("more", Many(40, Column), Many(17, "\"c#\""), ""));
        const string Index = "{\"name\":\"i#\",\"columns\":[\"c#\"]}";
        await SendAsync(201, null, "POST", Tables, Table("indexed", Many(40, Column), "\"c39\"", Many(32, Index)));
        await SendAsync(422, "too-many-items", "POST", Tables, Table("over", Many(40, Column), "\"c39\"", Many(33, Index)));
        await SendAsync(422, "too-many-items", "POST", Tables, Table("most", Many(20_000, Column), "\"c0\"", ""));
        await SendAsync(422, "too-many-items", "POST", Tables, Table("most", Many(256, Column), Many(90_000, "\"c#\""), ""));
    }

    [Fact]
    public async Task Cost_of_member_names_grows_only_with_their_length()
    {
        // A check that compares each name with all earlier names would take too long here.
        await SendAsync(422, "too-many-members", "POST", "/v1/databases", Members(60_000));
        await SendAsync(422, "too-many-members", "POST", Transactions, Members(1_000_000));
        await SendAsync(422, "too-many-members", "POST", $"{Rows}:batch", $"{{\"writes\":[{Members(1_000_000)}]}}");
        await SendAsync(422, "unknown-column", "PUT", $"{Rows}/row", Members(400_000));

        // A row of a million bytes in which every member changes.
        await SendAsync(201, null, "PUT", $"{Rows}/doc", $"{{\"j\":{Members(80_000)}}}");
        await SendAsync(200, null, "PATCH", $"{Rows}/doc", $"{{\"j\":{Members(80_000, 1)}}}");
        await SendAsync(422, "wrong-type", "PUT", $"{Rows}/doc", $"{{\"j\":{{{Many(400_000, "\"a\":0")}}}}}");
    }

    [Fact]
    public async Task Cost_of_a_query_grows_only_with_its_length()
    {
        await SendAsync(200, null, "GET", $"{Rows}?where={Many(100, "k=a")}");
        await SendAsync(413, "too-many-conditions", "GET", $"{Rows}?where={Many(101, "k=a")}");
        await SendAsync(200, null, "GET", $"{Rows}?columns={Many(20_000, "k")}");
        await SendAsync(400, "bad-condition", "GET", $"{Rows}?where=k=a,{new string('+', 60_000)}");
        await SendAsync(400, "bad-parameter", "GET", $"{Rows}?limit=10001");
    }

    private async Task SendAsync(int status, string? code, string method, string target, string? body = null)
    {
        var bytes = body is null ? null : Encoding.UTF8.GetBytes(body);
        var (before, usedBefore) = (GC.GetTotalAllocatedBytes(), Environment.CpuUsage.TotalTime);
        var reply = await engine.Api.SendAsync(method, target, bytes);
        var allocated = GC.GetTotalAllocatedBytes() - before;
        var what = $"{method} {target[..Math.Min(60, target.Length)]} with {bytes?.Length ?? 0} bytes";
        var said = reply.Text[..Math.Min(300, reply.Text.Length)];
        Assert.True(status == reply.Status, $"{what}: expected {status}, got {reply.Status}: {said}");
        if (code is not null)
        {
            Assert.Equal(code, reply.Problem.GetProperty("code").GetString());
        }

        var most = AllocatedBytesMax + (AllocatedPerBodyByte * (long)(bytes?.Length ?? 0));
        Assert.True(allocated <= most, $"{what}: allocated {allocated} bytes, and {most} are allowed");
        Assert.InRange(Environment.CpuUsage.TotalTime - usedBefore, TimeSpan.Zero, s_processorTimeMax);
    }

    private static string Row(string column, int length) => $"{{\"{column}\":\"{new string('x', length)}\"}}";

    private static string Table(string name, string columns, string key, string indexes) =>
        $"{{\"name\":\"{name}\",\"columns\":[{columns}],\"primaryKey\":[{key}],\"indexes\":[{indexes}]}}";

    private static string Writes(int count, string rest) => $"{{\"writes\":[{Many(count, $"{{\"op\":\"insert\",{rest}}}")}]}}";

    private static string Members(int count, int value = 0) => $"{{{Many(count, $"\"m#\":{value}")}}}";

    // Repeats an item and replaces # with its number.
    private static string Many(int count, string item)
    {
        var text = new StringBuilder();
        var parts = item.Split('#');
        for (var i = 0; i < count; i++)
        {
            text.Append(i == 0 ? "" : ",").Append(parts[0]);
            foreach (var part in parts.AsSpan(1))
            {
                text.Append(i).Append(part);
            }
        }

        return text.ToString();
    }
}
