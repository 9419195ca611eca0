namespace OrleansGeo.Schema.Backups;

/// <summary>Checks incremental backups against the backups that they need. Pure.</summary>
internal sealed class BackupChains(IEnumerable<StoredBackup> found)
{
    private readonly Dictionary<string, StoredBackup> _folders = found.DistinctBy(static one => one.Folder).ToDictionary(one => one.Folder);
    private readonly Dictionary<(string Earlier, string Later), string?> _contradictions = [];

    /// <summary>
    /// Returns a backup, as incomplete if its chain is broken. It keeps its manifest if a backup is missing, because a restore of some
    /// tables may not need that one.
    /// </summary>
    public StoredBackup Checked(StoredBackup backup)
    {
        if (backup.Manifest is not { Backup.Needs: [_, ..] needs } manifest)
        {
            return backup;
        }

        var used = manifest.Tables.SelectMany(static table => table.Parts).Select(static part => part.Folder).ToHashSet();
        BackupManifest[] chain =
            [.. needs.SkipWhile(folder => !used.Contains(folder)).Select(ManifestIn).OfType<BackupManifest>(), manifest];
        if (chain.Zip(chain.Skip(1), ContradictionOf).FirstOrDefault(static text => text is not null) is { } mixed)
        {
            return Incomplete(backup with { Manifest = null }, mixed);
        }

        return needs.FirstOrDefault(folder => used.Contains(folder) && ManifestIn(folder) is null) is { } lost
            ? Incomplete(backup, $"it needs {BackupNames.NameIn(lost)}, but {DamageIn(lost)}")
            : backup;
    }

    private static StoredBackup Incomplete(StoredBackup backup, string damage) =>
        backup with { Info = backup.Info! with { IsComplete = false, Tables = [] }, Damage = damage, IsUnavailable = true };

    // Keys never change, and each change of a name, column or index raises the schema version. Losing a former name is a second change.
    private static bool CanBecome(TableDescriptor earlier, TableDescriptor later)
    {
        var changes = Renames(earlier.Spec.Name, later.Spec.Name, later.FormerNames)
            + earlier.IndexStates.Select(static index => index.Id).Except(later.IndexStates.Select(static index => index.Id)).Count()
            + later.IndexStates.Select(static index => index.Id).Except(earlier.IndexStates.Select(static index => index.Id)).Count()
            + (later.ColumnIds.Except(earlier.ColumnIds).Any() ? 1 : 0);
        foreach (var (column, id) in earlier.Spec.Columns.Zip(earlier.ColumnIds))
        {
            var position = later.ColumnIds.IndexOf(id);
            var next = position < 0 ? null : later.Spec.Columns[position];
            if (next is not null && next.Type != column.Type && !DatumWidening.Widens(column.Type, next.Type))
            {
                return false;
            }

            changes += next is null ? 1 : Renames(column.Name, next.Name, later.HistoryOf(position)?.FormerNames ?? []);
        }

        return KeyOf(earlier).SequenceEqual(KeyOf(later)) && (long)later.SchemaVersion - earlier.SchemaVersion >= changes;

        static int Renames(string before, string after, ImmutableArray<string> former) =>
            before == after ? 0 : former.Contains(before) ? 1 : 2;

        static IEnumerable<int> KeyOf(TableDescriptor table) =>
            table.Spec.PrimaryKey.Select(name => table.ColumnIds.ElementAtOrDefault(table.IndexOf(name)));
    }

    private BackupManifest? ManifestIn(string folder) => _folders.GetValueOrDefault(folder)?.Manifest;

    private string DamageIn(string folder) => _folders.GetValueOrDefault(folder)?.Damage ?? "that is missing";

    // The first release took a backup of an earlier installation as a base. Only the definitions of the tables can show this.
    private string? ContradictionOf(BackupManifest earlier, BackupManifest later)
    {
        var link = (earlier.Backup.Folder, later.Backup.Folder);
        if (later.Backup.Instance is null && !_contradictions.ContainsKey(link))
        {
            var pairs = earlier.Tables.Select(static table => table.DecodeTable()).Join(
                later.Tables.Select(static table => table.DecodeTable()), static table => table.Id, static table => table.Id,
                static (before, after) => (Before: before, After: after));
            _contradictions[link] = pairs.Where(static pair => !CanBecome(pair.Before, pair.After)).Select(pair =>
                $"{later.Backup.Name} is based on {earlier.Backup.Name}, which another installation of the cluster has written, so the "
                + $"table {pair.After.Spec.Name} would get the rows of its table {pair.Before.Spec.Name}; write a full backup")
                .FirstOrDefault();
        }

        return _contradictions.GetValueOrDefault(link);
    }
}
