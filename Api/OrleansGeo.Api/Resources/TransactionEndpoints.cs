using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint for one-shot transactions, whose steps are all in one request.</summary>
internal static class TransactionEndpoints
{
    /// <summary>The tag of all operations on transactions.</summary>
    internal const string Tag = "Transactions";

    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/v1/databases/{db}/transactions", Transact).WithTags(Tag)
            .Describe(
                "transact",
                "Reads, checks and writes rows of any tables of the database, atomically and at one timestamp. "
                + "Writes need the right to write the database",
                RequestShape.Write)
            .Needs(EndpointRight.Read).Accepts<TransactionBody>("application/json").Produces<TransactionView>();

    private static Task<IResult> Transact(string db, HttpContext http, IGeoStore store) =>
        WithStepsAsync(db, http, store, TransactionParts.All, async (transaction, tables, meta) =>
        {
            var done = await store.TransactAsync(db, transaction, http.Options(), http.RequestAborted);
            meta = MetaHeaders.Then(meta, done.Meta);
            return done.IsOk ? ValuesAnswers.Transaction(transaction, tables, done.Value, meta) : new GeoProblem(done.Error, meta);
        });

    /// <summary>Reads the steps in a body, with the tables that it names, and calls a function with them.</summary>
    internal static async Task<IResult> WithStepsAsync(
        string db, HttpContext http, IGeoStore store, TransactionParts parts,
        Func<TransactionRequest, IReadOnlyDictionary<string, TableInfo>, ResponseMeta, Task<IResult>> then)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.BatchBytesMax);
        if (!body.IsOk)
        {
            return body.Problem;
        }

        var reader = new TransactionReader(new(body.Root), parts);
        if (reader.Error is { } unreadable)
        {
            return new GeoProblem(unreadable);
        }

        if (reader.Writes && ApiKeyAuthentication.Refusal(http, EndpointRight.Write) is { } forbidden)
        {
            return forbidden;
        }

        var (tables, meta, missing) = await TablesAsync(db, reader.Tables(), http, store);
        if (missing is not null)
        {
            return missing;
        }

        if (reader.Read(tables, out var error) is not { } transaction)
        {
            return new GeoProblem(error!, meta);
        }

        return await then(transaction, tables, meta);
    }

    /// <summary>
    /// Returns the tables that a body names, or the problem if one does not exist. The path is where the body names the table.
    /// </summary>
    internal static async Task<(Dictionary<string, TableInfo> Tables, ResponseMeta Meta, GeoProblem? Missing)> TablesAsync(
        string db, IEnumerable<(string Table, string Path)> named, HttpContext http, IGeoStore store)
    {
        var (tables, meta) = (new Dictionary<string, TableInfo>(StringComparer.Ordinal), ResponseMeta.Local());
        foreach (var (table, path) in named)
        {
            var found = await store.FindTableAsync(new(db, table), ReadBound.Strong, http.Options(), http.RequestAborted);
            meta = MetaHeaders.Then(meta, found.Meta);
            if (!found.IsOk)
            {
                return (tables, meta, new(found.Error.Field == "table" ? found.Error with { Field = path } : found.Error, meta));
            }

            tables[table] = found.Value;
        }

        return (tables, meta, null);
    }
}
