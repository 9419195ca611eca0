namespace OrleansGeo.Schema;

/// <summary>
/// Makes the foreign keys of a table that is created or brought back wait for a test of its rows. Even a new table needs that: until the
/// ranges of a parent refuse its earlier record, a node can delete the parent of a new row.
/// </summary>
internal static class ForeignKeyValidations
{
    /// <summary>Test builds only: a new table is answered while its test waits for the open transactions of its parents.</summary>
    public const string BugAnswersWhileWaiting = "foreign-keys.answers-while-waiting";

    private const string What = "validate the foreign keys";

    /// <summary>Returns a new table with keys as a client has given them, and the write that begins their test if one is needed.</summary>
    public static (TableDescriptor Table, KeyWrite[] Writes) OfNew(
        GatewayServices core, RequestState scope, TableDescriptor table) => Begin(
        core,
        ForeignKeyStates.With(table, table.Spec.ForeignKeys.Select(static key => ForeignKeyRules.AsGiven(key) with { Valid = true })),
        key => key.ReferencedTable != table.Spec.Name,
        core.Host.Clock.AddMillis((long)SchemaFences.PatienceOf(scope).TotalMilliseconds));

    /// <summary>Does the same for a dropped table. It loses the keys whose parents were dropped, or no longer fit.</summary>
    public static (TableDescriptor Table, KeyWrite[] Writes) OfUndropped(GatewayServices core, TableDescriptor table)
    {
        var view = core.View;
        table = table.Spec.ForeignKeys.Select(static key => key.Link!.Parent)
            .Aggregate(table, (child, parent) => TableSuccession.Relinked(child, parent, TableSuccession.NewestOf(view, parent)));
        var kept = table.Spec.ForeignKeys.Where(key =>
            !key.IsTentative && ForeignKey.Of(view, table, key) is { } linked && ForeignKeyRules.Fits(key, table, linked.Parent.Table));
        return Begin(core, ForeignKeyStates.With(table, kept), WasValid);
    }

    /// <summary>Does the same for a table that gets its keys to a dropped table back.</summary>
    public static (TableDescriptor Table, KeyWrite[] Writes) OfRestored(GatewayServices core, TableDescriptor table, long parent) =>
        Begin(core, table, key => key.Link!.Parent == parent && WasValid(key));

    /// <summary>Does the same for a table that comes back with its database. Only the tests that the drop has ended begin again.</summary>
    public static (TableDescriptor Table, KeyWrite[] Writes) OfUndroppedDatabase(GatewayServices core, TableDescriptor table) => Begin(
        core, ForeignKeyStates.With(table, table.Spec.ForeignKeys.Where(static key => !key.IsTentative)),
        static key => key.Validation is not null);

    private static bool WasValid(ForeignKeySpec key) => key.Valid || key.Validation is not null;

    private static (TableDescriptor Table, KeyWrite[] Writes) Begin(
        GatewayServices core, TableDescriptor table, Func<ForeignKeySpec, bool> isTested, HlcTimestamp waitsUntil = default)
    {
        if (!table.Spec.ForeignKeys.Any(isTested))
        {
            return (table, []);
        }

        var id = OperationRecords.NewId(core, table.Database, null);
        var operation = new OperationRecord(id, table.Database, table.Spec.Name, OperationState.Running, core.Host.Clock, null)
        {
            Job = new(ValidationKinds.ValidateForeignKey, What, new ValidationState(table.Id, 0) { WaitsUntil = waitsUntil }.Encode()),
        };
        return (ForeignKeyStates.Change(table, isTested, key => key with { Valid = false, Validation = id }),
            [OperationRecords.Begin(operation)]);
    }

    /// <summary>Returns a new table when its keys were tested, or as it is if that takes long.</summary>
    public static async Task<TableDescriptor> AwaitAsync(GatewayServices core, RequestState scope, TableDescriptor table)
    {
        if (table.Spec.ForeignKeys.FirstOrDefault(static key => key.Validation is not null)?.Validation is not { } id)
        {
            return table;
        }

        // The client must not write children while an open transaction can still delete their parents.
        if (core.View.Operations.GetValueOrDefault(id)?.Job is { } job
            && ValidationState.Decode(job.Data).PatienceAt(core.Host.Clock) is var patience && patience > TimeSpan.Zero
            && !PlantedBug.Is(BugAnswersWhileWaiting))
        {
            await ValidationRequests.AwaitEndAsync(core, scope.Fork(patience), id);
        }

        var part = ValidationRequests.ForkForEmptyTable(scope);
        if (await ValidationRequests.AwaitEndAsync(core, part, id))
        {
            await CatalogAnnouncement.AwaitNodesAsync(core, part, core.View.Applied);
        }

        return core.View.TableOf(table.Id)?.Info is { } now && now.Spec.Name == table.Spec.Name ? now : table;
    }
}
