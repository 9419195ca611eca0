using System.Globalization;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.OpenApi;

/// <summary>
/// Adds to an operation the problems that it can return, by status. They follow from what the operation accepts and from its right, so no
/// route lists them. A test compares them with the responses in all other tests.
/// </summary>
internal static class ProblemResponses
{
    private const string Other = "Problem";

    // The statuses that do not come from the store.
    private static readonly int[] s_ownStatuses = [401, 403, 406, 408, 415, 500];

    private static readonly ILookup<int, ProblemKind> s_kinds = Enum.GetValues<GeoErrorKind>().Select(ProblemKinds.Of)
        .Concat(s_ownStatuses.Select(ProblemKinds.OfStatus)).ToLookup(static kind => kind.Status);

    /// <summary>Adds the problems. The shape is null for operations that are not part of the interface for rows and schemas.</summary>
    public static async Task AddAsync(
        OpenApiOperation operation, RequestShape? shape, OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        var document = context.Document!;
        await DefineAsync(context, cancellation);
        var responses = operation.Responses ??= [];
        foreach (var status in StatusesOf(operation, shape, context.Description.ActionDescriptor.EndpointMetadata))
        {
            var name = status.ToString(CultureInfo.InvariantCulture);
            if (responses.TryGetValue(name, out var own) && own.Content is { } content)
            {
                content[GeoProblem.ContentType] = Content(document);
            }
            else
            {
                responses[name] = new OpenApiResponseReference(Other + name, document);
            }
        }

        responses["default"] = new OpenApiResponseReference(Other, document);
    }

    private static IEnumerable<int> StatusesOf(OpenApiOperation operation, RequestShape? shape, IList<object> metadata)
    {
        var right = metadata.OfType<EndpointRight>().FirstOrDefault()?.Right;
        var body = metadata.OfType<IAcceptsMetadata>().LastOrDefault();
        var inPath = (operation.Parameters ?? []).Where(static one => one.In == ParameterLocation.Path).Select(static one => one.Name)
            .ToArray();
        var query = shape?.Query ?? [];
        var isTransaction = operation.Tags?.Any(static tag => tag.Name == TransactionEndpoints.Tag) == true;
        var isWrite = isTransaction || shape == RequestShape.ReadOrWrite
            || (shape?.Headers.HasFlag(TakenHeaders.Idempotency) == true && right > Right.Read);
        var isScan = query.Contains("prefix");
        var namesObject = inPath.Length > 0 || query.Contains("table")
            || body?.RequestType?.GetProperty(nameof(ExplainBody.Database)) is not null;
        var isConditional = shape?.Headers.HasFlag(TakenHeaders.Preconditions) == true && !isScan;
        (int Status, bool IsPossible)[] all =
        [
            (400, shape is not null || body is not null),
            (401, right is not null),
            (403, true),
            (404, namesObject),
            (406, shape is not null),
            (408, body is not null),
            (409, isWrite),
            (410, isTransaction || shape?.Headers.HasFlag(TakenHeaders.Consistency) == true),
            (412, isTransaction || isConditional),
            (413, body is not null || isScan),
            (415, body is not null),
            (422, isWrite || isScan || (body is not null && shape is not null) || inPath.Contains("key")),
            (429, right is not null),
            (500, true),
            (503, shape is not null || right is not null),
            (504, isWrite),
            (507, isWrite),
        ];
        return all.Where(static one => one.IsPossible).Select(static one => one.Status);
    }

    private static async Task DefineAsync(OpenApiOperationTransformerContext context, CancellationToken cancellation)
    {
        var document = context.Document!;
        if (document.Components?.Responses?.ContainsKey(Other) == true)
        {
            return;
        }

        document.AddComponent<IOpenApiSchema>(
            nameof(ProblemView), await context.GetOrCreateSchemaAsync(typeof(ProblemView), null, cancellation));
        foreach (var kinds in s_kinds)
        {
            var words = kinds.Distinct().Select(static kind => $"`{kind.Slug}`: {kind.Title}.");
            Define(document, $"{Other}{kinds.Key}", string.Join(" ", words));
        }

        Define(document, Other, "Any other problem.");
    }

    private static void Define(OpenApiDocument document, string name, string description) =>
        document.AddComponent<IOpenApiResponse>(name, new OpenApiResponse
        {
            Description = description,
            Content = new Dictionary<string, IOpenApiMediaType> { [GeoProblem.ContentType] = Content(document) },
            Headers = GeoOperationTransformer.HeadersOf(document),
        });

    private static OpenApiMediaType Content(OpenApiDocument document) =>
        new() { Schema = new OpenApiSchemaReference(nameof(ProblemView), document) };
}
