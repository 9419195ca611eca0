namespace OrleansGeo.Localities;

/// <summary>A foreign key with the records of both its tables. Pure.</summary>
internal sealed class ForeignKey(ForeignKeySpec spec, TableInfo child, ReferencedKey parent)
{
    public ForeignKeySpec Spec => spec;

    public TableInfo Child => child;

    public ReferencedKey Parent => parent;

    /// <summary>The positions of its columns in the child.</summary>
    public int[] Columns { get; } = RowReferences.PositionsOf(child, spec.Link!.ColumnIds);

    /// <summary>The positions of the referenced columns in the parent.</summary>
    public int[] ParentColumns { get; } = RowReferences.PositionsOf(parent.Table, spec.Link!.ParentColumnIds);

    /// <summary>Returns a foreign key of a table; null if the view shows that it was dropped since.</summary>
    public static ForeignKey? Of(SystemView view, TableInfo child, ForeignKeySpec spec) =>
        Find(view, spec.Link!.Parent, child) is { } parent ? Of(spec, child, parent) : null;

    /// <summary>
    /// Returns the foreign keys that refer to a table. The view is at least as new as the record, so a key that it lacks was dropped.
    /// </summary>
    public static IEnumerable<ForeignKey> To(SystemView view, TableInfo parent) => parent.Referrers
        .Select(static referrer => referrer.Table).Distinct().Select(id => Find(view, id, parent)).OfType<TableInfo>()
        .SelectMany(child => child.Spec.ForeignKeys.Where(spec => spec.Link!.Parent == parent.Id).Select(spec => Of(spec, child, parent)))
        .OfType<ForeignKey>();

    /// <summary>Lets the ranges of both tables refuse a request if one of the records is too old.</summary>
    public void AddTo(RequestState scope)
    {
        scope.ReliesOnSchema = true;
        scope.AddTable(child);
        scope.AddTable(parent.Table);
    }

    private static ForeignKey? Of(ForeignKeySpec spec, TableInfo child, TableInfo parent) =>
        ReferencedKey.Find(parent, spec.Link!.ParentColumnIds) is { } key ? new(spec, child, key) : null;

    private static TableInfo? Find(SystemView view, long id, TableInfo known) =>
        id == known.Id ? known : view.Dropped.ContainsKey(id) ? null : view.TableOf(id)?.Info;
}
