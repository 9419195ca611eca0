using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Backups;

/// <summary>The file that tells the restores of one backup what to erase.</summary>
/// <param name="Keys">The rows to delete. With no hash, the backup has them only in the files of the backups that it needs.</param>
/// <param name="Tables">The tables with the ids that they have in this backup, each after its parent.</param>
internal sealed record ErasureNote(ErasedKeys Keys, ImmutableArray<ErasedTable> Tables);

/// <summary>
/// Finds the tables of an erasure in one backup. A name proves nothing: another database or cluster may have used it, and the same key may
/// mean another row there. So a table of the backup must be the erased table itself, or one of its origins. Pure.
/// </summary>
internal sealed class ErasureNotes
{
    private readonly ErasureState _state;
    private readonly BackupManifest _manifest;
    private readonly List<TableDescriptor> _saved;
    private readonly SystemView _view;
    private readonly List<ErasedTable> _chosen = [];

    public ErasureNotes(ErasureState state, BackupManifest manifest)
    {
        (_state, _manifest, _saved) = (state, manifest, [.. manifest.Tables.Select(static table => table.DecodeTable())]);
        _view = SystemView.Empty with
        {
            TablesByPartition =
                _saved.ToImmutableSortedDictionary(static table => table.Id, static table => new TableRecord(table, default)),
        };
        foreach (var (i, erased) in state.Tables.Index())
        {
            var parent = erased.Parent < 0 ? -1 : PositionOf(FindSame(erased.Parent));
            if (FindSame(i) is { } table && PositionOf(table) < 0 && (erased.Parent < 0 || parent >= 0)
                && ErasureRules.ShapeOf(table, erased) == state.Sources[i].Shape)
            {
                Add(table, erased with { Id = table.Id, Parent = parent });
            }
        }
    }

    /// <summary>True if the backup has one of the erased tables.</summary>
    public bool HasTables => _chosen.Count > 0;

    /// <summary>Names the tables of the backup that may have the rows, and in which a restore does not erase them.</summary>
    public IEnumerable<string> FindMissed() => _state.Sources
        .Select((source, i) => FindSame(i) ?? _saved.Find(table => table.Spec.Name == source.Name)).OfType<TableDescriptor>()
        .Where(table => PositionOf(table) < 0).Select(static table => table.Spec.Name).Distinct();

    /// <summary>Returns the note; null if no file that a restore reads can have the rows.</summary>
    /// <param name="later">The folders of the backups whose moments are after the deletion.</param>
    public ErasureNote? NoteFor(IReadOnlySet<string> later)
    {
        var at = _manifest.Backup.At;
        if (at < _state.DeletedAt)
        {
            var reused = _state.Reused.Where(key => key.From <= at).Select(static key => key.Hash);
            return HasTables ? new(_state.Keys with { Hashes = [.. _state.Keys.Hashes.Except(reused)] }, [.. _chosen]) : null;
        }

        // A row that has one of the keys at this moment is a new one.
        return _manifest.Tables.Where((_, i) => PositionOf(_saved[i]) >= 0).All(table => IsClean(table.Parts))
            ? null : new(_state.Keys with { Hashes = [] }, [.. _chosen]);

        bool IsClean(ImmutableArray<BackupPart> parts) =>
            parts.All(part => later.Contains(part.Folder)) && (parts.IsEmpty || parts.Any(static part => part.Layer == 0));
    }

    private int PositionOf(TableDescriptor? table) => _chosen.FindIndex(one => one.Id == table?.Id);

    private TableDescriptor? FindSame(int position) => _saved.Find(table => _state.Sources[position].Line.Any(origin =>
        origin.Instance == _manifest.Backup.Instance && origin.Identity == table.Identity && _manifest.Backup.At <= origin.Until));

    // A table that followed at the moment of the backup may have been dropped since.
    private void Add(TableDescriptor table, ErasedTable erased)
    {
        var position = erased.ColumnIds.IsEmpty ? -1 : _chosen.Count;
        _chosen.Add(erased);
        foreach (var key in new TenantTables(_view, table).KeysTo(table).Where(key => PositionOf(key.Child) < 0))
        {
            Add(key.Child, ErasureRules.FollowerOf(key, position));
        }
    }
}
