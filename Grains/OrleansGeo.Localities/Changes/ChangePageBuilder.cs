using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>The optional parts of a page; see <see cref="ChangeRequest"/>.</summary>
internal readonly record struct PageContent(bool WithBefore, bool WithDrops);

/// <summary>Builds one page of a change feed from stored changes.</summary>
/// <param name="start">The position at which the page begins.</param>
/// <param name="content">Its optional parts.</param>
internal sealed class ChangePageBuilder(ChangeCursor start, PageContent content)
{
    private readonly List<CommittedChange> _changes = [];
    private readonly CodecWriter _buffer = new();
    private long _bytes;

    /// <summary>The position after the changes that were added.</summary>
    public ChangeCursor Cursor { get; set; } = start;

    public bool IsFull => _changes.Count >= VersionScans.ChangesMax || _bytes >= VersionScans.BytesMax;

    /// <summary>Adds changes of a table, and moves the cursor behind them. Rows get today's columns and their past regions.</summary>
    public void Add(WindowTables tables, StoredChangePage page)
    {
        var table = tables.Table.Identity;
        foreach (var change in page.Changes)
        {
            Add(tables, change, Cursor with { Table = table, Position = change.Position });
        }

        Cursor = page.Next is { } next
            ? Cursor with { Table = table, Position = next }
            : Cursor with { Table = table + 1, Position = ChangePosition.First };
    }

    /// <summary>Adds the drop of a table, after its last changes.</summary>
    public void AddDrop(TableDescriptor table, HlcTimestamp at)
    {
        if (content.WithDrops)
        {
            _changes.Add(new(DroppedTables.PlainName(table.Spec.Name), ChangeKind.Drop, [], at, null, null, Cursor.Format(_buffer)));
        }
    }

    public ChangePage End() => new([.. _changes], Cursor.Resolved ?? HlcTimestamp.Zero, Cursor.Format(_buffer));

    private void Add(WindowTables tables, StoredChange change, ChangeCursor cursor)
    {
        var (after, before, layout) = (change.After, change.Before, RowLayout.Of(tables.Replaced ?? tables.Table));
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
        var at = kind == ChangeKind.Initial ? Cursor.UpTo : change.Position.Version;
        _changes.Add(new(
            tables.Name, kind, ImmutableCollectionsMarshal.AsImmutableArray(key), change.Position.Version,
            RowOf(tables, key, after, at), content.WithBefore ? RowOf(tables, key, before, at) : null, cursor.Format(_buffer)));
    }

    private static Row? RowOf(WindowTables tables, Datum[] key, FoundValue? stored, HlcTimestamp at)
    {
        if (stored is null)
        {
            return null;
        }

        var layout = RowLayout.Of(PastTables.OfRow(tables.Of(stored), stored.Key, at)!);
        return layout.ToRow(layout.Decode(key, stored.Key, stored.Value), withNulls: true);
    }
}
