namespace OrleansGeo.Localities;

/// <summary>The name of a foreign key, with the <see cref="TableDescriptor.Identity"/> of its table.</summary>
internal readonly record struct ForeignKeyName(long Table, string Name)
{
    public static ForeignKeyName Of(ForeignKey key) => new(key.Child.Identity, key.Spec.Name);
}

/// <summary>The deferred checks of one foreign key. Each has its position among all checks of its transaction.</summary>
internal sealed record PendingChecks(ForeignKey Key)
{
    /// <summary>The written rows that need the parent which they name at the time of the check, by their names.</summary>
    public ImmutableSortedDictionary<Key, (ImmutableArray<Datum> Key, int Order)> Children { get; init; } =
        ImmutableSortedDictionary<Key, (ImmutableArray<Datum> Key, int Order)>.Empty;

    /// <summary>The values that must have a parent again, or no children. The cause of each is its position.</summary>
    public ImmutableList<LostParent> Parents { get; init; } = [];

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; init; }

    /// <summary>True if PostgreSQL would make none of these checks.</summary>
    public bool IsOfDisabledTriggers { get; init; } = true;

    public int Count => Children.Count + Parents.Count;

    /// <summary>The tables that the checks may read.</summary>
    public IEnumerable<TableDescriptor> Tables => [Key.Child, Key.Parent.Table];

    /// <summary>True if writes of a table have caused some of the checks.</summary>
    public bool AreCausedBy(long table) =>
        (Key.Child.Id == table && !Children.IsEmpty) || (Key.Parent.Table.Id == table && !Parents.IsEmpty);
}

/// <summary>
/// The checks of foreign keys that a transaction has put off, and the modes that decide which it puts off. Immutable and pure. See
/// docs/adr/0064.
/// </summary>
internal sealed record DeferredChecks
{
    /// <summary>Test builds only: a deferred key does not note the parents that give up their values.</summary>
    public const string BugForgetsParents = "foreign-keys.forgets-deferred-parents";

    /// <summary>Test builds only: the check of a child stays with its former primary key.</summary>
    public const string BugLosesMovedChild = "foreign-keys.loses-moved-child";

    public static DeferredChecks None { get; } = new();

    /// <summary>The keys that have checks, in the order of their first ones. A transaction that has some must not commit.</summary>
    public ImmutableList<PendingChecks> Pending { get; private init; } = [];

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private init; }

    // Null until the transaction has set the mode of all keys.
    private bool? AreAllDeferred { get; init; }

    private ImmutableDictionary<ForeignKeyName, bool> Modes { get; init; } = ImmutableDictionary<ForeignKeyName, bool>.Empty;

    private ImmutableArray<ForeignKeyName> Postponed { get; init; } = [];

    private int NextOrder { get; init; }

    /// <summary>True if the new children of a key are not checked at once.</summary>
    public bool DefersChildren(TableDescriptor table, ForeignKeySpec key) => key.IsChildDisabled || IsDeferred(table, key);

    /// <summary>True if the children of a lost parent are not sought at once. RESTRICT and the actions are never deferred.</summary>
    public bool Defers(ForeignKey key, LostParent parent) =>
        key.Spec.IsParentDisabled || (parent.ActionOf(key) == ForeignKeyAction.NoAction && IsDeferred(key.Child, key.Spec));

    /// <summary>Sets the mode of some keys, or with null that of all present and future ones. It makes no check.</summary>
    public DeferredChecks WithMode(IEnumerable<ForeignKeyName>? keys, bool isDeferred) => keys is null
        ? this with { AreAllDeferred = isDeferred, Modes = Modes.Clear() }
        : this with { Modes = Modes.SetItems(keys.Select(key => KeyValuePair.Create(key, isDeferred))) };

    /// <summary>Leaves out the checks of some keys, also if these are not deferrable. The caller must test all their rows later.</summary>
    public DeferredChecks WithPostponed(IEnumerable<ForeignKeyName> keys) => this with { Postponed = [.. keys] };

    /// <summary>Moves the mode of a key to its new name, or with null forgets it.</summary>
    public DeferredChecks WithModeMoved(ForeignKeyName key, string? name) => !Modes.TryGetValue(key, out var mode) ? this
        : this with { Modes = name is null ? Modes.Remove(key) : Modes.Remove(key).SetItem(key with { Name = name }, mode) };

    public DeferredChecks WithPending(ImmutableList<PendingChecks> pending) =>
        this with { Pending = pending, Bytes = pending.Sum(static one => one.Bytes) };

    public DeferredChecks Without(Predicate<ForeignKey> isChecked) => WithPending(Pending.RemoveAll(one => isChecked(one.Key)));

    /// <summary>Adds those of some lost parents that are deferred.</summary>
    public DeferredChecks WithLosses(List<(ForeignKey Key, LostParent[] Parents)> losses) =>
        losses.Exists(static loss => MayBeDeferred(loss.Key.Spec)) ? AddLosses(losses) : this;

    /// <summary>Adds the written rows whose checks are deferred. Returns null if the record of a table is outdated.</summary>
    public DeferredChecks? WithChildren(SystemView view, List<RowEffect> effects) =>
        !Pending.IsEmpty || effects.Exists(static effect => effect.Row.Table.Spec.ForeignKeys.Any(static key => MayBeDeferred(key)))
            ? AddChildren(view, effects)
            : this;

    // Hot path: statements with only ordinary keys allocate nothing.
    private static bool MayBeDeferred(ForeignKeySpec key) => key.IsDeferrable || key.IsChildDisabled || key.IsParentDisabled;

    private DeferredChecks AddLosses(List<(ForeignKey Key, LostParent[] Parents)> losses)
    {
        var all = this;
        foreach (var (key, lost) in PlantedBug.Is(BugForgetsParents) ? [] : losses)
        {
            var first = all.NextOrder;
            LostParent[] added = [.. lost.Where(one => Defers(key, one)).Select((one, i) => new LostParent(one.Values, null, first + i))];
            all = added.Length == 0 ? all : all.Add(key, added.Length, known => known with
            {
                Parents = known.Parents.AddRange(added),
                IsOfDisabledTriggers = known.IsOfDisabledTriggers && key.Spec.IsParentDisabled,
                Bytes = known.Bytes + added.Sum(static one => HeapSize.EntryBytes + HeapSize.Of(one.Values.ToImmutableArray())),
            });
        }

        return all;
    }

    private DeferredChecks? AddChildren(SystemView view, List<RowEffect> effects)
    {
        var all = this;
        foreach (var table in effects.Select(static effect => effect.Row.Table).DistinctBy(static table => table.Id))
        {
            foreach (var spec in table.Spec.ForeignKeys.Where(one => DefersChildren(table, one) || Find(table, one) is not null))
            {
                if (ForeignKey.Of(view, table, spec) is not { } key)
                {
                    return null;
                }

                all = all.WithChildren(key, effects.FindAll(effect => effect.Row.Table.Id == table.Id));
            }
        }

        return all;
    }

    // A row that gets another primary key takes its check along, also if its key is no longer deferred.
    private DeferredChecks WithChildren(ForeignKey key, List<RowEffect> effects)
    {
        var (isDeferred, waiting) = (DefersChildren(key.Child, key.Spec), Find(key.Child, key.Spec)?.Children);
        var successors = effects.Where(effect => effect.Successor is not null && waiting?.ContainsKey(effect.Row.Name) == true)
            .Select(static effect => RowReferences.NameOf(effect.SuccessorKey.AsSpan())).ToHashSet();
        var added = effects.FindAll(effect => (isDeferred && effect.HasNew(key.Columns))
            || (successors.Count > 0 && successors.Contains(RowReferences.NameOf(effect.Row.Key.AsSpan()))
                && !PlantedBug.Is(BugLosesMovedChild)));
        return added.Count == 0 ? this : Add(key, added.Count, known =>
        {
            var children = known.Children.SetItems(
                added.Select((effect, i) => KeyValuePair.Create(effect.Row.Name, (effect.Row.Key, NextOrder + i))));
            var bytes = (long)(children.Count - known.Children.Count) * HeapSize.EntryBytes;
            var isDisabled = known.IsOfDisabledTriggers && key.Spec.IsChildDisabled;
            return known with { Children = children, Bytes = known.Bytes + bytes, IsOfDisabledTriggers = isDisabled };
        });
    }

    private bool IsDeferred(TableDescriptor table, ForeignKeySpec key) =>
        Postponed.Contains(new(table.Identity, key.Name)) || (key.IsDeferrable
        && (Modes.TryGetValue(new(table.Identity, key.Name), out var mode) ? mode : AreAllDeferred ?? key.IsInitiallyDeferred));

    private PendingChecks? Find(TableDescriptor table, ForeignKeySpec key) => Pending.Find(one => one.Key.Is(table, key));

    private DeferredChecks Add(ForeignKey key, int count, Func<PendingChecks, PendingChecks> add)
    {
        var position = Pending.FindIndex(one => one.Key.Is(key.Child, key.Spec));
        var pending = position < 0 ? Pending.Add(add(new(key))) : Pending.SetItem(position, add(Pending[position]));
        return WithPending(pending) with { NextOrder = NextOrder + count };
    }
}
