namespace OrleansGeo.Localities;

/// <summary>
/// A foreign key between two tables that follow mostly stays within a tenant, but nothing forces it to. <b>While a region has the grant of
/// such a key, every child of a parent in that region is there too.</b> A write that breaks this deletes the grant
/// (<see cref="LocalChildrenWatch"/>), and a job gives it after it has read all children. See docs/adr/0097. Pure.
/// </summary>
internal static class LocalChildren
{
    // The keys of counters begin with the positive id of a column, and those of key blocks with -1 or -2.
    private static readonly Datum s_records = Datum.FromInt64(-3);

    /// <summary>The value of the record while the job reads the children. Writes delete it as they delete a grant.</summary>
    public static byte[] Request { get; } = KeyBlock.Encode(-1);

    /// <summary>True if writes look for references of a key between regions.</summary>
    public static bool AreWatched(ForeignKey key) => RowLayout.Of(key.Parent.Table).References.Following is not null && NeedGrant(key);

    /// <summary>True if the table of a key follows, but the FOLLOWS clause does not place these children.</summary>
    public static bool NeedGrant(ForeignKey key) => RowLayout.Of(key.Child).References.OtherKeys.Any(one => one.Name == key.Spec.Name);

    /// <summary>True if grants are given and used. While a FOLLOWS is not valid, it may be withdrawn without a fence.</summary>
    public static bool MayHaveGrants(ForeignKey key) => key.Spec.Valid && key.Child.Partitions.Length > 1 && AreWatched(key)
        && RowLayout.Of(key.Child).References.Following!.Valid && RowLayout.Of(key.Parent.Table).References.Following!.Valid;

    /// <summary>Returns the keys of a table that are watched.</summary>
    public static IEnumerable<ForeignKey> KeysOf(SystemView view, TableDescriptor child) =>
        RowLayout.Of(child).References.OtherKeys.Select(spec => ForeignKey.Of(view, child, spec)).OfType<ForeignKey>().Where(AreWatched);

    /// <summary>Returns the stored key of the grant or request of a region; null if the children cannot be there.</summary>
    public static Key? RecordOf(ForeignKey key, string region) => key.Child.PartitionIn(region) is not { } partition ? null : TableKeys.Row(
        partition.Id,
        SequenceCounter.Index,
        [
            s_records, Datum.FromInt64(key.Parent.Table.Id),
            .. key.Spec.Link!.ColumnIds.Concat(key.Spec.Link.ParentColumnIds).Select(static id => Datum.FromInt64(id)),
        ]);

    /// <summary>Keys with the same columns and parent share their records. Those of the youngest count.</summary>
    public static int WatchedSince(ForeignKey key) => RowLayout.Of(key.Child).References.OtherKeys
        .Where(other => other.Link!.Parent == key.Parent.Table.Id && other.Link.ColumnIds.SequenceEqual(key.Spec.Link!.ColumnIds))
        .Max(static other => other.WatchedSince);

    public static byte[] GrantOf(ForeignKey key) => KeyBlock.Encode(WatchedSince(key));

    public static bool IsGrant(ForeignKey key, byte[]? record) => record.AsSpan().SequenceEqual(GrantOf(key));
}
