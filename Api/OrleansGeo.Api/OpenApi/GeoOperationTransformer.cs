using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Files;
using static OrleansGeo.Api.OpenApi.ParameterSchemas;

namespace OrleansGeo.Api.OpenApi;

/// <summary>
/// Adds to each operation its right, the headers and parameters that its <see cref="RequestShape"/> accepts, the headers of its responses,
/// and its problems.
/// </summary>
internal sealed class GeoOperationTransformer : IOpenApiOperationTransformer
{
    // By the name of the parameter, after that of the operation if it has its own meaning there.
    private static readonly Dictionary<string, string> s_query = new(StringComparer.Ordinal)
    {
        ["prefix"] = "The first key values of all rows to return: comma-separated literals in the text form of the key columns. "
            + "After the usual decoding of the query, write a comma within a literal as %2C and a percent sign as %25; "
            + "or enclose the literal in single quotes, and write a quote within it as ''. Spaces belong to the literal.",
        ["from"] = "The first key to return. The format is that of prefix; the first columns of the key are enough.",
        ["to"] = "The key before which to stop. The format is that of prefix.",
        ["index"] = "A secondary index to use instead of the key. prefix, from and to are then values of the index columns, and rows are "
            + "returned in their order.",
        ["columns"] = "Comma-separated names of the columns to return; by default all columns. If an index has all of them, the rows "
            + "themselves are not read, and their version is null. A name with a comma or a quote stands in double quotes.",
        ["where"] = "Conditions that a row must all satisfy: comma-separated 'column op literal', where op is one of = != < <= > >=. "
            + "The format of literals is that of prefix, by the column's type. One space on each side of the operator is ignored. "
            + "A column whose name has spaces or signs stands in double quotes, as in SQL. "
            + "A literal without single quotes is refused if it has spaces around it or looks like code, such as \"a\" or a && b. "
            + "A null satisfies only 'column is null'; the opposite is 'column is not null'. Conditions can be combined with or, and, and "
            + "parentheses; put text in single quotes then. 'column.member.member' names a value inside a json column.",
        ["all"] = "true to confirm that all rows of the table are to be deleted. Needed without prefix and where, and refused with them.",
        ["key"] = "The primary key of the tenant, in the format of prefix. It is required.",
        ["at"] = "An earlier moment, as a version or an RFC 3339 time. By default the rows are the newest.",
        ["start"] = "Where the feed begins: now; rows, which first returns all rows; or after a version or an RFC 3339 time. Default now.",
        ["cursor"] = "The cursor of an earlier event: the feed continues after it, and start is ignored. Last-Event-ID takes precedence.",
        ["before"] = "true to add to each change the row as it was before.",
        ["until"] = "now, a version or an RFC 3339 time: the stream ends when all changes up to it were sent. By default it does not end.",
        ["order"] = "The order of the rows by key or index.",
        ["limit"] = "Maximum number of rows in the page. A page may have fewer.",
        ["page"] = "The value of next in the previous page: returns the following rows, at the same timestamp. Repeat all other "
            + "parameters unchanged; only limit may change.",
        ["region"] = "Return only rows of this region. The status is 422 if the table is not regional by row.",
        ["force"] = "true for a region that failed permanently. Data whose home it was moves to the primary region. Data that only the "
            + "failed region had is lost: ranges without a quorum are replaced by new ones, built from the data of other regions, "
            + "and the operation reports which writes may be missing. Rejected while a node of the region answers. A region that is "
            + "only cut off continues to acknowledge writes until it learns of this change. Such writes are kept separately, not in "
            + "the tables.",
        ["dropDatabase force"] = "true to drop the database although transactions are open in it. They fail.",
        ["cascade"] = "true to drop the tables too. Refused without force while a transaction is open in the database.",
        ["resume"] = "The value of next in the previous response: continues the comparison. Repeat table unchanged.",
        ["empty"] = "true to replace ranges without any surviving replica by empty ones. Their data is lost.",
        ["table"] = "Return only the ranges of this table, given as db.table.",
    };

    private static readonly (string Name, string Description)[] s_answerHeaders =
    [
        ("Geo-Effective-Consistency", "The consistency that the response has."),
        ("Geo-Read-Timestamp", "The timestamp of the read."),
        ("Geo-Staleness-Ms", "The maximum age of the data that was read, in milliseconds."),
        ("Geo-Served-By", "The node that served the request, and its region: n4;region=us-west1."),
        ("Geo-Leaseholder", "The leaseholder of the range, or of the last one if there were several."),
        ("Geo-Rtt", "The number of round trips between regions, the elapsed time and the path: 2;ms=130;path=a>b,b>c."),
        ("Geo-Session", "A session token. Send it with a later request, which then sees what this request read and wrote."),
    ];

    private static readonly (string Name, string Description)[] s_ownHeaders =
    [
        (HeaderNames.ETag, "The version of the row in quotes, for If-Match and If-None-Match."),
        (HeaderNames.Location, "The path of what was created, or of the operation that was begun."),
    ];

    public async Task TransformAsync(
        OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata;
        var path = context.Description.RelativePath ?? "";
        var shape = path.StartsWith("v1/", StringComparison.Ordinal) ? metadata.OfType<RequestShape>().FirstOrDefault() : null;
        AddDescription(operation, context);
        AddKey(operation, path);
        DescribeJsonFile(operation, context.Document!);
        DescribeEvents(operation);
        if (shape is not null)
        {
            DefineHeaders(context.Document!);
            AddParameters(operation, shape, metadata.OfType<ImportOption>());
            AddHeaders(operation, context.Document!, metadata.OfType<ReturnsVersion>().Any());
        }

        await ProblemResponses.AddAsync(operation, shape, context, cancellationToken);
    }

    // The title is short, for lists of operations: listRows is "List rows". The description ends with the right that is needed.
    private static void AddDescription(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        var right = context.Description.ActionDescriptor.EndpointMetadata.OfType<EndpointRight>().FirstOrDefault();
        var title = JsonNamingPolicy.KebabCaseLower.ConvertName(operation.OperationId!).Replace('-', ' ');
        operation.Description = $"{operation.Summary}.{(right?.Right is null ? "" : $" Needs {right.Describe("the database")}.")}";
        operation.Summary = char.ToUpperInvariant(title[0]) + title[1..];
        operation.Security = right?.Right is null ? [[]] : [new() { [new(GeoOpenApi.KeyScheme, context.Document)] = [] }];
    }

    // The key is the rest of the path. Handlers read it from there, so the framework does not know it as a parameter.
    private static void AddKey(OpenApiOperation operation, string path)
    {
        if (path.EndsWith(RowEndpoints.KeyPattern, StringComparison.Ordinal))
        {
            var key = Parameter(
                "key", ParameterLocation.Path,
                "The value of the key. For a key of several columns, percent-encode each value and join them with /, as in paris/17; that "
                + "text may be percent-encoded once more, as generated clients do. "
                + $"As stored, a key has at most {GeoLimits.KeyBytesMax} bytes.",
                AnyText());
            key.Required = true;
            (operation.Parameters ??= []).Add(key);
        }
    }

    // An endpoint has one type for all formats of a file. Clients parse the format JSON, and get an array of rows.
    private static void DescribeJsonFile(OpenApiOperation operation, OpenApiDocument document)
    {
        if (operation.Responses?.GetValueOrDefault("200")?.Content is { } formats && formats.ContainsKey("text/csv"))
        {
            var rows = new OpenApiSchema { Type = JsonSchemaType.Array, Items = new OpenApiSchemaReference(nameof(JsonObject), document) };
            formats["application/json"] = new OpenApiMediaType { Schema = rows };
        }
    }

    // The framework describes the items of a stream as OpenAPI 3.2 does. Generators for 3.1 read only the schema of the content.
    private static void DescribeEvents(OpenApiOperation operation)
    {
        const string Events = "text/event-stream";
        if (operation.Responses?.GetValueOrDefault("200")?.Content is { } formats
            && formats.TryGetValue(Events, out var stream) && stream.ItemSchema is { } item)
        {
            formats[Events] = new OpenApiMediaType { Schema = item.AnyOf?[0] ?? item };
        }
    }

    private static void AddParameters(OpenApiOperation operation, RequestShape shape, IEnumerable<ImportOption> own)
    {
        operation.Parameters ??= [];
        foreach (var name in shape.Query)
        {
            var key = s_query.ContainsKey($"{operation.OperationId} {name}") ? $"{operation.OperationId} {name}" : name;
            operation.Parameters.Add(own.FirstOrDefault(option => option.Name == name) is { } option
                ? Parameter(option)
                : Parameter(name, ParameterLocation.Query, s_query[key], ValuesOf(name)));
        }

        foreach (var header in RequestHeaders.All.Where(header => shape.Headers.HasFlag(header.Kind)))
        {
            operation.Parameters.Add(Parameter(header.Name, ParameterLocation.Header, header.Description, header.Schema(shape)));
        }

        if (shape.Headers.HasFlag(TakenHeaders.Preconditions) && shape.Query.IsEmpty)
        {
            Header(operation, "If-Match", "* or a list of entity tags. The status is 412 unless the row has one of them.");
            Header(
                operation, "If-None-Match",
                "* or a list of entity tags. The status is 304 (reads) or 412 (writes) if the row has one of them.");
        }
    }

    private static OpenApiSchema ValuesOf(string parameter) => parameter switch
    {
        "limit" => Number(GeoLimits.PageRowsMax, ScanEndpoints.LimitDefault),
        "order" => Words("asc", "desc"),
        _ => QueryParameters.Flags.Contains(parameter) ? Words("false", "true") : AnyText(),
    };

    private static void AddHeaders(OpenApiOperation operation, OpenApiDocument document, bool hasVersion)
    {
        foreach (var (status, response) in operation.Responses ?? [])
        {
            var headers = ((OpenApiResponse)response).Headers = HeadersOf(document);
            foreach (var name in s_ownHeaders.Select(static header => header.Name)
                .Where(name => name == HeaderNames.ETag ? hasVersion : status is "201" or "202"))
            {
                headers[name] = new OpenApiHeaderReference(name, document);
            }
        }
    }

    /// <summary>Returns the headers that responses of the store have.</summary>
    internal static Dictionary<string, IOpenApiHeader> HeadersOf(OpenApiDocument document) => s_answerHeaders.ToDictionary(
        static header => header.Name, header => (IOpenApiHeader)new OpenApiHeaderReference(header.Name, document));

    private static void DefineHeaders(OpenApiDocument document)
    {
        foreach (var (name, description) in s_answerHeaders.Concat(s_ownHeaders))
        {
            document.AddComponent<IOpenApiHeader>(name, new OpenApiHeader
            {
                Description = description,
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
            });
        }
    }

    private static void Header(OpenApiOperation operation, string name, string description) =>
        operation.Parameters!.Add(Parameter(name, ParameterLocation.Header, description, AnyText()));

    private static OpenApiParameter Parameter(string name, ParameterLocation place, string description, OpenApiSchema schema) => new()
    {
        Name = name,
        In = place,
        Description = description,
        Schema = schema,
    };

    private static OpenApiParameter Parameter(ImportOption option) => new()
    {
        Name = option.Name,
        In = ParameterLocation.Query,
        Description = $"{char.ToUpperInvariant(option.Description[0])}{option.Description[1..]}.",
        Schema = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = option.Words.IsEmpty ? null : [.. option.Words.Select(static word => (JsonNode)word)],
        },
    };
}
