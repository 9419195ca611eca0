using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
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
            + "themselves are not read, and their version is null.",
        ["where"] = "Conditions that a row must all satisfy: comma-separated 'column op literal', where op is one of = != < <= > >=. "
            + "The format of literals is that of prefix, by the column's type. One space on each side of the operator is ignored. "
            + "A literal without single quotes is refused if it has spaces around it or looks like code, such as \"a\" or a && b. "
            + "A null satisfies only 'column is null'; the opposite is 'column is not null'. Conditions can be combined with or, and, and "
            + "parentheses; put text in single quotes then. 'column.member.member' names a value inside a json column.",
        ["all"] = "true to confirm that all rows of the table are to be deleted. Needed without prefix and where, and refused with them.",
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
        ["empty"] = "true to replace ranges without any surviving replica by empty ones. Their data is lost.",
        ["table"] = "Return only the ranges of this table, given as db.table.",
    };

    // The values that query parameters accept, where they are not any text.
    private static readonly Dictionary<string, Func<OpenApiSchema>> s_values = new(StringComparer.Ordinal)
    {
        ["limit"] = static () => Number(GeoLimits.PageRowsMax, ScanEndpoints.LimitDefault),
        ["all"] = static () => Words("false", "true"),
        ["order"] = static () => Words("asc", "desc"),
        ["before"] = static () => Words("false", "true"),
        ["force"] = static () => Words("false", "true"),
        ["empty"] = static () => Words("false", "true"),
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

    public async Task TransformAsync(
        OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata;
        var path = context.Description.RelativePath ?? "";
        var shape = path.StartsWith("v1/", StringComparison.Ordinal) ? metadata.OfType<RequestShape>().FirstOrDefault() : null;
        AddDescription(operation, context);
        AddKey(operation, path);
        if (shape is not null)
        {
            DefineHeaders(context.Document!);
            AddParameters(operation, shape, metadata.OfType<ImportOption>());
            AddHeaders(operation.Responses ??= [], context.Document!);
        }

        await ProblemResponses.AddAsync(operation, shape, context, cancellationToken);
    }

    // The first sentence is the title of the operation. The others are its description, followed by the right that it needs.
    private static void AddDescription(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        var sentences = (operation.Summary ?? "").Split(". ", 2);
        var description = sentences.Length > 1 ? sentences[1] + "." : "";
        var right = context.Description.ActionDescriptor.EndpointMetadata.OfType<EndpointRight>().FirstOrDefault();
        if (right is { Right: not null })
        {
            description += $" Needs {right.Describe("the database")}.";
            operation.Security = [new() { [new(GeoOpenApi.KeyScheme, context.Document)] = [] }];
        }

        operation.Summary = sentences[0];
        operation.Description = description.Length == 0 ? null : description.TrimStart();
    }

    // The key is the rest of the path. Handlers read it from there, so the framework does not know it as a parameter.
    private static void AddKey(OpenApiOperation operation, string path)
    {
        if (path.EndsWith(RowEndpoints.KeyPattern, StringComparison.Ordinal))
        {
            var key = Parameter(
                "key", ParameterLocation.Path,
                "The values of the key's columns as percent-encoded path segments; a / within a value is %2F. As stored, a key has at most "
                + $"{GeoLimits.KeyBytesMax} bytes.",
                AnyText());
            key.Required = true;
            (operation.Parameters ??= []).Add(key);
        }
    }

    private static void AddParameters(OpenApiOperation operation, RequestShape shape, IEnumerable<ImportOption> own)
    {
        operation.Parameters ??= [];
        foreach (var name in shape.Query)
        {
            operation.Parameters.Add(own.FirstOrDefault(option => option.Name == name) is { } option
                ? Parameter(option)
                : Parameter(name, ParameterLocation.Query, s_query[name], s_values.GetValueOrDefault(name, AnyText)()));
        }

        foreach (var header in RequestHeaders.All.Where(header => shape.Headers.HasFlag(header.Kind)))
        {
            operation.Parameters.Add(Parameter(header.Name, ParameterLocation.Header, header.Description, header.Schema()));
        }

        if (shape.Headers.HasFlag(TakenHeaders.Preconditions) && shape.Query.IsEmpty)
        {
            Header(operation, "If-Match", "* or a list of entity tags. The status is 412 unless the row has one of them.");
            Header(
                operation, "If-None-Match",
                "* or a list of entity tags. The status is 304 (reads) or 412 (writes) if the row has one of them.");
        }
    }

    private static void AddHeaders(OpenApiResponses responses, OpenApiDocument document)
    {
        foreach (var response in responses.Values.OfType<OpenApiResponse>())
        {
            response.Headers = HeadersOf(document);
        }
    }

    /// <summary>Returns the headers that responses of the store have.</summary>
    internal static Dictionary<string, IOpenApiHeader> HeadersOf(OpenApiDocument document) => s_answerHeaders.ToDictionary(
        static header => header.Name, header => (IOpenApiHeader)new OpenApiHeaderReference(header.Name, document));

    private static void DefineHeaders(OpenApiDocument document)
    {
        foreach (var (name, description) in s_answerHeaders)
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
