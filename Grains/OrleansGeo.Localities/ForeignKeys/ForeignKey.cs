namespace OrleansGeo.Localities;

/// <summary>A foreign key with the records of both its tables. Pure.</summary>
internal sealed class ForeignKey(ForeignKeySpec spec, TableDescriptor child, ReferencedKey parent)
{
    public ForeignKeySpec Spec => spec;

    public TableDescriptor Child => child;

    public ReferencedKey Parent => parent;

    /// <summary>The positions of its columns in the child.</summary>
    public int[] Columns { get; } = RowReferences.PositionsOf(child, spec.Link!.ColumnIds);

    /// <summary>The positions of the referenced columns in the parent.</summary>
    public int[] ParentColumns { get; } = RowReferences.PositionsOf(parent.Table, spec.Link!.ParentColumnIds);

    /// <summary>Returns the change that its action makes when a parent loses its values; null if it makes none.</summary>
    public TableEvent? ChangeOfChildren(bool isParentDeleted) => (isParentDeleted ? Spec.OnDelete : Spec.OnUpdate) switch
    {
        _ when Spec.IsParentDisabled => null,
        ForeignKeyAction.Cascade when isParentDeleted => new(Child, TriggerEvent.Delete, []) { IsOfAction = true },
        ForeignKeyAction.Cascade or ForeignKeyAction.SetNull => new(Child, TriggerEvent.Update, [.. Columns]) { IsOfAction = true },
        _ => null,
    };

    /// <summary>True if the action for one of some parents fires triggers.</summary>
    public bool FiresTriggers(LostParent[] parents)
    {
        foreach (var lost in Child.Spec.Triggers.IsEmpty && !RowLayout.Of(Child).HasCallingRules ? [] : parents)
        {
            if (ChangeOfChildren(isParentDeleted: lost.Next is null) is { } change && Child.HasTriggersFor(change.Kind))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>For each column, whether the child's value may have trailing spaces that its parent lacks.</summary>
    public bool[] MayBePadded => field ??=
        [.. Columns.Zip(ParentColumns, (from, to) =>
            ReferencedKey.IgnoresPadding(RowLayout.Of(child).Types[from], RowLayout.Of(parent.Table).Types[to]))];

    /// <summary>Returns a foreign key of a table; null if the view shows that it was dropped since.</summary>
    public static ForeignKey? Of(SystemView view, TableDescriptor child, ForeignKeySpec spec) =>
        Find(view, spec.Link!.Parent, child) is { } parent ? Of(view, spec, child, parent) : null;

    /// <summary>Returns the foreign keys that refer to a table, without those of FOLLOWS.</summary>
    public static IEnumerable<ForeignKey> To(SystemView view, TableDescriptor parent) =>
        AllTo(view, parent).Where(static key => !key.Spec.IsFollowing);

    /// <summary>Includes those of FOLLOWS. The view is at least as new as the record, so a key that it lacks was dropped.</summary>
    public static IEnumerable<ForeignKey> AllTo(SystemView view, TableDescriptor parent) => parent.Referrers
        .Select(static referrer => referrer.Table).Distinct().Select(id => Find(view, id, parent)).OfType<TableDescriptor>()
        .SelectMany(child => child.Spec.ForeignKeys.Where(spec => spec.Link!.Parent == parent.Id)
            .Select(spec => Of(view, spec, child, parent)))
        .OfType<ForeignKey>();

    /// <summary>Returns the key with the records that a view has of its tables; null if it was renamed, dropped or linked again.</summary>
    public ForeignKey? In(SystemView view) => !view.Dropped.ContainsKey(child.Id)
        && view.TableOf(child.Id)?.Info is { } table && table.Spec.ForeignKeys.FirstOrDefault(one => Is(table, one)) is { } same
            ? Of(view, table, same)
            : null;

    /// <summary>True if it is a key of a table, in any version of that table.</summary>
    public bool Is(TableDescriptor table, ForeignKeySpec key) =>
        (table.Id, key.Name, key.Link!.Parent) == (child.Id, spec.Name, spec.Link!.Parent)
        && key.Link.ColumnIds.SequenceEqual(spec.Link.ColumnIds) && key.Link.ParentColumnIds.SequenceEqual(spec.Link.ParentColumnIds);

    /// <summary>Returns the values of the parent that a row of the child names; null if there is no row, or if it names none.</summary>
    public Datum[]? ParentOf(Datum[]? row) => RowReferences.ValuesOf(row, Columns) is { } values ? WithoutPadding(values) : null;

    /// <summary>Returns the values of a child as its parent stores them.</summary>
    public Datum[] WithoutPadding(Datum[] values) => !MayBePadded.Contains(true) ? values
        : [.. values.Select((value, i) => MayBePadded[i] && !value.IsNull ? Datum.FromString(value.AsString().TrimEnd(' ')) : value)];

    /// <summary>
    /// Returns the index of the child that begins with most columns of the key, or null for its primary key, and the positions of those
    /// columns in the foreign key.
    /// </summary>
    public (RowIndex? Index, int[] Prefix) FindIndex(HlcTimestamp? readAt)
    {
        var layout = RowLayout.Of(child);
        return layout.Indexes.Where(one => one.State.Phase == IndexPhase.Ready && !(readAt < one.State.ReadableFrom))
            .Where(one => one.HasAllRowsWith(Columns))
            .Select(one => (Index: (RowIndex?)one, Prefix: PrefixOf(one.KeyPositions.Take(one.Spec.Columns.Length))))
            .Prepend((Index: null, Prefix: PrefixOf(layout.KeyPositions))).MaxBy(static one => one.Prefix.Length);

        int[] PrefixOf(IEnumerable<int> positions) =>
            [.. positions.Select(position => Array.IndexOf(Columns, position)).TakeWhile(static column => column >= 0)];
    }

    /// <summary>Lets the ranges of both tables refuse a request if one of the records is too old.</summary>
    public void AddTo(RequestState scope)
    {
        scope.Schema.IsReliedOn = true;
        scope.AddTable(child);
        scope.AddTable(parent.Table);
    }

    private static ForeignKey? Of(SystemView view, ForeignKeySpec spec, TableDescriptor child, TableDescriptor parent) =>
        ReferencedKey.Find(parent, spec.Link!.ParentColumnIds) is { } key ? new(spec, child, key) : null;

    private static TableDescriptor? Find(SystemView view, long id, TableDescriptor known) =>
        id == known.Id ? known : view.Dropped.ContainsKey(id) ? null : view.TableOf(id)?.Info;
}
