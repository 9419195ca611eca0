using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.OpenApi;

/// <summary>Adds the limits of the members of requests: the length of names, and the number of items of lists.</summary>
internal sealed class LimitTransformer : IOpenApiSchemaTransformer
{
    private static readonly HashSet<(Type Body, string Member)> s_names =
    [
        (typeof(DatabaseBody), "name"), (typeof(TableBody), "name"), (typeof(ColumnBody), "name"), (typeof(IndexBody), "name"),
        (typeof(SavepointBody), "name"),
    ];

    private static readonly Dictionary<(Type Body, string Member), int> s_itemsMax = new()
    {
        [(typeof(TableBody), "columns")] = GeoLimits.ColumnsMax,
        [(typeof(TableBody), "primaryKey")] = GeoLimits.KeyColumnsMax,
        [(typeof(TableBody), "indexes")] = GeoLimits.IndexesMax,
        [(typeof(TableChangeBody), "addColumns")] = GeoLimits.ColumnsMax,
        [(typeof(IndexBody), "columns")] = GeoLimits.KeyColumnsMax,
        [(typeof(BatchBody), "writes")] = GeoLimits.BatchWritesMax,
        [(typeof(TransactionBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(typeof(TransactionBody), "conditions")] = GeoLimits.TransactionStepsMax,
        [(typeof(TransactionBody), "writes")] = GeoLimits.TransactionStepsMax,
        [(typeof(TransactionReadsBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(typeof(TransactionWritesBody), "writes")] = GeoLimits.TransactionStepsMax,
        [(typeof(ExplainBody), "keys")] = GeoLimits.PageRowsMax,
        [(typeof(ExplainBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(typeof(ExplainBody), "conditions")] = GeoLimits.TransactionStepsMax,
        [(typeof(ExplainBody), "writes")] = GeoLimits.TransactionStepsMax,
    };

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        if (context.JsonPropertyInfo is not { } property)
        {
            return Task.CompletedTask;
        }

        var member = (property.DeclaringType, property.Name);
        if (s_names.Contains(member))
        {
            (schema.MinLength, schema.MaxLength) = (1, GeoLimits.NameCharsMax);
        }

        if (s_itemsMax.TryGetValue(member, out var itemsMax))
        {
            schema.MaxItems = itemsMax;
        }

        if (member == (typeof(TransactionBeginBody), "idleTimeoutMs"))
        {
            (schema.Minimum, schema.Maximum) = ("1", $"{(long)GeoLimits.IdleTimeoutMax.TotalMilliseconds}");
        }

        return Task.CompletedTask;
    }
}
