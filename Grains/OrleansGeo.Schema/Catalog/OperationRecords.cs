namespace OrleansGeo.Schema;

/// <summary>Makes and writes the records of operations. A change of the catalog writes such a record with its other records.</summary>
internal static class OperationRecords
{
    // Differs from all positions that number the decisions of a request.
    private const int IdPosition = int.MinValue;

    /// <summary>Returns an id. With a client's key, it is derived from the key, so a repeated request names the same operation.</summary>
    public static string NewId(GatewayServices core, string database, string? idempotencyKey)
    {
        var random = new byte[6];
        if (idempotencyKey is null)
        {
            core.Host.Prng.Fill(random);
        }
        else
        {
            RequestIds.FromKey(database, idempotencyKey, IdPosition).AsSpan(0, random.Length).CopyTo(random);
        }

        return Convert.ToHexStringLower(random);
    }

    /// <summary>Returns an error when too many operations are running to begin another one.</summary>
    public static GeoError? TooMany(GatewayServices core) =>
        core.View.Operations.Values.Count(static operation => !operation.HasEnded) < GeoLimits.OperationsMax ? null : new(
            GeoErrorKind.Overloaded, "too-many-operations",
            $"{GeoLimits.OperationsMax} operations are running, which is the limit; wait until one ends", RetryAfterMs: 5000);

    /// <summary>Tries once, and briefly, to write the record of an operation that only shows the progress of other work.</summary>
    public static async Task ReportAsync(this CatalogCommit commit, GatewayServices core, OperationRecord operation)
    {
        var scope = core.Host.NewRequest(TimeSpan.FromSeconds(1));
        var write = operation.Version == HlcTimestamp.Zero ? Begin(operation) : Write(operation);
        if ((await commit.WriteOnceAsync(scope, write)).Outcome is RangeOutcome.Written written)
        {
            await core.AwaitViewAsync(scope, written.Index);
        }
    }

    public static KeyWrite Begin(OperationRecord operation) =>
        new(WriteKind.Put, SystemKeys.Operation(operation.Id), operation.Encode(), Precondition.Absent);

    public static KeyWrite Write(OperationRecord operation) =>
        new(WriteKind.Put, SystemKeys.Operation(operation.Id), operation.Encode(), Precondition.VersionIs(operation.Version));
}
