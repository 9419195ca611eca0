using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>
/// The requests that write one row, as the attributes that actions.js reads. Browsers resolve the segments <c>.</c> and <c>..</c> of a path
/// even if they are percent-encoded, and proxies merge empty ones. So a key with such a value travels in the body of a batch.
/// </summary>
internal static class RowRequests
{
    public static Dictionary<string, object> Insert(TableInfo table) =>
        new() { ["data-send"] = $"POST {RowPath.OfTable(table.Database, table.Spec.Name)}/rows", ["data-whole"] = "" };

    public static Dictionary<string, object> Change(TableInfo table, VersionedRow row) => Of(table, row, "PATCH", "merge");

    public static Dictionary<string, object> Delete(TableInfo table, VersionedRow row) => Of(table, row, "DELETE", "delete");

    private static Dictionary<string, object> Of(TableInfo table, VersionedRow row, string method, string op)
    {
        var ifMatch = EntityTags.Of(row.Version);
        if (!row.Key.Any(static value => DatumText.Format(value) is "" or "." or ".."))
        {
            var path = RowPath.Of(table.Database, table.Spec.Name, row.Key);
            return new() { ["data-send"] = $"{method} {path}", ["data-if-match"] = ifMatch };
        }

        return new()
        {
            ["data-send"] = $"POST {RowPath.OfTable(table.Database, table.Spec.Name)}/rows:batch",
            ["data-write"] = PageContext.Body(new { op, key = row.Key.Select(ColumnView.Json), ifMatch }),
        };
    }
}
