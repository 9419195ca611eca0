using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>Builds one page of a change feed from stored changes.</summary>
/// <param name="start">The position at which the page begins.</param>
/// <param name="withBefore">Whether changes have the row as it was before.</param>
internal sealed class ChangePageBuilder(ChangeCursor start, bool withBefore)
{
    private readonly List<CommittedChange> _changes = [];
    private readonly CodecWriter _buffer = new();
    private long _bytes;

    /// <summary>The position after the changes that were added.</summary>
    public ChangeCursor Cursor { get; set; } = start;

    public bool IsFull => _changes.Count >= VersionScans.ChangesMax || _bytes >= VersionScans.BytesMax;

    /// <summary>Adds changes of a table, and moves the cursor behind them. Rows get the table's current columns.</summary>
    public void Add(TableInfo table, StoredChangePage page)
    {
        var (layout, name) = (RowLayout.Of(table), DroppedTables.PlainName(table.Spec.Name));
        foreach (var change in page.Changes)
        {
            Add(name, layout, change, Cursor with { Table = table.Id, Position = change.Position });
        }

        Cursor = page.Next is { } next
            ? Cursor with { Table = table.Id, Position = next }
            : Cursor with { Table = table.Id + 1, Position = ChangePosition.First };
    }

    public ChangePage End() => new([.. _changes], Cursor.Resolved ?? HlcTimestamp.Zero, Cursor.Format(_buffer));

    private void Add(string table, RowLayout layout, StoredChange change, ChangeCursor cursor)
    {
        var (after, before) = (change.After, change.Before);
        Invariant.Holds(TableKeys.TryDecodeRow((after ?? before)!.Key.Span, out _, out _, out var key));
        _bytes += change.Position.Row.Length + (after?.Value!.Length ?? 0) + (before?.Value!.Length ?? 0);
        if (Cursor.Resolved is null && layout.Expiry?.IsExpired(after!, Cursor.UpTo) is true)
        {
            return;
        }

        var wasExpired = before is not null && layout.Expiry?.IsExpired(before, change.Position.Version) is true;
        var kind = Cursor.Resolved is null ? ChangeKind.Initial
            : after is null ? (wasExpired ? ChangeKind.Expire : ChangeKind.Delete)
            : before is null || wasExpired ? ChangeKind.Insert
            : ChangeKind.Update;
        before = kind == ChangeKind.Insert ? null : before;
        _changes.Add(new(
            table, kind, ImmutableCollectionsMarshal.AsImmutableArray(key), change.Position.Version,
            RowOf(layout, key, after), withBefore ? RowOf(layout, key, before) : null, cursor.Format(_buffer)));
    }

    private static Row? RowOf(RowLayout layout, Datum[] key, FoundValue? stored) =>
        stored is null ? null : layout.ToRow(layout.Decode(key, stored.Key, stored.Value), withNulls: true);
}
