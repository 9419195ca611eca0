using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Rows;

/// <summary>A read or write of one row.</summary>
/// <param name="Operation">read, put, merge, delete or increment.</param>
/// <param name="Table">The table.</param>
/// <param name="Key">The key.</param>
/// <param name="Values">The columns to write.</param>
internal sealed record RowRequest(string Operation, TableName Table, ImmutableArray<Datum> Key, ImmutableArray<ColumnValue> Values)
{
    /// <summary>The version that the row must have, or <c>*</c> for any.</summary>
    public string? IfVersion { get; init; }

    public bool IfAbsent { get; init; }

    public string? IdempotencyKey { get; init; }

    public string? Consistency { get; init; }

    /// <summary>The id of the open transaction that the request belongs to; null if there is none.</summary>
    public string? Transaction { get; init; }

    /// <summary>Returns the request that executes it.</summary>
    public RestRequest ToRequest()
    {
        if (Transaction is { } id)
        {
            return ToRequest(id);
        }

        var path = Table.Path(["rows", .. Key.Select(static value => DatumText.Format(value))]);
        var request = Operation switch
        {
            "read" => RestRequest.Get(path),
            "put" => RestRequest.Put(path, RowOf(Values)),
            "merge" => RestRequest.Patch(path, RowOf(Values)),
            "delete" => RestRequest.Delete(path),
            _ => RestRequest.Post(Table.Path("rows:batch"), JsonText.Object(("writes", new[] { JsonText.Object(MembersOfWrite()) }))),
        };
        var isBatch = Operation == "increment";
        return request.With("Geo-Consistency", Consistency).With("Idempotency-Key", IdempotencyKey)
            .With("If-Match", isBatch ? null : IfVersion is null or "*" ? IfVersion : $"\"{IfVersion}\"")
            .With("If-None-Match", IfAbsent ? "*" : null);
    }

    /// <summary>Returns the request that predicts what it costs.</summary>
    public RestRequest ToExplain()
    {
        var isRead = Operation == "read";
        var json = JsonText.Object(
        [
            ("operation", isRead ? "read" : "write"), ("database", Table.Database), ("table", Table.Table),
            .. isRead ? [("key", Key), ("consistency", Consistency)] : MembersOfWrite(),
        ]);
        return RestRequest.Post(RestPath.Of("explain"), json).With("Idempotency-Key", IdempotencyKey);
    }

    private RestRequest ToRequest(string transaction)
    {
        var isRead = Operation == "read";
        var step = JsonText.Object([("table", Table.Table), .. isRead ? [("key", Key)] : MembersOfWrite()]);
        var json = JsonText.Object((isRead ? "reads" : "writes", new[] { step }));
        return RestRequest.Post(OpenTransactionCommands.PathOf(Table.Database, transaction, isRead ? "read" : "write"), json)
            .With("Idempotency-Key", IdempotencyKey);
    }

    /// <summary>Returns an object with columns as its members.</summary>
    public static JsonText RowOf(IEnumerable<ColumnValue> values) =>
        JsonText.Object([.. values.Select(static one => (one.Column.Name, one.Value))]);

    private (string, object?)[] MembersOfWrite()
    {
        (string, object?)[] change = Operation switch
        {
            "delete" => [],
            "increment" => [("field", Values[0].Column.Name), ("by", Values[0].Value)],
            _ => [("row", RowOf(Values))],
        };
        return [("op", Operation), ("key", Key), .. change, ("ifMatch", IfVersion), ("ifNoneMatch", IfAbsent ? "*" : null)];
    }
}
