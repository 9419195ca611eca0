using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>A request of the tour. It can be sent or explained.</summary>
/// <param name="Table">A table of <see cref="Movr"/>.</param>
/// <param name="Key">The key of the row; null if the store generates it.</param>
/// <param name="Column">The numeric column to write; null for a read.</param>
/// <param name="IsNew">True if the request inserts the row.</param>
/// <param name="Consistency">The consistency of a read; null for strong.</param>
public sealed record TourRequest(string Table, JsonArray? Key, string? Column = null, bool IsNew = false, string? Consistency = null)
{
    /// <summary>The value to write.</summary>
    public long Number { get; init; }

    /// <summary>The path of the row; null if the store generates its key.</summary>
    public string? Row => Key is null ? null
        : $"{Rows}/{string.Join('/', Key.Select(static value => Uri.EscapeDataString(value!.ToString())))}";

    private string Rows => $"{Movr.Database}/tables/{Table}/rows";

    /// <summary>Sends the request.</summary>
    internal Task<RestReply> SendAsync(DemoClient client, Uri node, TimeSpan timeout, CancellationToken stop) => this switch
    {
        { Column: null, Consistency: { } bound } => client.SendAsync(
            HttpMethod.Get, node, Row!, null, timeout, stop, ("Geo-Consistency", bound)),
        { Column: null } => client.SendAsync(HttpMethod.Get, node, Row!, null, timeout, stop),
        { IsNew: true } => client.SendAsync(HttpMethod.Post, node, Rows, NewRow().ToJsonString(), timeout, stop),
        _ => client.SendAsync(HttpMethod.Patch, node, Row!, Changes().ToJsonString(), timeout, stop),
    };

    /// <summary>Asks for the predicted cost of the request.</summary>
    internal Task<RestReply> ExplainAsync(DemoClient client, Uri node, TimeSpan timeout, CancellationToken stop)
    {
        var body = new JsonObject { ["database"] = "movr", ["table"] = Table };
        if (Column is null)
        {
            (body["operation"], body["key"]) = ("read", Key!.DeepClone());
            body["consistency"] = Consistency;
        }
        else
        {
            (body["operation"], body["op"], body["row"]) = ("write", IsNew ? "insert" : "merge", IsNew ? NewRow() : Changes());
            body["key"] = IsNew ? null : Key!.DeepClone();
        }

        return client.SendAsync(HttpMethod.Post, node, "/v1/explain", body.ToJsonString(), timeout, stop);
    }

    /// <summary>Returns the path of the row that was written. A generated key is taken from the reply.</summary>
    internal string RowOf(RestReply reply) => Row ?? $"{Rows}/{reply.Json.GetProperty("id").GetString()}";

    /// <summary>Returns whether a row that was read has the value of this request, or of a later one by the same client.</summary>
    public bool IsIn(JsonElement row) => row.GetProperty(Column!).GetInt64() >= Number;

    private JsonObject Changes() => new() { [Column!] = Number };

    private JsonObject NewRow()
    {
        var row = Changes();
        string[] columns = Key is null ? [] : Table == "rides" ? ["city", "id"] : ["id"];
        for (var i = 0; i < columns.Length; i++)
        {
            row[columns[i]] = Key![i]!.DeepClone();
        }

        return row;
    }
}

/// <summary>A step of the tour, made in each region.</summary>
/// <param name="What">A description for the user.</param>
/// <param name="Table">The table and its locality.</param>
/// <param name="Make">Creates the request for a region and a request number.</param>
public sealed record TourStep(string What, string Table, Func<string, long, TourRequest> Make)
{
    /// <summary>Returns all steps of a run.</summary>
    /// <param name="run">The id of the run, a prefix of new keys.</param>
    /// <param name="otherOf">Returns another region, whose rows this region reads.</param>
    public static IReadOnlyList<TourStep> All(string run, Func<string, string> otherOf)
    {
        const string Regional = "payments, regional in us-east1";
        const string Global = "promo_codes, global";
        const string ByRow = "users, regional by row";
        return
        [
            new("read", Regional, static (region, _) => new("payments", [PaymentOf(region)])),
            new("read, at most 10 s old", Regional, static (region, _) =>
                new("payments", [PaymentOf(region)], Consistency: "bounded;max-ms=10000")),
            new("write", Regional, static (region, n) => new("payments", [PaymentOf(region)], "cents") { Number = n }),
            new("read", Global, static (region, _) => new("promo_codes", [CodeOf(region)])),
            new("write", Global, static (region, n) => new("promo_codes", [CodeOf(region)], "uses") { Number = n }),
            new("read a row at home here", ByRow, static (region, _) => new("users", [Movr.UserIn(region, 0)])),
            new("read a row of another region", ByRow, (region, _) => new("users", [Movr.UserIn(otherOf(region), 1)])),
            new("write a row at home here", ByRow, static (region, n) => new("users", [Movr.UserIn(region, 2)], "rides") { Number = n }),
            new("add a row, key generated", ByRow, static (_, n) => new("users", null, "rides", IsNew: true) { Number = n }),
            new("add a row, key chosen", "vehicles, regional by row", (region, n) =>
                new("vehicles", [$"{run}-{region}-{n}"], "rides", IsNew: true) { Number = n }),
            new("add a row, region in its key", "rides, regional by row", (region, n) =>
                new("rides", [Movr.CityIn(region), (Convert.ToInt64(run, 16) * 1_000_000) + n], "minutes", IsNew: true) { Number = n }),
        ];
    }

    // Each region has its own row, so that requests do not wait for each other.
    private static int PaymentOf(string region) => Movr.NumberOf(region);

    private static string CodeOf(string region) => $"RIDE{5 * (Movr.NumberOf(region) + 1)}";
}
