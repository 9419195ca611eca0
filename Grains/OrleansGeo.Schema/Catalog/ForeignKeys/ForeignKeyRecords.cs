using System.Text;

namespace OrleansGeo.Schema;

/// <summary>
/// Keeps the records of both tables of each foreign key in agreement. Every change of the catalog that a client asks for passes here, so no
/// feature has to know about foreign keys: it is refused if it would break one, and gets the writes of the other tables otherwise. Pure.
/// <para>
/// A new key writes both records, so it conflicts with every concurrent change of either table. Tables that are being restored are left
/// alone; they refer only to each other.
/// </para>
/// </summary>
internal sealed class ForeignKeyRecords
{
    /// <summary>Test builds only: the ranges of a parent accept the version of its record that does not know a new foreign key.</summary>
    public const string BugParentUnfenced = "foreign-keys.parent-unfenced";

    /// <summary>Test builds only: a grant of <see cref="LocalChildren"/> outlasts a time in which no write has looked at it.</summary>
    public const string BugKeepsWatch = "local-children.keeps-old-grant";

    private readonly SortedDictionary<long, TableRecord> _before = [];
    private readonly SortedDictionary<long, TableDescriptor> _after = [];
    private readonly Dictionary<long, int> _positions = [];
    private readonly HashSet<long> _fenced = [];
    private readonly SystemView _view;

    // It reads only the written tables, their parents and their children, so its cost does not grow with the catalog.
    private ForeignKeyRecords(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        _view = view;
        foreach (var (position, write) in writes.Index())
        {
            if (NameOf(write.Key) is not { } name || UnfinishedTables.IsName(name.Table))
            {
                continue;
            }

            if (view.Tables.GetValueOrDefault((name.Database, name.Table)) is { } before)
            {
                _before[before.Info.Id] = before;
            }

            if (TableOf(write) is { } table)
            {
                (_after[table.Id], _positions[table.Id]) = (table, position);
            }
        }

        TableDescriptor[] written = [.. _before.Values.Select(static table => table.Info), .. _after.Values];
        foreach (var neighbour in written.SelectMany(table => NeighboursOf(view, table)))
        {
            if (_before.TryAdd(neighbour.Info.Id, neighbour))
            {
                _after.TryAdd(neighbour.Info.Id, neighbour.Info);
            }
        }
    }

    /// <summary>True if some writes change or drop a table that takes part in a foreign key.</summary>
    public static bool AreConcerned(SystemView view, ImmutableArray<KeyWrite> writes) => writes.Any(write => NameOf(write.Key) is { } name
        ? TakesPart(TableOf(write)) || TakesPart(view.FindTable(name)?.Info)
        : write.Key.Span.StartsWith(SystemKeys.Dropped(0).Span[..2]) && TakesPart(TableOf(write)));

    /// <summary>Returns writes together with those of the other tables, or the reason why a foreign key does not allow them.</summary>
    /// <param name="view">The catalog, at least as new as the records from which the writes were made.</param>
    /// <param name="writes">The writes.</param>
    public static (CatalogPlan? Plan, GeoError? Error) Follow(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        var records = new ForeignKeyRecords(view, writes);
        foreach (var table in records._after.Values.Where(static table => !table.Spec.ForeignKeys.IsEmpty).ToArray())
        {
            if (records.FollowKeys(table) is { } error)
            {
                return (null, error);
            }
        }

        records.BeginWatches();
        return (new(records.Complete(writes)), null);
    }

    /// <summary>Returns a key with the current names of its columns and of its parent.</summary>
    public static ForeignKeySpec WithNames(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent) => key with
    {
        Columns = NamesOf(child, key.Link!.ColumnIds),
        ReferencedTable = parent.Spec.Name,
        ReferencedColumns = NamesOf(parent, key.Link.ParentColumnIds),
    };

    /// <summary>Returns the <see cref="TableDescriptor.Referrers"/> of each table that some tables refer to, by its id.</summary>
    public static ILookup<long, Referrer> ReferrersIn(IEnumerable<TableDescriptor> tables) => tables
        .SelectMany(static table => table.Spec.ForeignKeys, static (table, key) => (table.Id, Link: key.Link!, key.IsFollowing))
        .ToLookup(
            static one => one.Link.Parent, static one => new Referrer(one.Id, one.Link.ParentColumnIds) { IsFollowing = one.IsFollowing });

    // A new key has only the name of its parent.
    private static IEnumerable<TableRecord> NeighboursOf(SystemView view, TableDescriptor table) => table.Spec.ForeignKeys
        .Select(key => key.Link is { } link ? view.TableOf(link.Parent)
            : view.Tables.GetValueOrDefault((table.Database, key.ReferencedTable)))
        .Concat(table.Referrers.Select(referrer => view.TableOf(referrer.Table))).OfType<TableRecord>()
        .Where(other => !view.Dropped.ContainsKey(other.Info.Id) && !UnfinishedTables.IsName(other.Info.Spec.Name));

    private static ImmutableArray<string> NamesOf(TableDescriptor table, ImmutableArray<int> ids) =>
        [.. RowReferences.PositionsOf(table, ids).Select(position => table.Spec.Columns[position].Name)];

    private static bool TakesPart(TableDescriptor? table) =>
        table is not (null or { Spec.ForeignKeys.IsEmpty: true, Referrers.IsEmpty: true });

    /// <summary>Returns the table whose record has a key; null for another key.</summary>
    public static TableRef? NameOf(Key key) =>
        SystemKeys.IsOfTable(key) && Encoding.UTF8.GetString(key.Span[2..]).Split('\0') is [var database, var table]
            ? new(database, table)
            : null;

    /// <summary>Returns the table in a write of such a key; null if it removes the record.</summary>
    public static TableDescriptor? TableOf(KeyWrite write) =>
        write.Value.IsEmpty ? null : SystemRecords.DecodeTable(write.Value.Span, HlcTimestamp.Zero).Info;

    private bool IsChanged(long table) => _positions.ContainsKey(table) || (_before.ContainsKey(table) && !_after.ContainsKey(table));

    // A table that is not written keeps the children that were not read. All children of a written one were read.
    private ImmutableArray<Referrer> ReferrersOf(TableDescriptor table, ILookup<long, Referrer> read) =>
    [
        .. table.Referrers.Where(one => !IsChanged(table.Id) && !_before.ContainsKey(one.Table) && !_after.ContainsKey(one.Table))
            .Concat(read[table.Id]).OrderBy(static one => one.Table),
    ];

    // As a check does, a key goes with any of its columns.
    private GeoError? FollowKeys(TableDescriptor child)
    {
        var keys = new List<ForeignKeySpec>();
        foreach (var given in child.Spec.ForeignKeys.Where(key => key.Link?.ColumnIds.All(child.ColumnIds.Contains) is not false))
        {
            var key = given;
            var parent = key.Link is { } link ? _after.GetValueOrDefault(link.Parent)
                : _after.Values.FirstOrDefault(table => table.Database == child.Database && table.Spec.Name == given.ReferencedTable
                    && table.Spec.Kind == RecordKind.Table
                    && TemporaryNames.IsTable(table.Spec.Name) == TemporaryNames.IsTable(child.Spec.Name));
            if (key.Link is not null && !IsChanged(child.Id) && !IsChanged(key.Link.Parent))
            {
                keys.Add(key);
                continue;
            }

            if ((key.Link is null ? ForeignKeyRules.TryLink(ref key, child, parent) ?? FollowingRules.CheckCycle(_view, key, child)
                : ForeignKeyRules.CheckChange(key, ChangeOf(child), parent is null ? null : ChangeOf(parent))) is { } error)
            {
                return error;
            }

            if (parent!.Id != child.Id && (given.Link is null || !_before.ContainsKey(child.Id)))
            {
                _fenced.Add(parent.Id);
            }

            if (given.Link is not null && ForeignKeyRules.EndsPadding(key, child, ChangeOf(parent)))
            {
                key = ForeignKeyStates.Settled(key, isValid: false);
            }

            if (given.Link is null && _view.Version >= ClusterVersion.Fourth)
            {
                key = key with { Rank = RankOfNewKey(child, parent) };
            }

            keys.Add(WithNames(key, child, parent));
        }

        if (_before.GetValueOrDefault(child.Id)?.Info is { } earlier && FollowingRules.IsWeakened(earlier.Spec, child.Spec)
            && FollowingKeys.Of(earlier.Spec)!.Link!.Parent is var followed && _after.ContainsKey(followed))
        {
            _fenced.Add(followed);
        }

        _after[child.Id] = IsChanged(child.Id) || !keys.SequenceEqual(child.Spec.ForeignKeys) ? ForeignKeyStates.With(child, keys) : child;
        return null;
    }

    // No writer may use an earlier record of either table when the children of a key are found to be local.
    private void BeginWatches()
    {
        foreach (var child in _after.Values.Where(static table => FollowingKeys.Of(table.Spec) is not null).ToArray())
        {
            var before = _before.GetValueOrDefault(child.Id)?.Info;
            var earlier = before is null ? [] : FollowingRules.WatchedKeysOf(before, id => _before.GetValueOrDefault(id)?.Info);
            var begun = FollowingRules.WatchedKeysOf(child, _after.GetValueOrDefault)
                .Where(key => !earlier.Any(old => (old.Link!.Parent, old.WatchedSince) == (key.Link!.Parent, key.WatchedSince))).ToArray();
            if (begun.Length > 0 && !PlantedBug.Is(BugKeepsWatch))
            {
                var next = _positions.ContainsKey(child.Id) ? child : IndexSteps.Newer(child);
                _after[child.Id] = ForeignKeyStates.Change(next, begun.Contains, key => key with { WatchedSince = next.SchemaVersion });
                _fenced.UnionWith(begun.Select(static key => key.Link!.Parent).Append(child.Id));
            }
        }
    }

    // The lowest rank that puts the key after all others to its parent.
    private int RankOfNewKey(TableDescriptor child, TableDescriptor parent)
    {
        var ranks =
            from id in parent.Referrers.Select(static referrer => referrer.Table).Distinct()
            let other = _after.GetValueOrDefault(id) ?? _view.TableOf(id)?.Info
            from key in other?.Spec.ForeignKeys ?? []
            where key.Link?.Parent == parent.Id
            select key.Rank + (other!.Identity > child.Identity ? 1 : 0);
        return ranks.DefaultIfEmpty().Max();
    }

    private (TableDescriptor Before, TableDescriptor After) ChangeOf(TableDescriptor table) =>
        (_before.GetValueOrDefault(table.Id)?.Info ?? table, table);

    // The parent of a new key must refuse its earlier versions, and so must one whose followers can now outlive it. After other changes,
    // these versions cause at most reads that are not needed.
    private ImmutableArray<KeyWrite> Complete(ImmutableArray<KeyWrite> writes)
    {
        var (all, referrers) = (writes.ToBuilder(), ReferrersIn(_after.Values));
        var concerned = _after.Where(one => TakesPart(one.Value) || referrers.Contains(one.Key) || _positions.ContainsKey(one.Key));
        foreach (var (id, table) in concerned)
        {
            var next = table with { Referrers = ReferrersOf(table, referrers) };
            if (_positions.TryGetValue(id, out var position))
            {
                all[position] = all[position] with { Value = SystemRecords.Encode(next) };
            }
            else if (_fenced.Contains(id) || !TableLocalityChanges.AreSame(_before[id].Info, next))
            {
                var isFenced = _fenced.Contains(id) && !PlantedBug.Is(BugParentUnfenced);
                all.Add(IndexRequests.Write(
                    _before[id], isFenced ? IndexSteps.Newer(next) : next with { SchemaVersion = next.SchemaVersion + 1 }));
            }
        }

        return all.ToImmutable();
    }
}
