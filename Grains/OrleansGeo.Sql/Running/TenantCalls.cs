using System.Text.Json;
using System.Text.Json.Serialization;
using OrleansGeo.Reports;
using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>Computes the <see cref="TenantFunctions"/>. Each sends a request to the store, with its caller's rights.</summary>
internal sealed class TenantCalls(PartRun run)
{
    private const long MillisMax = (1L << 47) - 1;

    public async Task<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments)
    {
        if (function.HasEffects)
        {
            CheckIsAlone(function.Name);
        }

        var table = await FindTableAsync(arguments[0].AsInt64);
        var key = ParseKey(table, function.Parameters[1] == SqlType.Text ? [arguments[1]] : arguments[1].AsArray);
        var (store, name) = (run.Sql.StoreOf(run.Request), new TableRef(table.Database, table.Spec.Name));
        var (options, stop) = (new RequestOptions(run.Scope.Remaining), run.Scope.Cancellation);
        switch (function.Name)
        {
            case TenantFunctions.Show:
                var report = ValueOf(await store.DescribeTenantAsync(name, key, options, stop));
                return SqlValue.Text(JsonSerializer.Serialize(report, TenantJson.Default.TenantReport));
            case TenantFunctions.Export:
                return await new TenantRowCalls(run, name, key).ExportAsync(arguments is [_, _, var time] ? TimestampOf(time) : null);
            case TenantFunctions.Changes:
                return await new TenantRowCalls(run, name, key).ReadChangesAsync(arguments[2].AsText);
            case TenantFunctions.Restore:
                var restored = ValueOf(await store.RestoreTenantAsync(name, key, TimestampOf(arguments[2]), options, stop));
                return SqlValue.Text(JsonSerializer.Serialize(restored, TenantJson.Default.RestoredTenant));
            default:
                return SqlValue.Text(ValueOf(await store.EraseRowsAsync(name, [key], options, stop)).Id);
        }
    }

    public static T ValueOf<T>(GeoResult<T> result)
        where T : class => result.Value ?? throw new StoreFailedException(result.Error!);

    private static HlcTimestamp TimestampOf(SqlValue time) => HlcTimestamp.FromMillis(Math.Clamp(time.AsInt64 / 1_000, 0, MillisMax));

    private static ImmutableArray<Datum> ParseKey(TableDescriptor table, SqlValue[] texts)
    {
        var columns = table.Spec.PrimaryKey;
        if (texts.Length != columns.Length || Array.Exists(texts, static text => text.IsNull))
        {
            throw new SqlException(
                SqlStates.InvalidParameterValue, $"the key of {table.Spec.Name} needs a value for each of {string.Join(", ", columns)}");
        }

        var key = new Datum[texts.Length];
        for (var i = 0; i < key.Length; i++)
        {
            var column = table.Spec.Columns[table.IndexOf(columns[i])];
            if (!DatumText.TryParse(column.Type, texts[i].AsText, out key[i], out var why))
            {
                throw new SqlException(SqlStates.InvalidTextRepresentation, $"the key column {column.Name}: {why}");
            }
        }

        return [.. key];
    }

    // No rollback could undo the call.
    private void CheckIsAlone(string function)
    {
        var part = run.Request.Part;
        if (part.IsReadOnly)
        {
            throw new SqlException(SqlStates.ReadOnlyTransaction, $"cannot execute {function}() in a read-only transaction");
        }

        if (run.Request.Block != BlockKind.None || part.Inner is not null || part.FirstWritten is not null || part.Statements.Length > 1)
        {
            throw new SqlException(SqlStates.ActiveTransaction, $"{function}() cannot run inside a transaction block");
        }
    }

    private async Task<TableDescriptor> FindTableAsync(long oid)
    {
        var request = run.Request.Whole;
        var catalog = new CatalogSnapshot(run.Scope.View, request.Database, request.Sql.Rights);
        var relation = await run.Core.Host.ScanBesideAsync(() => catalog.Objects.RelationsByOid.GetValueOrDefault(oid));
        return (relation as CatalogTable)?.Info ?? throw new SqlException(SqlStates.WrongObjectType, "the first argument must be a table");
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(TenantReport))]
[JsonSerializable(typeof(RestoredTenant))]
internal sealed partial class TenantJson : JsonSerializerContext;
