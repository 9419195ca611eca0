using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint that predicts the steps and cost of a request without executing it.</summary>
internal static class ExplainEndpoints
{
    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/v1/explain", Explain).WithTags("Cluster")
            .Describe(
                "explain",
                "Predicts the steps and cost of a request, based on the state that the called node knows. No rows are read or written. "
                + "Send the headers Geo-Region and Idempotency-Key if the request has them; the key can still be used afterwards",
                RequestShape.Write)
            .Needs(EndpointRight.ReadAll).Accepts<ExplainBody>("application/json").Produces<Explanation>();

    private enum Operation
    {
        Read,
        Scan,
        Write,
        Transaction,
    }

    private static async Task<IResult> Explain(HttpContext http, IGeoStore store)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.BatchBytesMax);
        if (!body.IsOk)
        {
            return body.Problem;
        }

        var members = new JsonMembers(body.Root);
        members.Element("operation", required: true);
        var operation = members.Choice(
            "operation", ("read", Operation.Read), ("scan", Operation.Scan), ("write", Operation.Write),
            ("transaction", Operation.Transaction));
        var database = members.Text("database", required: true);
        var steps = members.Error is null && operation == Operation.Transaction ? new TransactionReader(members) : null;
        var named = steps is not null ? steps.Tables() : [(members.RequiredText("table"), "table")];
        if (members.Error is { } malformed)
        {
            return new GeoProblem(malformed);
        }

        var (tables, meta, missing) = await TransactionEndpoints.TablesAsync(database!, named, http, store);
        if (missing is not null)
        {
            return missing;
        }

        var asked = steps is null ? Read(members, operation!.Value, tables.Values.Single())
            : steps.Read(tables, out _) is { } transaction ? new ExplainRequest.Transact(database!, transaction)
            : null;
        if (members.Finish() is { } error)
        {
            return new GeoProblem(error, meta);
        }

        var explained = await store.ExplainAsync(asked!, http.Options(), http.RequestAborted);
        return Answer.Of(
            explained with { Meta = MetaHeaders.Then(meta, explained.Meta) },
            plan => asked is ExplainRequest.Scan scan ? WithAdvice(plan, scan.Query, tables.Values.Single()) : plan);
    }

    // Round trips do not show how many rows a scan reads.
    private static Explanation WithAdvice(Explanation plan, ScanRequest scan, TableInfo table)
    {
        if (scan is not { Where.IsEmpty: false, Prefix.IsEmpty: true, From: null, To: null })
        {
            return plan;
        }

        var advice = IsCompared(table.Spec.PrimaryKey[0]) ? $" Give the value of {table.Spec.PrimaryKey[0]} as 'prefix' instead."
            : table.Spec.Indexes.FirstOrDefault(index => !index.IsComputed && IsCompared(index.Columns[0])) is { } fit
            ? $" Use the index {fit.Name} instead, with the value of {fit.Columns[0]} as 'prefix'."
            : "";
        return plan with { Why = $"{plan.Why.TrimEnd('.')}. To test its conditions, the scan may read the whole table.{advice}" };

        bool IsCompared(string column) =>
            scan.Where.Any(condition => condition.Column == column && condition.Operator == ScanOperator.Equal);
    }

    private static ExplainRequest? Read(JsonMembers members, Operation operation, TableInfo table)
    {
        var name = new TableRef(table.Database, table.Spec.Name);
        switch (operation)
        {
            case Operation.Read:
                return new ExplainRequest.Read(name, ReadKeys(members, table), ReadBoundOf(members));
            case Operation.Scan:
                var text = members.Text("query");
                foreach (var parameter in ScanEndpoints.Parameters.Where(members.Has))
                {
                    members.Refuse(parameter, "unknown-member", $"is unknown. Write it inside 'query', as in \"{parameter}=…\".");
                }

                if (!QueryParameters.TryRead(text is null ? null : $"?{text}", [.. ScanEndpoints.Parameters], out var query, out var error)
                    || ScanEndpoints.Read(query, table, out error) is not { } scan)
                {
                    members.Refuse(error);
                    return null;
                }

                return new ExplainRequest.Scan(name, scan, ReadBoundOf(members));
            default:
                return new ExplainRequest.Write(
                    name, members.Has("writes") ? BatchEndpoints.ReadWrites(members, table) : [WriteReader.Read(members, table)]);
        }
    }

    private static ImmutableArray<ImmutableArray<Datum>> ReadKeys(JsonMembers members, TableInfo table)
    {
        var isOne = !members.Has("keys");
        var lists = isOne && members.Element("key", required: true) is { } only ? [(only, "key")] : members.Items("keys");
        var keys = ImmutableArray.CreateBuilder<ImmutableArray<Datum>>();
        foreach (var (list, path) in lists)
        {
            members.Refuse(RowJson.ReadKey(list, table, path, whole: true, out var key));
            keys.Add(key);
        }

        return keys.DrainToImmutable();
    }

    private static ReadBound ReadBoundOf(JsonMembers members)
    {
        var bound = ReadBound.Strong;
        if (members.Text("consistency") is { } text && !ConsistencyHeader.TryParse(text, out bound))
        {
            members.Refuse("consistency", "unknown-value", $"must be {ConsistencyHeader.Expected}, not {DatumText.Quote(text)}.");
        }

        return bound;
    }
}
