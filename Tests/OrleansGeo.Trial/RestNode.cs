using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Api.Problems;
using OrleansGeo.Demo;
using OrleansGeo.Rest;
using OrleansGeo.Simulation.Workloads;

namespace OrleansGeo.Trial;

/// <summary>Sends requests over REST to a node, for tables that map keys to text.</summary>
internal sealed class RestNode(DemoClient client, Uri address, string database) : ITransactionNode
{
    private readonly string _transactions = $"/v1/databases/{database}/transactions";

    /// <inheritdoc />
    public Task<GeoResult<TransactionResult>> TransactAsync(TransactionRequest request, RequestOptions options)
    {
        var body = new JsonObject
        {
            ["isolation"] = WordOf(request.Isolation),
            ["reads"] = All(request.Reads, ReadOf),
            ["conditions"] = All(request.Conditions, ConditionOf),
            ["writes"] = All(request.Writes, WriteOf),
        };
        return SendAsync(HttpMethod.Post, _transactions, body, options, Result);
    }

    /// <inheritdoc />
    public Task<GeoResult<TransactionBegun>> BeginAsync(TransactionBegin begin, RequestOptions options)
    {
        var body = new JsonObject
        {
            ["isolation"] = WordOf(begin.Isolation),
            ["idleTimeoutMs"] = (long)begin.IdleTimeout!.Value.TotalMilliseconds,
        };
        return SendAsync(HttpMethod.Post, _transactions + "/begin", body, options, static answer => new TransactionBegun(
            answer.GetProperty("id").GetString()!,
            answer.GetProperty("node").GetString()!,
            TimeSpan.FromMilliseconds(answer.GetProperty("idleTimeoutMs").GetInt64())));
    }

    /// <inheritdoc />
    public Task<GeoResult<TransactionAnswer>> StepAsync(string id, TransactionStep step, RequestOptions options)
    {
        var path = $"{_transactions}/{Uri.EscapeDataString(id)}";
        var unnamed = options with { IdempotencyKey = null };
        return step switch
        {
            TransactionStep.Read read => SendAsync(
                HttpMethod.Post, path + "/read", new() { ["reads"] = All(read.Rows, ReadOf) }, unnamed,
                static answer => (TransactionAnswer)new TransactionAnswer.Rows(RowsOf(answer.GetProperty("reads")))),
            TransactionStep.Scan scan => SendAsync(
                HttpMethod.Get, $"{path}/tables/{scan.Table}/rows?{QueryOf(scan.Request)}", null, unnamed,
                static answer => (TransactionAnswer)new TransactionAnswer.Page(PageOf(answer))),
            TransactionStep.Write write => SendAsync(
                HttpMethod.Post, path + "/write", new() { ["writes"] = All(write.Writes, WriteOf) }, options,
                static _ => (TransactionAnswer)new TransactionAnswer.Written([])),
            TransactionStep.Commit => SendAsync(
                HttpMethod.Post, path + "/commit", null, options,
                static answer => (TransactionAnswer)new TransactionAnswer.Committed(Result(answer))),
            TransactionStep.Rollback => SendAsync(
                HttpMethod.Post, path + "/rollback", null, options, static _ => (TransactionAnswer)new TransactionAnswer.Done()),
            _ => throw new NotSupportedException($"{step} is not a step of a workload"),
        };
    }

    /// <inheritdoc />
    public Task<GeoResult<ScanPage>> ScanAsync(string table, ScanRequest scan, RequestOptions options) =>
        SendAsync(HttpMethod.Get, $"/v1/databases/{database}/tables/{table}/rows?{QueryOf(scan)}", null, options, PageOf);

    private async Task<GeoResult<T>> SendAsync<T>(
        HttpMethod method, string path, JsonObject? body, RequestOptions options, Func<JsonElement, T> read)
        where T : class
    {
        var headers = new List<(string, string)>();
        if (options.IdempotencyKey is { } name)
        {
            headers.Add(("Idempotency-Key", name));
        }

        if (options.Session is { } session)
        {
            headers.Add(("Geo-Session", session));
        }

        var reply = await client.SendAsync(
            method, address, path, body?.ToJsonString(), options.Timeout, CancellationToken.None, [.. headers]);
        var meta = ResponseMeta.Local() with { Session = reply.Session };
        return reply.Kind == ReplyKind.Acknowledged
            ? new(read(reply.Status == 204 ? default : reply.Json), null, meta)
            : new(null, ErrorOf(reply), meta);
    }

    private static GeoError ErrorOf(RestReply reply)
    {
        if (reply.Status == 0)
        {
            return reply.Kind == ReplyKind.Failed
                ? new(GeoErrorKind.RegionUnavailable, "node-stopped", reply.Body)
                : new(GeoErrorKind.OutcomeUnknown, "no-answer", reply.Body);
        }

        var problem = reply.Json;
        var type = problem.GetProperty("type").GetString();
        var kinds = Enum.GetValues<GeoErrorKind>().Where(kind => ProblemKinds.Of(kind).Type == type).ToArray();
        return kinds.Length == 1
            ? new(kinds[0], problem.GetProperty("code").GetString()!, problem.GetProperty("detail").GetString()!)
            : new(GeoErrorKind.OutcomeUnknown, "no-outcome", $"{reply.Status}: {reply.Body}");
    }

    private static string WordOf(TransactionIsolation isolation) => isolation == TransactionIsolation.Strict ? "strict" : "serializable";

    private static JsonArray All<T>(ImmutableArray<T> items, Func<T, JsonObject> write) => [.. items.Select(write)];

    private static JsonObject About(string table, ImmutableArray<Datum> key) =>
        new() { ["table"] = table, ["key"] = new JsonArray(key[0].AsString()) };

    private static JsonObject ReadOf(TransactionRead read) => About(read.Table, read.Key);

    private static JsonObject ConditionOf(TransactionCondition condition)
    {
        var about = About(condition.Table, condition.Key);
        switch (condition)
        {
            case TransactionCondition.Existence existence:
                about["exists"] = existence.Exists;
                break;
            case TransactionCondition.VersionIs version:
                about["version"] = version.Version.ToString();
                break;
            default:
                throw new NotSupportedException($"{condition} is not a condition of a workload");
        }

        return about;
    }

    private static JsonObject WriteOf(TransactionWrite write)
    {
        var about = About(write.Table, write.Write.Key);
        about["op"] = "put";
        about["row"] = new JsonObject { ["v"] = write.Write.Values[0].Value.AsString() };
        return about;
    }

    private static string QueryOf(ScanRequest scan)
    {
        var query = string.Create(
            CultureInfo.InvariantCulture,
            $"from={Literal(scan.From)}&to={Literal(scan.To)}&order={(scan.Descending ? "desc" : "asc")}&limit={scan.Limit}");
        return scan.PageToken is { } page ? $"{query}&page={Uri.EscapeDataString(page)}" : query;
    }

    private static string Literal(ImmutableArray<Datum>? key) => Uri.EscapeDataString(key!.Value[0].AsString());

    private static TransactionResult Result(JsonElement answer) => new(
        TimestampOf(answer.GetProperty("commitTimestamp").GetString()!),
        answer.TryGetProperty("reads", out var reads) ? RowsOf(reads) : [],
        []);

    private static ScanPage PageOf(JsonElement answer) =>
        new([.. answer.GetProperty("rows").EnumerateArray().Select(RowOf).OfType<VersionedRow>()], answer.GetProperty("next").GetString());

    private static ImmutableArray<VersionedRow?> RowsOf(JsonElement rows) => [.. rows.EnumerateArray().Select(RowOf)];

    // The transaction's own writes have no version yet.
    private static VersionedRow? RowOf(JsonElement found) => found.GetProperty("row") is { ValueKind: JsonValueKind.Object } row
        ? new(
            [Datum.FromString(found.GetProperty("key")[0].GetString()!)],
            found.GetProperty("version").GetString() is { } version ? TimestampOf(version) : HlcTimestamp.Zero,
            new([new("v", Datum.FromString(row.GetProperty("v").GetString()!))]))
        : null;

    private static HlcTimestamp TimestampOf(string text) =>
        HlcTimestamp.TryParse(text, out var timestamp) ? timestamp : throw new FormatException($"'{text}' is no timestamp");
}
