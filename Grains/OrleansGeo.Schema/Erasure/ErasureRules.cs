using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>Decides from the catalog whether an erasure can begin and continue, and what it cannot reach. Pure.</summary>
internal static class ErasureRules
{
    /// <summary>Returns the write that begins an erasure.</summary>
    public static KeyWrite Begin(string id, string database, string? table, ErasureState state, HlcTimestamp now)
    {
        // Callers that may not read rows can see the description, so it has no values.
        var count = state.Keys.Hashes.Length;
        var what = $"erase {(count == 0 ? "the old versions" : count == 1 ? "1 row" : $"{count} rows")} of {state.Keys.Table}"
            + (state.Tables.Any(static one => !one.ColumnIds.IsEmpty) ? ", with all followers" : "");
        return OperationRecords.Begin(
            new(id, database, table, OperationState.Running, now, null) { Job = new(ErasureState.Kind, what, state.Encode()) });
    }

    /// <summary>Returns the tables of an erasure.</summary>
    public static ImmutableArray<ErasedTable> TablesOf(TenantTables tables) =>
    [
        new(tables.Root.Id, -1, [], []),
        .. tables.Keys.Select(key => FollowerOf(
            key, key.Parent.Table.Id == tables.Root.Id ? -1 : tables.All.FindIndex(table => table.Id == key.Parent.Table.Id))),
    ];

    /// <summary>Returns the table that follows by a key, given the <see cref="ErasedTable.Parent"/>.</summary>
    public static ErasedTable FollowerOf(ForeignKey key, int parent) => new(
        key.Child.Id,
        parent,
        [
            .. RowLayout.Of(key.Parent.Table).KeyPositions
                .Select(position => key.Spec.Link!.ColumnIds[Array.IndexOf(key.ParentColumns, position)]),
        ],
        [.. key.Spec.Link!.ColumnIds.Where((_, i) => key.MayBePadded[i])]);

    /// <summary>Describes the tables of an erasure for the search in backups.</summary>
    public static ImmutableArray<ErasedSource> SourcesOf(SystemView view, TenantTables tables) =>
    [
        .. tables.All.Zip(TablesOf(tables), (table, erased) =>
            new ErasedSource(table.Spec.Name, TableOrigin.LineOf(table, view.InstanceId, HlcTimestamp.Max), ShapeOf(table, erased))),
    ];

    /// <summary>Returns the <see cref="ErasedSource.Shape"/>. A key of another shape means other rows, or has another hash.</summary>
    public static string ShapeOf(TableDescriptor table, ErasedTable erased) => string.Join(' ', RowLayout.Of(table).KeyPositions
        .Concat(erased.ColumnIds.Select(id => table.ColumnIds.IndexOf(id)))
        .Select(position => position < 0 ? "missing" : $"{table.ColumnIds[position]}:{(int)table.Spec.Columns[position].Type}"));

    /// <summary>Returns null unless a dropped table or database, or the former rows of a rewritten table, may have the rows.</summary>
    public static GeoError? CheckDropped(SystemView view, TenantTables tables)
    {
        var kept = view.DroppedDatabases.Values.Select(static database => database.Spec.Name).Prepend(tables.Root.Database)
            .SelectMany(database => DroppedTables.KeptIn(view, database)).Select(static record => record.Info).ToList();
        var (identities, names) = (tables.All.SelectMany(LineOf).ToHashSet(), new List<string>());
        while (kept.Find(IsRelated) is { } table)
        {
            kept.Remove(table);
            identities.UnionWith(LineOf(table));
            names.Add(table.Database == tables.Root.Database ? table.Spec.Name : $"the database {table.Database}");
        }

        return names.Count == 0 ? null : new(
            GeoErrorKind.Unprocessable, "dropped-table-has-rows",
            $"the rows may also be in {string.Join(", ", names.Distinct())}, which a drop, a truncation or a rewrite has left for an undo; "
            + "purge these first, or wait until they are removed", "table");

        IEnumerable<(string? Instance, long Identity)> LineOf(TableDescriptor table) =>
            [(view.InstanceId, table.Identity), .. table.Origins.Select(static origin => (origin.Instance, origin.Identity))];

        bool IsRelated(TableDescriptor table) => identities.Overlaps(LineOf(table))
            || (FollowingKeys.Of(table.Spec)?.Link?.Parent is { } parent
                && identities.Contains((view.InstanceId, view.TableOf(parent)?.Info.Identity ?? parent)));
    }

    /// <summary>Names the dropped databases that had the same name. The application may have written the same rows to them.</summary>
    public static IEnumerable<string> FindNamesakes(SystemView view, string database) => DroppedDatabases.Named(view, database)
        .Select(static dropped => $"the dropped database {dropped.Spec.Name} had the same name, and keeps its rows until it is purged");

    /// <summary>Returns the tables whose changes since a backup must not be added to it, because it may have erased rows.</summary>
    public static IEnumerable<long> FindErasedSince(SystemView view, HlcTimestamp at) => view.Operations.Values
        .Where(static operation => !operation.HasEnded || operation.State == OperationState.Done)
        .Select(ErasureState.Of).OfType<ErasureState>().Where(state => state.Stage == ErasureStage.Removing || at < state.DeletedAt)
        .SelectMany(static state => state.Tables).Select(static table => table.Id);

    /// <summary>Names the other tables whose rows the deletion changes. Their old versions are not erased.</summary>
    public static IEnumerable<string> FindCascades(SystemView view, TenantTables tables) => tables.All
        .SelectMany(table => ForeignKey.To(view, table))
        .Where(key => key.Spec.OnDelete == ForeignKeyAction.Cascade && !tables.All.Exists(table => table.Id == key.Child.Id))
        .Select(static key => $"the rows of {key.Child.Spec.Name} that a cascade has deleted keep their old versions, because that table "
            + "does not follow the erased rows");

    /// <summary>
    /// Returns further keys that a restore must ignore, because a deletion was refused. That is the key that the error names. After another
    /// error, such as that of a cascade, these are the keys with actions; and as the last resort, all keys.
    /// </summary>
    public static BrokenKey[] FindBrokenKeys(SystemView view, ErasureState state, GeoError refusal)
    {
        var keys = state.Tables.Select(one => view.TableOf(one.Id)?.Info).OfType<TableDescriptor>()
            .SelectMany(table => ForeignKey.To(view, table)).Where(key => !state.BrokenKeys.Contains(NameOf(key))).ToList();
        var named = keys.FindAll(key => key.Spec.Name == refusal.Facts?.GetValueOrDefault(Sql.SqlFacts.Constraint));
        List<ForeignKey>[] choices =
        [
            named.FindAll(key => key.Child.Spec.Name == refusal.Facts?.GetValueOrDefault(Sql.SqlFacts.Table)),
            named,
            keys.FindAll(static key => key.ChangeOfChildren(isParentDeleted: true) is not null),
        ];
        return [.. (Array.Find(choices, static some => some.Count > 0) ?? keys).Select(NameOf)];

        static BrokenKey NameOf(ForeignKey key) => new(key.Child.Id, key.Spec.Name);
    }

    /// <summary>Returns why an erasure cannot succeed any more, or null.</summary>
    public static string? FindFailure(SystemView view, OperationRecord operation, ErasureState state) =>
        state.Stage == ErasureStage.Removing && state.Tables.Any(one => view.TableOf(one.Id) is null || view.Dropped.ContainsKey(one.Id))
            ? "one of the tables was dropped, truncated or rewritten; purge its former rows, and begin the erasure again"
        : view.QuorumRecoveries.Values.Any(recovery => recovery.At >= operation.Begun && IsIn(view, recovery, operation.Database))
            ? "a range was rebuilt from a replica that may have the rows; begin the erasure again"
        : null;

    /// <summary>Names work that may have read the rows before their deletion, and may store them after it; else null.</summary>
    public static string? FindEarlierWork(SystemView view, string database, IEnumerable<TableDescriptor> tables, HlcTimestamp deletedAt) =>
        view.Operations.Values.FirstOrDefault(other => other.Database == database && !(other.Ended <= deletedAt)
            && (other.Job?.AsOf ?? other.Begun) <= deletedAt
            && (other.Index is not null || other.Job is { Kind: EntryRemovalState.Kind } or { AsOf: not null })) is { } operation
            ? $"the operation {operation.Id} must end first"
        : tables.FirstOrDefault(static table => table.Hold is not null || table.Becomes is not null) is { } changing
            ? $"a change of the table {changing.Spec.Name} must end first"
        : null;

    /// <summary>Names the nodes that keep writes of a lost range for their operator.</summary>
    public static IEnumerable<string> FindLeftBehind(SystemView view, string database) => view.LeftBehind
        .Where(left => left.Value.Writes > 0 && view.QuorumRecoveries.GetValueOrDefault(left.Key.Range) is { } recovery
            && IsIn(view, recovery, database))
        .Select(left => $"the node {view.NameOf(left.Key.Node)} keeps writes that a forced recovery has left behind");

    /// <summary>Returns null unless an erasure is removing the versions that a backup or copy of an earlier moment would read.</summary>
    public static GeoError? CheckPastIsWhole(SystemView view, string database) => view.Operations.Values.FirstOrDefault(operation =>
        !operation.HasEnded && operation.Database == database && ErasureState.Of(operation)?.Stage == ErasureStage.Removing) is { } erasure
        ? new(
            GeoErrorKind.Unprocessable, "erasure-running",
            $"the operation {erasure.Id} is erasing old versions of rows; wait for it, or leave out the moment", "at")
        : null;

    private static bool IsIn(SystemView view, QuorumRecoveryRecord recovery, string database) =>
        view.TableOf(TableKeys.TableOf(recovery.Span.Start.Span))?.Info.Database == database;
}
