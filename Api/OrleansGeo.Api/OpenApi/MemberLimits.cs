using Microsoft.OpenApi;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.OpenApi;

/// <summary>Adds the limits of the members of requests: the length of names, and the number of items of lists.</summary>
internal static class MemberLimits
{
    // In quotes, each character of a name may be doubled.
    private const int QuotedCharsMax = (2 * GeoLimits.NameCharsMax) + 2;

    private static readonly Dictionary<(string Body, string Member), int> s_nameCharsMax = new()
    {
        [(nameof(DatabaseBody), "name")] = QuotedCharsMax,
        [(nameof(TableBody), "name")] = (2 * QuotedCharsMax) + 1,
        [(nameof(ColumnBody), "name")] = GeoLimits.NameCharsMax,
        [(nameof(IndexBody), "name")] = GeoLimits.NameCharsMax,
        [(nameof(SavepointBody), "name")] = GeoLimits.NameCharsMax,
        [(nameof(CheckBody), "name")] = GeoLimits.NameCharsMax,
        [(nameof(ForeignKeyBody), "name")] = GeoLimits.NameCharsMax,
    };

    private static readonly Dictionary<(string Body, string Member), int> s_itemsMax = new()
    {
        [(nameof(TableBody), "columns")] = GeoLimits.ColumnsMax,
        [(nameof(TableBody), "primaryKey")] = GeoLimits.KeyColumnsMax,
        [(nameof(TableBody), "indexes")] = GeoLimits.IndexesMax,
        [(nameof(TableBody), "checks")] = GeoLimits.ChecksMax,
        [(nameof(TableBody), "foreignKeys")] = GeoLimits.ForeignKeysMax,
        [(nameof(TableChangeBody), "addColumns")] = GeoLimits.ColumnsMax,
        [(nameof(IndexBody), "columns")] = GeoLimits.KeyColumnsMax,
        [(nameof(BatchBody), "writes")] = GeoLimits.BatchWritesMax,
        [(nameof(TransactionBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(nameof(TransactionBody), "conditions")] = GeoLimits.TransactionStepsMax,
        [(nameof(TransactionBody), "writes")] = GeoLimits.TransactionStepsMax,
        [(nameof(TransactionReadsBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(nameof(TransactionWritesBody), "writes")] = GeoLimits.TransactionStepsMax,
        [(nameof(ExplainBody), "keys")] = GeoLimits.PageRowsMax,
        [(nameof(ExplainBody), "reads")] = GeoLimits.TransactionStepsMax,
        [(nameof(ExplainBody), "conditions")] = GeoLimits.TransactionStepsMax,
        [(nameof(ExplainBody), "writes")] = GeoLimits.TransactionStepsMax,
    };

    public static void Add((string Body, string Member) member, OpenApiSchema schema)
    {
        if (s_nameCharsMax.TryGetValue(member, out var charsMax))
        {
            (schema.MinLength, schema.MaxLength) = (1, charsMax);
        }

        if (s_itemsMax.TryGetValue(member, out var itemsMax))
        {
            schema.MaxItems = itemsMax;
        }

        if (member == (nameof(TransactionBeginBody), "idleTimeoutMs"))
        {
            (schema.Minimum, schema.Maximum) = ("1", $"{(long)GeoLimits.IdleTimeoutMax.TotalMilliseconds}");
        }
    }
}
