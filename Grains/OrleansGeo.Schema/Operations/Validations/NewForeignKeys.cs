using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Operations;

/// <summary>The foreign keys of a table that one operation tests. No row shows a fault by itself; its parents have to be read.</summary>
internal sealed class NewForeignKeys(TableDescriptor table, ForeignKey[] keys, string operation) : NewConstraint
{
    public override IEnumerable<TableDescriptor> OtherTables =>
        keys.Select(static key => key.Parent.Table).Where(parent => parent.Id != table.Id).DistinctBy(static parent => parent.Id);

    public override ForeignKey? Following => Array.Find(keys, static key => key.Spec.IsFollowing);

    public override HlcTimestamp ReadableFrom => keys.Max(static key => key.Parent.ReadableFrom);

    /// <summary>Returns the keys of an operation; null if it has none any more.</summary>
    public static NewForeignKeys? Find(SystemView view, TableDescriptor table, string operation) =>
        table.Spec.ForeignKeys.Where(key => key.Validation == operation).Select(key => ForeignKey.Of(view, table, key)!).ToArray()
            is [_, ..] keys ? new(table, keys, operation) : null;

    public override RowFault? Test(Datum[] row) => null;

    /// <summary>Returns the keys at which the parents of a row were stored at a timestamp, for each foreign key that names one.</summary>
    public override IEnumerable<(ImmutableArray<Key> Places, RowFault IfEmpty)> ParentsOf(Datum[] row, HlcTimestamp at)
    {
        foreach (var key in keys)
        {
            if (!key.Spec.IsFollowing && key.ParentOf(row) is { } values)
            {
                var then = PastTables.At(key.Parent.Table, at);
                var parent = ReferenceEquals(then, key.Parent.Table) ? key.Parent
                    : ReferencedKey.Find(then, key.Spec.Link!.ParentColumnIds)!;
                yield return (parent.PlacesOf(values), new(
                    SqlStates.ForeignKeyViolation,
                        $"violates the foreign key {key.Spec.Name}: it has no parent in {key.Spec.ReferencedTable}"));
            }
        }
    }

    public override GeoError? TryAccept(out TableDescriptor next)
    {
        next = Settle(table with { SchemaVersion = table.SchemaVersion + 1 }, isValid: true);
        return null;
    }

    public override TableDescriptor Withdraw() => Settle(
        ForeignKeyStates.With(
            IndexSteps.Newer(table), table.Spec.ForeignKeys.Where(key => !(key.IsTentative && key.Validation == operation))),
        isValid: false);

    // Rows may have been lost or restored since a grant of LocalChildren was given.
    private TableDescriptor Settle(TableDescriptor next, bool isValid) => ForeignKeyStates.Change(
        next,
        key => key.Validation == operation,
        key => ForeignKeyStates.Settled(key, isValid) with { WatchedSince = key.WatchedSince == 0 ? 0 : next.SchemaVersion });
}
