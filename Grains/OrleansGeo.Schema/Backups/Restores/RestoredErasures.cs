using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Backups;

/// <summary>Plans the erasures that a restore must repeat, because they were made after its backup. Pure.</summary>
internal static class RestoredErasures
{
    /// <summary>Returns the encoded states of the erasures for the new tables; or the reason why the restore is refused.</summary>
    /// <param name="notes">The keys that were erased.</param>
    /// <param name="manifest">The manifest of the backup.</param>
    /// <param name="restored">The tables of the restore.</param>
    public static (List<byte[]> States, GeoError? Error) Plan(
        ImmutableArray<ErasedKeys> notes, BackupManifest manifest, List<RestoredTable> restored)
    {
        var saved = manifest.Tables.Select(static table => table.DecodeTable()).ToList();
        var view = SystemView.Empty with
        {
            TablesByPartition =
                saved.ToImmutableSortedDictionary(static table => table.Id, static table => new TableRecord(table, default)),
        };
        var states = new List<byte[]>();
        foreach (var same in notes.GroupBy(static note => (note.Instance, note.Identity, note.Table)))
        {
            // The database may itself be restored from this backup. Its tables then have other ids.
            var root = saved.Find(table => table.Identity == same.Key.Identity && manifest.Backup.Instance == same.Key.Instance)
                ?? saved.Find(table => table.Spec.Name == same.Key.Table);
            var (tables, error) = root is null ? ([], null) : Choose(new(view, root), restored);
            if (error is not null)
            {
                return ([], error);
            }

            var keys = same.First() with { Hashes = [.. same.SelectMany(static note => note.Hashes).Distinct()] };
            states.AddRange(tables.IsEmpty ? [] : [[.. new ErasureState(keys, tables).Encode()]]);
        }

        return (states, null);
    }

    private static (ImmutableArray<ErasedTable> Tables, GeoError? Error) Choose(TenantTables saved, List<RestoredTable> restored)
    {
        var (all, chosen, positions) = (ErasureRules.TablesOf(saved), new List<ErasedTable>(), new Dictionary<int, int> { [-1] = -1 });
        foreach (var (i, erased) in all.Index())
        {
            if (restored.Find(one => one.Original.Id == erased.Id) is not { } table)
            {
                continue;
            }

            if (!positions.TryGetValue(erased.Parent, out var parent))
            {
                return ([], new(
                    GeoErrorKind.Unprocessable, "erasure-needs-parent",
                    $"rows of {saved.All[i].Spec.Name} were erased after this backup, and only {saved.All[erased.Parent].Spec.Name} shows "
                    + "which; restore that table too", "tables"));
            }

            positions[i] = chosen.Count;
            chosen.Add(erased with { Id = table.Table.Id, Parent = parent });
        }

        return ([.. chosen], null);
    }
}
