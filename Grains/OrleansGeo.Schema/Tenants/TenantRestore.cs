using System.Security.Cryptography;
using OrleansGeo.Reports;

namespace OrleansGeo.Schema.Tenants;

/// <summary>Keeps one attempt of a restore from undoing an erasure.</summary>
internal interface IRestoreGuard
{
    /// <summary>Returns null unless an erasure may cover one of the rows that the tenant is to have.</summary>
    Task<GeoError?> CheckAsync(IReadOnlyCollection<(long Table, Key Name)> rows);

    /// <summary>Call it after the commit of inserts. Returns null unless an erasure of the rows has begun meanwhile.</summary>
    Task<GeoError?> RecheckAsync(IReadOnlyCollection<(long Table, Key Name)> rows, HlcTimestamp committed);
}

/// <summary>
/// One attempt to give a tenant the rows of an earlier timestamp. It compares both states, and writes the differences in one transaction.
/// The tenant stays in its present region.
/// </summary>
internal sealed class TenantRestore(GatewayServices core, RowServices rows, RequestState scope, Tenant tenant, IRestoreGuard guard)
{
    /// <summary>Test builds only: the action of a foreign key may change the rows of other tenants.</summary>
    public const string BugTouchesOthers = "tenant-restore.touches-others";

    private const int RowsMax = 2_000_000;

    // The present rows with the hashes of their values. Those that the earlier state lacks are left in the end.
    private readonly Dictionary<(long Table, Key Name), Guid> _present = [];
    private readonly HashSet<(long Table, Key Name)> _kept = [];
    private readonly List<StepWrite> _writes = [];
    private string? _region;

    public async Task<GeoResult<RestoredTenant>> RunAsync(HlcTimestamp then)
    {
        var (now, error) = await TenantWalk.LatestAsync(core, rows, scope, tenant);
        error ??= then > now ? FutureTimestamps.OfRead(core.Host, then, "at") : tenant.Tables.CheckPast(then);
        error ??= await new TenantWalk(core, rows, tenant, now).ReadAllAsync(scope, AddPresent);
        error ??= await new TenantWalk(core, rows, tenant, then).ReadAllAsync(scope, AddEarlier);
        error ??= await guard.CheckAsync(_kept);
        error ??= _kept.Count > 0 ? null : new(
            GeoErrorKind.NotFound, "tenant-not-found", $"the tenant had no rows at {then}; nothing was changed", "at");
        var deletions = new List<StepWrite>();
        error ??= AddDeletions(deletions);
        if (error is not null)
        {
            return scope.Fail<RestoredTenant>(error);
        }

        if (deletions.Count + _writes.Count == 0)
        {
            return scope.Ok(new RestoredTenant(now.ToString(), 0, 0, 0));
        }

        var transaction = new TenantTransaction(core, rows, scope, tenant.Tables.All);
        var writes = deletions.Concat(_writes.OrderBy(static write => write.Write.Kind == WriteKind.Insert));
        if ((await transaction.WriteAsync(writes, _region ?? core.Host.Self.Region) ?? Check(transaction.State, now)) is { } refused)
        {
            return scope.Fail<RestoredTenant>(refused with { Detail = $"the tenant was not restored: {refused.Detail}" });
        }

        var (made, inserted) = (await transaction.CommitAsync(), _writes.Count(static write => write.Write.Kind == WriteKind.Insert));
        if (made.IsOk && inserted > 0 && await guard.RecheckAsync(_kept, made.Value.CommitTimestamp) is { } erasing)
        {
            return scope.Fail<RestoredTenant>(erasing);
        }

        return made.IsOk
            ? scope.Ok(new RestoredTenant(made.Value.CommitTimestamp.ToString(), inserted, _writes.Count - inserted, deletions.Count))
            : scope.Fail<RestoredTenant>(made.Error);
    }

    // A move of the tenant changes nothing but the stamps of its rows.
    private static Guid HashOf(FoundValue row) => new(SHA256.HashData(
        RowStamp.Find(row.Value) == 0 ? row.Value! : RowCodec.Encode(RowStamp.Remove(RowCodec.Decode(row.Value)))).AsSpan(0, 16));

    private static GeoError TooMany(string what, int limit) => new(
        GeoErrorKind.TooLarge, "tenant-too-large",
        $"{what} than {limit} rows; nothing was changed. Copy its tables as of that time, and take the rows from the copies");

    private GeoError? AddPresent(TableDescriptor table, List<FoundValue> page)
    {
        foreach (var row in page)
        {
            _region ??= table.HomeOf(row.Key);
            _present[(table.Id, TenantTables.NameOf(row.Key))] = HashOf(row);
        }

        return _present.Count > RowsMax ? TooMany("the tenant has more", RowsMax) : null;
    }

    // A row that now belongs to another tenant is not present, so its insert is refused.
    private GeoError? AddEarlier(TableDescriptor table, List<FoundValue> page)
    {
        var layout = RowLayout.Of(table);
        foreach (var row in page)
        {
            var name = (table.Id, TenantTables.NameOf(row.Key));
            _region ??= table.HomeOf(row.Key);
            _kept.Add(name);
            var exists = _present.Remove(name, out var hash);
            if (exists && hash == HashOf(row))
            {
                continue;
            }

            var values = layout.Decode(row);
            if (layout.Regions is { } regions)
            {
                values[regions.Position] = regions.IsInKey ? values[regions.Position] : Datum.FromString(_region!);
            }

            if (StepWrite.TryMapRow(layout, exists ? WriteKind.Put : WriteKind.Insert, values, !exists, out var write) is { } invalid)
            {
                return invalid;
            }

            _writes.Add(write);
        }

        return CheckSize(_writes.Count);
    }

    private GeoError? AddDeletions(List<StepWrite> deletions)
    {
        if (CheckSize(_writes.Count + _present.Count) is { } tooLarge)
        {
            return tooLarge;
        }

        foreach (var (id, name) in _present.Keys.Order())
        {
            var key = RowMapper.KeyOf(new([.. TableKeys.IndexPrefix(id, TableKeys.PrimaryIndex).Span, .. name.Span]));
            if (TenantTransaction.TryMapDeletion(tenant.Tables.All.Find(table => table.Id == id)!, key, out var write) is { } invalid)
            {
                return invalid;
            }

            deletions.Add(write);
        }

        return null;
    }

    private static GeoError? CheckSize(int writes) => writes > TransactionLimits.OfStatements.RowsMax
        ? TooMany("the restore would change more", TransactionLimits.OfStatements.RowsMax)
        : null;

    private GeoError? Check(TransactionState transaction, HlcTimestamp compared)
    {
        foreach (var (place, row) in transaction.Writes.Where(static write => !write.Value.IsEntry))
        {
            if (transaction.Reads.Rows.GetValueOrDefault(place)?.Version > compared)
            {
                return OpenTransactionErrors.Conflict($"a row of {row.Table.Spec.Name} has changed meanwhile");
            }

            var name = (row.Table.Id, TenantTables.NameOf(place));
            if (!_kept.Contains(name) && !_present.ContainsKey(name) && !PlantedBug.Is(BugTouchesOthers))
            {
                return new(
                    GeoErrorKind.Unprocessable, "changes-other-rows",
                    $"a foreign key would change or delete a row of {row.Table.Spec.Name} that is not of the tenant");
            }
        }

        return null;
    }
}
