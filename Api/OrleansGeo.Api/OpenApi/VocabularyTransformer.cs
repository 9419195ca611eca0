using System.Text.Json.Nodes;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.OpenApi;

/// <summary>
/// Lists the allowed words of members of requests. Members of responses have no such list: a response may get a new word, and generated
/// clients reject words that they do not know.
/// </summary>
internal sealed class VocabularyTransformer : IOpenApiSchemaTransformer
{
    private static readonly string[] s_goals = Words(SchemaWords.Goals);
    private static readonly string[] s_placements = Words(SchemaWords.Placements);
    private static readonly string[] s_writes = ["put", "insert", "merge", "delete", "increment"];
    private static readonly string[] s_isolations = ["serializable", "strict"];

    private static readonly Dictionary<(Type Body, string Member), string[]> s_words = new()
    {
        [(typeof(ColumnBody), "type")] = Words(SchemaWords.Types),
        [(typeof(ColumnChangeBody), "type")] = Words(SchemaWords.Types),
        [(typeof(LocalityBody), "type")] = ["regional", "regional-by-row", "global"],
        [(typeof(LocalityBody), "rehome")] = Words(SchemaWords.RehomePolicies),
        [(typeof(DatabaseBody), "survive")] = s_goals,
        [(typeof(DatabaseBody), "placement")] = s_placements,
        [(typeof(DatabaseChangeBody), "survive")] = s_goals,
        [(typeof(DatabaseChangeBody), "placement")] = s_placements,
        [(typeof(TableBody), "survive")] = s_goals,
        [(typeof(TableChangeBody), "survive")] = s_goals,
        [(typeof(BatchWriteBody), "op")] = s_writes,
        [(typeof(TransactionWriteBody), "op")] = s_writes,
        [(typeof(TransactionConditionBody), "op")] = ["=", "!=", "<", "<=", ">", ">=", "is null", "is not null"],
        [(typeof(TransactionBody), "isolation")] = s_isolations,
        [(typeof(TransactionBeginBody), "isolation")] = s_isolations,
        [(typeof(ExplainBody), "operation")] = ["read", "scan", "write", "transaction"],
        [(typeof(ExplainBody), "op")] = s_writes,
        [(typeof(ExplainBody), "isolation")] = s_isolations,
    };

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        if (context.JsonPropertyInfo is { } property && s_words.TryGetValue((property.DeclaringType, property.Name), out var words))
        {
            schema.Enum = [.. words.Select(static word => (JsonNode)word)];
            if (schema.Type?.HasFlag(JsonSchemaType.Null) == true)
            {
                schema.Enum.Add(JsonNullSentinel.JsonNull);
            }
        }

        return Task.CompletedTask;
    }

    private static string[] Words<T>((string Word, T Value)[] words) => [.. words.Select(static word => word.Word)];
}
