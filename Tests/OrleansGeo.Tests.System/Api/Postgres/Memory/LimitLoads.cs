using System.Text;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The work with which many clients reach one limit of docs/limits.md at once.</summary>
/// <param name="Clients">Their number. Together they ask for more than the heap.</param>
/// <param name="RunAsync">Takes a client and its number, and returns its last answers. The node keeps its memory until it leaves.</param>
internal sealed record LimitLoad(int Clients, Func<RawClient, int, Task<string>> RunAsync)
{
    /// <summary>True if the clients speak HTTP.</summary>
    public bool IsRest { get; init; }
}

/// <summary>The loads by the entry of docs/limits.md that they reach.</summary>
internal static class LimitLoads
{
    /// <summary>The test holds this advisory lock, so the statements wait with their memory.</summary>
    public const string Gate = "1";

    private const string Wait = $"pg_advisory_xact_lock_shared({Gate})";

    // A caller may run 256 statements, and the bystander is the same caller.
    private const int Statements = 250;

    private static readonly string s_largeIds = string.Join(',', Enumerable.Range(1, 32));

    private static readonly byte[] s_data = Encoding.ASCII.GetBytes(new string('x', 16_000_000));

    public static IReadOnlyDictionary<string, LimitLoad> All { get; } = new SortedDictionary<string, LimitLoad>(StringComparer.Ordinal)
    {
        ["a text value"] = Holding("repeat('x', 16000000 - g)"),
        ["an array"] = Holding("array_fill(g, ARRAY[1000000])"),
        ["aggregates of one group"] = Holding("(SELECT json_agg(repeat('x', 1000) || n) FROM generate_series(g, 15000) n)"),
        ["rows of a sort"] = Query($"SELECT {Wait} FROM (SELECT repeat('x', 9000) || n FROM generate_series(1, 3000) n ORDER BY 1) s", 50),
        ["values of interleaved subqueries"] = Query(
            $"SELECT {Wait}, sum((SELECT max(length(s || body)) FROM (SELECT repeat('x', 1000000 + g) s OFFSET 0) v "
            + "JOIN notes ON id = length(s) % 2)) FROM generate_series(1, 256) g", 20),
        ["variables of functions"] = Query(
            $"DO $$ DECLARE a text := repeat('x', 16000000); b text := a || 'b'; c text := a || 'c'; BEGIN PERFORM {Wait}; END $$"),
        ["tokens of a text"] = Query($"SELECT {Wait}, max(n) FROM (VALUES {string.Join(',', Enumerable.Repeat("(1)", 62_000))}) v (n)"),
        ["rows that are read by key"] = Query($"SELECT {Wait}, body < 'a' FROM large WHERE id IN ({s_largeIds})"),
        ["rows that are scanned"] = Query($"SELECT {Wait}, body < 'a' FROM large"),
        ["a result that is not read"] = new(
            Statements, static (client, _) => client.Query("SELECT repeat('x', 16000000 - g) FROM generate_series(1, 1) g").ReadAsync(1)),
        ["a large result that is not read"] = new(
            Statements, static (client, _) => client.Query("SELECT * FROM large").ReadAsync(1)),
        ["a message"] = new(100, SendParameterAsync),
        ["data of a COPY"] = new(100, CopyAsync),
        ["writes of a transaction"] = new(100, static (client, number) => RepeatAsync(client, 8, round => client.Query(
            $"BEGIN; INSERT INTO notes VALUES ({(100 * number) + round + 1}, repeat('x', 4000000))"))),
        ["changes of a statement"] = new(100, static (client, number) => client.Query(
            $"BEGIN; INSERT INTO notes SELECT {10_000 * number} + n, repeat('x', 30000) FROM generate_series(1, 1000) n")
            .ReadAsync()),
        ["savepoints"] = new(50, static (client, number) => RepeatAsync(client, 99, round => client.Query(
            $"BEGIN; SAVEPOINT s; INSERT INTO notes VALUES ({number + 1}, repeat('x', 1000000) || {round}) "
            + "ON CONFLICT (id) DO UPDATE SET body = excluded.body"))),
        ["rows that wait for AFTER triggers"] = new(100, static (client, number) => client.Query(
            $"BEGIN; INSERT INTO watched SELECT {10_000 * number} + n, repeat('x', 30000) FROM generate_series(1, 1000) n").ReadAsync()),
        ["rows that a transaction reads"] = Query($"BEGIN; SELECT {Wait}, body < 'a' FROM large WHERE id IN ({s_largeIds})"),
        ["prepared statements"] = new(100, static (client, _) => RepeatAsync(client, 100, round => client
            .Parse($"SELECT '{new string('x', 100_000)}'", $"s{round}").Sync())),
        ["statements of PREPARE"] = new(200, static (client, _) => RepeatAsync(client, 40, round => client
            .Query($"PREPARE s{round} AS SELECT '{new string('x', 100_000)}'"))),
        ["cursors"] = new(100, static (client, _) => RepeatAsync(client, 200, round => client
            .Query($"DECLARE c{round} CURSOR WITH HOLD FOR SELECT repeat('x', 250000)"))),
        ["connections of an address"] = new(4_990, static (client, _) => RepeatAsync(client, 10, round => client
            .Parse($"SELECT '{new string('x', 10_000)}'", $"s{round}").Sync())),
        ["body for /sql"] = new(100, PostAsync) { IsRest = true },
        ["results of a request of REST"] = Rest("POST", "sql", """{"sql": "SELECT repeat('x', 8000000)"}"""),
        ["reads of a transaction"] = Reading(rows: 32),
        ["reads of a transaction that just fit"] = Reading(rows: 16),
        ["bytes of a page"] = Rest("GET", "tables/large/rows", "") with { Clients = 1_000 },
    };

    private static LimitLoad Query(string sql, int clients = Statements) => new(clients, (client, _) => client.Query(sql).ReadAsync());

    private static LimitLoad Holding(string value) =>
        Query($"SELECT {Wait}, v IS NULL FROM (SELECT {value} AS v FROM generate_series(1, 1) g OFFSET 0) s");

    private static LimitLoad Reading(int rows)
    {
        var reads = Enumerable.Range(1, rows).Select(static id => $$"""{"table": "large", "key": [{{id}}]}""");
        return Rest("POST", "transactions", $$"""{"reads": [{{string.Join(',', reads)}}]}""");
    }

    private static LimitLoad Rest(string method, string path, string body) => new(Statements, async (client, _) =>
    {
        await client.SendAsync(Encoding.ASCII.GetBytes(HeadOf(method, path, body.Length) + body));
        return await client.ReadHttpStatusAsync();
    })
    {
        IsRest = true,
    };

    private static string HeadOf(string method, string path, int length) =>
        $"{method} /v1/databases/shop/{path} HTTP/1.1\r\nHost: localhost\r\nGeo-Timeout-Ms: 60000\r\n"
        + $"Content-Type: application/json\r\nContent-Length: {length}\r\n\r\n";

    private static async Task<string> RepeatAsync(RawClient client, int rounds, Func<int, RawClient> send)
    {
        var answers = "";
        for (var round = 0; round < rounds && !answers.Contains("ERROR", StringComparison.Ordinal); round++)
        {
            send(round);
            answers = await client.ReadAsync();
        }

        return answers;
    }

    private static async Task<string> SendParameterAsync(RawClient client, int number)
    {
        client.Parse($"SELECT {Wait}, $1::text < 'a'").Bytes('B', 16 + s_data.Length, "", "", (short)0, (short)1, s_data.Length);
        await client.SendAsync(s_data);
        return await client.Bytes((short)0).Execute().Sync().ReadAsync();
    }

    // The COPY stays open, so only a refusal is answered.
    private static async Task<string> CopyAsync(RawClient client, int number)
    {
        var answers = await client.Query("COPY notes FROM STDIN").ReadAsync();
        for (var i = 0; i < 2; i++)
        {
            await client.Bytes('d', sizeof(int) + s_data.Length).SendAsync(s_data);
        }

        return answers;
    }

    // The body lacks its last byte.
    private static async Task<string> PostAsync(RawClient client, int number)
    {
        try
        {
            await client.Bytes(Encoding.ASCII.GetBytes(HeadOf("POST", "sql", s_data.Length + 1))).SendAsync(s_data);
            return "sent";
        }
        catch (IOException)
        {
            return "refused before its end";
        }
    }
}
