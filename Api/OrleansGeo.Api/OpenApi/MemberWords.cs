using System.Text.Json.Nodes;
using Microsoft.OpenApi;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.OpenApi;

/// <summary>
/// Lists the allowed words of members of requests. Members of responses have no such list: a response may get a new word, and generated
/// clients reject words that they do not know.
/// </summary>
internal static class MemberWords
{
    private static readonly string[] s_goals = Words(SchemaWords.Goals);
    private static readonly string[] s_placements = Words(SchemaWords.Placements);
    private static readonly string[] s_writes = ["put", "insert", "merge", "delete", "increment"];
    private static readonly string[] s_batchWrites = [.. s_writes, "upsert"];
    private static readonly string[] s_isolations = ["serializable", "strict"];

    private static readonly Dictionary<(string Body, string Member), string[]> s_words = new()
    {
        [(nameof(ColumnBody), "type")] = Words(SchemaWords.Types),
        [(nameof(ColumnChangeBody), "type")] = Words(SchemaWords.Types),
        [(nameof(LocalityBody), "type")] = ["regional", "regional-by-row", "global"],
        [(nameof(LocalityBody), "rehome")] = Words(SchemaWords.RehomePolicies),
        [(nameof(DatabaseBody), "survive")] = s_goals,
        [(nameof(DatabaseBody), "placement")] = s_placements,
        [(nameof(DatabaseChangeBody), "survive")] = s_goals,
        [(nameof(DatabaseChangeBody), "placement")] = s_placements,
        [(nameof(TableBody), "survive")] = s_goals,
        [(nameof(TableChangeBody), "survive")] = s_goals,
        [(nameof(BatchWriteBody), "op")] = s_batchWrites,
        [(nameof(TransactionWriteBody), "op")] = s_writes,
        [(nameof(TransactionConditionBody), "op")] = ["=", "!=", "<", "<=", ">", ">=", "is null", "is not null"],
        [(nameof(TransactionBody), "isolation")] = s_isolations,
        [(nameof(TransactionBeginBody), "isolation")] = s_isolations,
        [(nameof(ExplainBody), "operation")] = ["read", "scan", "write", "transaction"],
        [(nameof(ExplainBody), "op")] = s_batchWrites,
        [(nameof(ExplainBody), "isolation")] = s_isolations,
    };

    public static void Add((string Body, string Member) member, OpenApiSchema schema)
    {
        if (s_words.TryGetValue(member, out var words))
        {
            schema.Enum = [.. words.Select(static word => (JsonNode)word)];
            if (schema.Type?.HasFlag(JsonSchemaType.Null) == true)
            {
                schema.Enum.Add(JsonNullSentinel.JsonNull);
            }
        }
    }

    private static string[] Words<T>((string Word, T Value)[] words) => [.. words.Select(static word => word.Word)];
}
