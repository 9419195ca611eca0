using OrleansGeo.Expressions;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Computes the one write of the catalog that ends a draft. Its tables get their new definitions, or keep their earlier ones. Either way a
/// table that was closed gets a version that its ranges accept. Pure.
/// </summary>
/// <param name="view">The catalog.</param>
/// <param name="draft">The id of the draft.</param>
/// <param name="result">The new definitions by the ids of their tables; none for a rollback.</param>
internal sealed class DraftPublication(SystemView view, string draft, IReadOnlyDictionary<long, TableDescriptor> result)
{
    /// <summary>Test builds only: a draft is published although another table has one of its names.</summary>
    public const string BugIgnoresNames = "drafts.ignores-taken-names";

    /// <summary>Test builds only: a draft is published although another transaction has changed one of its schemas.</summary>
    public const string BugIgnoresSchemas = "drafts.ignores-changed-schemas";

    /// <summary>Test builds only: the stored rows of a new table count as committed since their own timestamps.</summary>
    public const string BugShowsLoadEarly = "drafts.shows-load-early";

    private readonly TableRecord[] _held = HeldTables.Of(view, draft);

    /// <summary>The timestamp of the rows of the draft; null if it has committed none.</summary>
    public HlcTimestamp? RowsAt { get; init; }

    /// <summary>The schemas and settings that the draft has changed; none for a rollback.</summary>
    public DatabaseEdits Databases { get; init; } = DatabaseEdits.None;

    public static GeoError TooLarge { get; } = new GeoError(
        GeoErrorKind.TooLarge, "draft-too-large", "the transaction changes too many tables at once; divide it into several")
        .WithState(SqlStates.LimitExceeded);

    /// <summary>Returns the key of a table's record. A table with a kept name is dropped.</summary>
    public static Key KeyOf(TableDescriptor table) =>
        DroppedTables.IsKeptName(table.Spec.Name) ? SystemKeys.Dropped(table.Id) : SystemKeys.Table(table.Database, table.Spec.Name);

    /// <summary>Returns null unless a table that a draft has not changed has the name of one of its own.</summary>
    public static GeoError? FindTakenName(
        SystemView view, IReadOnlyDictionary<long, TableDescriptor> result) => result.Values.FirstOrDefault(
        table => view.FindTable(new(table.Database, table.Spec.Name)) is { } other && !result.ContainsKey(other.Info.Id)) is { } taken
        && !PlantedBug.Is(BugIgnoresNames)
            ? OpenTransactionErrors.Conflict($"another transaction has given the name {taken.Spec.Name} to a table")
            : null;

    public static GeoError SchemaConflict(string schema) =>
        OpenTransactionErrors.Conflict($"another transaction has created or dropped the schema {schema}, or a table in it");

    /// <summary>Returns null if the new definitions still fit the catalog.</summary>
    /// <param name="planned">The database for which they were made.</param>
    public GeoError? FindConflict(DatabaseSpec planned)
    {
        if (!DatabaseChanges.AreSame(view.Databases[planned.Name].Spec, planned) && _held.Any(one => HeldTables.IsHidden(one.Info)))
        {
            return OpenTransactionErrors.Conflict("the regions or goals of the database were changed after the transaction had begun");
        }

        return FindTakenName(view, result)
            ?? (FindChangedSchema(view.Databases[planned.Name]) is { } schema && !PlantedBug.Is(BugIgnoresSchemas)
                ? SchemaConflict(schema) : null);
    }

    /// <summary>Returns the writes.</summary>
    /// <param name="now">A timestamp at or above all rows and entries of the draft.</param>
    /// <param name="addedIndexes">Returns the indexes that the draft has added to a table, besides those in its hold.</param>
    /// <param name="newId">Draws the id of an operation.</param>
    public ImmutableArray<KeyWrite> Writes(HlcTimestamp now, Func<long, ImmutableArray<long>> addedIndexes, Func<string> newId)
    {
        // Tables may exchange their names, so all of them give up their keys first.
        var records = new SortedDictionary<Key, KeyWrite>();
        foreach (var record in _held)
        {
            var key = HeldTables.KeyOf(view, record.Info);
            records[key] = new(WriteKind.Delete, key, default, Precondition.VersionIs(record.Version));
        }

        var (others, successors) = (new List<KeyWrite>(), FindSuccessors());
        var identities = NewIdentities(successors);
        foreach (var record in _held)
        {
            var (before, added) = (record.Info, record.Info.Hold!.Indexes.Union(addedIndexes(record.Info.Id)).ToArray());
            var next = result.GetValueOrDefault(before.Id);
            var after = next is null ? Restored(before) : InLine(before, Published(before, next, added, now), successors, now);
            after = ObjectLinks.Map(after, identities);
            var key = next is null ? HeldTables.KeyOf(view, before) : KeyOf(after);
            records[key] = new(
                WriteKind.Put, key, SystemRecords.Encode(after), records.GetValueOrDefault(key)?.Precondition ?? Precondition.Absent);
            var heir = successors.GetValueOrDefault(before.Id) ?? after;
            others.AddRange(TableNames.Release(view, before, before.FormerNames.Except(heir.FormerNames)));
            var inherited = heir.Id == after.Id ? [] : heir.FormerNames;
            others.AddRange(inherited.Select(name => TableNames.Reserve(new(heir.Database, name), heir.Id)));

            // The removal of a hidden table takes its entries with it.
            var former = HeldTables.IsHidden(after) ? [] : IdsOf(before).Union(added).Except(IdsOf(after));
            others.AddRange(former.Select(index => EntryRemovalJob.Begin(newId(), after, index, now)));
        }

        var ended = view.Drafts[draft];
        others.AddRange(result.Count == 0 && Databases.IsEmpty ? [] : Databases.ApplyTo(view, ended.Database).Select(CatalogChanges.Touch));
        KeyWrite removal = new(WriteKind.Delete, SystemKeys.Draft(draft), default, Precondition.VersionIs(ended.Version));
        return [removal, .. records.Values, .. others];
    }

    // A schema was empty when the draft created or dropped it, so a table that the draft does not know has come later.
    private string? FindChangedSchema(DatabaseRecord database)
    {
        var after = DatabaseSchemas.After(database, Databases.Schemas).Spec;
        return Databases.Schemas.FirstOrDefault(change => !change.Fits(database.Spec)
                || (!change.KeepsTables
                    && DatabaseSchemas.TablesIn(view, database.Spec.Name, change.Name).Any(table => !result.ContainsKey(table.Id))))?.Name
            ?? result.Values.Select(static table => table.Spec.Name).Where(static name => !DroppedTables.IsKeptName(name))
                .Select(QualifiedNames.SchemaOf).Concat(after.Collations.Select(static one => one.Schema))
                .FirstOrDefault(schema => !after.Schemas.Contains(schema) && !TemporaryNames.IsSchema(schema));
    }

    // By the ids of the tables that they replace. Others have never seen a predecessor that the draft has created.
    private Dictionary<long, TableDescriptor> FindSuccessors() => _held.Where(static record => HeldTables.IsHidden(record.Info))
        .Select(record => result.GetValueOrDefault(record.Info.Id)).OfType<TableDescriptor>()
        .Where(table => table.Lineage is { } line && view.TableOf(line.Predecessor) is { } former && !HeldTables.IsHidden(former.Info))
        .ToDictionary(static table => table.Lineage!.Predecessor);

    // A table that the draft has created and then rewritten is published without its lineage.
    private Dictionary<long, long> NewIdentities(Dictionary<long, TableDescriptor> successors) => _held
        .Where(static record => HeldTables.IsHidden(record.Info)).Select(record => result.GetValueOrDefault(record.Info.Id))
        .OfType<TableDescriptor>().Where(table => table.Lineage is { } line && !successors.ContainsKey(line.Predecessor))
        .ToDictionary(static table => table.Identity, static table => table.Id);

    // A table is replaced when the rows of its draft commit, and without rows by this write.
    private TableDescriptor InLine(
        TableDescriptor record, TableDescriptor published, Dictionary<long, TableDescriptor> successors, HlcTimestamp now) =>
        successors.TryGetValue(record.Id, out var successor) ? published with { Successor = successor.Id, DroppedAt = RowsAt }
        : !HeldTables.IsHidden(record) || published.Lineage is not { } line ? published
        : !successors.ContainsKey(line.Predecessor) ? published with { Lineage = null }
        : published with
        {
            Lineage = line with { FilledAt = RowsAt ?? now },

            // Clients know the table by its name. Its version must rise, and its minimum tells them that it was altered.
            MinSchemaVersion = 1,
            SchemaVersion = Math.Max(published.SchemaVersion, view.TableOf(line.Predecessor)!.Info.SchemaVersion + 1),
            Earlier = TableSuccession.EarlierAfter(HeldTables.WithoutHold(view.TableOf(line.Predecessor)!.Info), now),
        };

    private static IEnumerable<long> IdsOf(TableDescriptor table) => table.IndexStates.Select(static index => index.Id);

    private TableDescriptor Published(TableDescriptor record, TableDescriptor next, long[] added, HlcTimestamp now)
    {
        // No request has used a new table, and its entries are as old as its rows.
        if (HeldTables.IsHidden(record))
        {
            var isLoaded = next.LoadedAt != HlcTimestamp.Zero && !PlantedBug.Is(BugShowsLoadEarly);
            return next with { MinSchemaVersion = 0, Earlier = [], LoadedAt = isLoaded ? RowsAt ?? now : HlcTimestamp.Zero };
        }

        var version = Math.Max(next.SchemaVersion, Math.Max(record.SchemaVersion, record.Hold!.Fence)) + 1;
        return next with
        {
            SchemaVersion = version,
            MinSchemaVersion = version,
            IndexStates = [.. next.IndexStates.Select(index => added.Contains(index.Id) ? index with { ReadableFrom = now } : index)],
        };
    }

    // The transactions for which the draft has waited in vain keep their version. Only prepared indexes need a new minimum. Requests carry
    // no version while the minimum is zero.
    private static TableDescriptor Restored(TableDescriptor held)
    {
        var table = HeldTables.WithoutHold(held);
        if (held.Hold!.IsClosed)
        {
            var version = Math.Max(table.SchemaVersion, held.Hold.Fence) + 1;
            table = table with { SchemaVersion = version, MinSchemaVersion = Math.Max(table.MinSchemaVersion, 1) };
        }

        return table.IndexStates.Length < held.IndexStates.Length ? IndexSteps.Newer(table) : table;
    }
}
