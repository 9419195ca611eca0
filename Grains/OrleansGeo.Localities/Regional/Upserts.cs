namespace OrleansGeo.Localities;

/// <summary>The rules of requests with upserts. <see cref="UpsertMapper"/> maps the writes themselves.</summary>
internal static class Upserts
{
    /// <summary>Returns null if a request has no upsert or all nodes know upserts, and otherwise its error.</summary>
    public static async ValueTask<GeoError?> RequireVersionAsync(GatewayServices core, RequestState scope, ImmutableArray<RowWrite> writes)
    {
        if (core.View.Version >= ClusterVersion.Fourth || !writes.Any(static write => write.Kind == WriteKind.Upsert))
        {
            return null;
        }

        return await core.RequireVersionAsync(scope, ClusterVersion.Fourth, "the request has an upsert", null);
    }

    /// <summary>Returns null, or the error for the first upsert among the writes of a transaction.</summary>
    public static GeoError? RefuseIn(ImmutableArray<TransactionWrite> writes)
    {
        for (var position = 0; position < writes.Length; position++)
        {
            if (writes[position].Write.Kind == WriteKind.Upsert)
            {
                return TransactionMapper.At("writes", position, new(
                    GeoErrorKind.Invalid, "unknown-write",
                    "a transaction cannot have an upsert; use a put or a merge, or INSERT … ON CONFLICT of SQL"));
            }
        }

        return null;
    }

    /// <summary>An upsert misses its row only if it cannot create it. Replaces that error by the reason.</summary>
    public static GeoResult<WriteResult> WithRefusalOfNewRow(GeoResult<WriteResult> result, TableDescriptor table, RowWrite upsert) =>
        result.Error is { Code: RowWrites.MissingCode } && UpsertMapper.RefusalOfNewRow(table, upsert) is { } refusal
            ? result with { Error = refusal with { Detail = $"the row is new, and {refusal.Detail}" } }
            : result;
}
