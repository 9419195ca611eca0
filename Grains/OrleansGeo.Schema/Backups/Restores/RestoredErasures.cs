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

    /// <summary>Returns the state of a restore after an attempt to delete the rows of its next erasure.</summary>
    public static RestoreState After(RestoreState state, ErasureState result) => result.DeletedAt != HlcTimestamp.Zero
        ? state with { Erased = (state.Erased ?? 0) + 1 }
        : state with { Erasures = [.. state.Erasures!.Select((one, i) => i == (state.Erased ?? 0) ? [.. result.Encode()] : one)] };

    /// <summary>Marks the foreign keys that the deletions have ignored as not valid. Also returns the text that names these keys.</summary>
    public static (TableDescriptor[] Tables, string Description) Invalidate(RestoreState state, TableRecord[] tables)
    {
        var broken = (state.Erasures ?? []).SelectMany(static one => ErasureState.Decode(one).BrokenKeys).Distinct()
            .ToLookup(static key => key.Table, static key => key.Name);
        var records = Array.ConvertAll(tables, table => ForeignKeyStates.Change(
            table.Info, key => broken[table.Info.Id].Contains(key.Name), static key => ForeignKeyStates.Settled(key, isValid: false)));
        var names = string.Join(", ", records.SelectMany((table, i) => broken[table.Id].Select(key => $"{key} of {state.Tables[i]}")));
        return (records, names.Length == 0 ? "" : $"; these foreign keys may refer to erased rows, and are not valid: {names}");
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
