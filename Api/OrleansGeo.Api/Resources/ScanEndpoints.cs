using System.Globalization;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint that returns rows in pages.</summary>
internal static class ScanEndpoints
{
    /// <summary>The maximum number of rows in a page, unless the request sets it.</summary>
    internal const int LimitDefault = 1_000;

    /// <summary>The query parameters of a scan.</summary>
    internal static readonly string[] Parameters =
        ["prefix", "from", "to", "index", "columns", "where", "order", "limit", "page", "region"];

    private static readonly RequestShape s_shape = RequestShape.RowRead.With(Parameters);

    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapGroup("/v1/databases/{db}/tables/{table}/rows").WithTags("Rows")
            .MapGet("", List)
            .Describe("listRows", "Returns a page of rows in key order. All pages of a scan show the same timestamp", s_shape)
            .Needs(EndpointRight.Read).Produces<PageView>();

    private static async Task<IResult> List(string db, string table, HttpContext http, IGeoStore store)
    {
        // Routing ignores a trailing slash. Here it is the path of the row whose key is the empty string.
        if (RowPath.HasKey(http))
        {
            if (http.Request.QueryString.HasValue)
            {
                return new GeoProblem(
                    Refusal.Malformed(
                        "key", "unknown-parameter",
                        "A request for a row accepts no query parameters. To list rows, remove the slash at the end of the path."));
            }

            return await RowEndpoints.Get(db, table, http, store);
        }

        var request = GeoRequest.Of(http);
        if (request.Precondition != Precondition.None)
        {
            return new GeoProblem(GeoRequest.NoPreconditions(http.Request.Headers));
        }

        return await WithScanAsync(new(db, table), http, store, showsRows: true, then: async (found, scan) =>
        {
            var page = await store.ScanAsync(new(db, table), scan, request.Bound, request.Options, http.RequestAborted);
            var meta = MetaHeaders.Then(found.Meta, page.Meta);
            return page.IsOk ? ValuesAnswers.Page(found.Value!, scan.Columns, page.Value, meta) : new GeoProblem(page.Error, meta);
        });
    }

    /// <summary>
    /// Finds a table and reads the query parameters of a scan. Calls a function with the lookup of the table and the scan. Ambiguous
    /// conditions are refused unless the request shows a page of rows, in which its caller would notice a mistake.
    /// </summary>
    internal static async Task<IResult> WithScanAsync(
        TableRef table, HttpContext http, IGeoStore store, Func<GeoResult<TableInfo>, ScanRequest, Task<IResult>> then,
        bool showsRows = false)
    {
        var request = GeoRequest.Of(http);
        var found = await store.FindTableAsync(table, request.Bound, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        var scan = Read(request.Query, found.Value, out var error);
        error ??= showsRows ? null : ConditionParser.CheckAmbiguity(request.Query["where"], found.Value, "where");
        if (error is not null)
        {
            return new GeoProblem(error, found.Meta);
        }

        return await then(found, scan!);
    }

    /// <summary>Reads the query parameters of a scan. Returns null and an error if they are invalid.</summary>
    internal static ScanRequest? Read(QueryParameters query, TableInfo table, out GeoError? error)
    {
        var index = table.Spec.Indexes.FirstOrDefault(one => string.Equals(one.Name, query["index"], StringComparison.Ordinal));
        error = query switch
        {
            _ when query["index"] is { } name && index is null =>
                Refusal.Wrong("index", "unknown-index", $"{table.Spec.Name} has no index {DatumText.Quote(name)}. {ListIndexes(table)}"),
            _ when index is { IsComputed: true } =>
                Refusal.Wrong("index", "index-needs-sql", $"The index {index.Name} is partial or has an expression; only SQL can use it."),
            _ when query["region"] is not null && table.Spec.Locality is not TableLocality.RegionalByRow =>
                Refusal.NotSupported("region", $"{table.Spec.Name} is not regional by row: all its rows have the same home region."),
            _ => null,
        };
        var key = index?.ColumnNames() ?? table.Spec.PrimaryKey;
        var prefix = KeyValues(query["prefix"], "prefix", table, key, ref error);
        var from = KeyValues(query["from"], "from", table, key, ref error);
        var to = KeyValues(query["to"], "to", table, key, ref error);
        var where = error is null && query["where"] is { } text ? ConditionParser.Parse(text, table, "where", out error) : [];
        var order = query["order"] ?? "asc";
        if (order is not ("asc" or "desc"))
        {
            error ??= Refusal.Malformed(
                "order", "bad-parameter",
                $"'order' must be asc or desc, not {DatumText.Quote(order)}. Rows are ordered by their key, or by the 'index' that is "
                + $"given. {ListIndexes(table)}");
        }

        var limit = LimitOf(query, out var wrong);
        error ??= wrong;
        return error is null
            ? new(prefix ?? [], from, to, where, order == "desc", limit ?? LimitDefault, query["page"])
            {
                Region = query["region"],
                Index = index?.Name,
                Columns = query["columns"] is { Length: > 0 } columns
                    ? [.. QuotedNames.ReadList(columns).Distinct(StringComparer.Ordinal)]
                    : [],
            }
            : null;
    }

    /// <summary>Reads the maximum number of rows in a page. Returns null and an error if the parameter is invalid.</summary>
    internal static int? LimitOf(QueryParameters query, out GeoError? error)
    {
        error = null;
        if (query["limit"] is not { } text)
        {
            return LimitDefault;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            && limit is >= 1 and <= GeoLimits.PageRowsMax)
        {
            return limit;
        }

        error = Refusal.Malformed(
            "limit", "bad-parameter",
            $"'limit' must be a whole number between 1 and {GeoLimits.PageRowsMax}, not {DatumText.Quote(text)}.");
        return null;
    }

    private static string ListIndexes(TableInfo table) => table.Spec.Indexes.IsEmpty
        ? "The table has no indexes."
        : $"Indexes: {string.Join(", ", table.Spec.Indexes.Select(static one => $"{one.Name} ({string.Join(", ", one.Columns)})"))}.";

    /// <summary>Reads the first values of a key from the literals of a parameter. Returns null without them, or after an error.</summary>
    internal static ImmutableArray<Datum>? KeyValues(
        string? text, string name, TableInfo table, ImmutableArray<string> columns, ref GeoError? error)
    {
        if (error is not null || text is null)
        {
            return null;
        }

        var values = ImmutableArray.CreateBuilder<Datum>(columns.Length);
        var scanner = new LiteralScanner(text);
        while (!scanner.IsAtEnd)
        {
            if (values.Count == columns.Length)
            {
                error = Refusal.Wrong(
                    name, "wrong-key-length", $"'{name}' has more values than the key of {table.Spec.Name}: {string.Join(", ", columns)}.");
                return null;
            }

            if (!scanner.TryTakeLiteral(out var literal))
            {
                error = Refusal.Malformed(
                    name, "bad-literal",
                    $"'{name}' must be a comma-separated list of key values. Within a value, write a comma as %2C and a percent sign as "
                    + "%25, or put the value in single quotes. Other quotes are not allowed around a value.");
                return null;
            }

            var column = table.Spec.Columns[table.IndexOf(columns[values.Count])];
            if (!TryParse(column, literal, out var value, out var why))
            {
                error = Refusal.Wrong(name, "wrong-type", $"'{name}', key column {column.Name}: {why}.");
                return null;
            }

            values.Add(value);
        }

        return values.DrainToImmutable();
    }

    // Spaces belong to the value of a string. Around a number, a time or a uuid they are ignored.
    private static bool TryParse(ColumnSpec column, string literal, out Datum value, out string why) =>
        DatumText.TryParse(column.Type, column.Type == DatumType.String ? literal : literal.Trim(' '), out value, out why);
}
