namespace OrleansGeo.Schema.Backups;

/// <summary>Plans the erasures that a restore must repeat, because they were made after its backup. Pure.</summary>
internal static class RestoredErasures
{
    /// <summary>Returns the encoded states of the erasures for the new tables; or the reason why the restore is refused.</summary>
    /// <param name="notes">The notes of the backup.</param>
    /// <param name="manifest">The manifest of the backup.</param>
    /// <param name="restored">The tables of the restore.</param>
    public static (List<byte[]> States, GeoError? Error) Plan(
        ImmutableArray<ErasureNote> notes, BackupManifest manifest, List<RestoredTable> restored)
    {
        var states = new List<byte[]>();
        foreach (var same in notes.GroupBy(static note => (note.Keys.Instance, Describe(note.Tables))))
        {
            var (tables, error) = Choose(same.First().Tables, manifest, restored);
            if (error is not null)
            {
                return ([], error);
            }

            var keys = same.First().Keys with { Hashes = [.. same.SelectMany(static note => note.Keys.Hashes).Distinct()] };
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

    private static string Describe(ImmutableArray<ErasedTable> tables) =>
        string.Join(' ', tables.Select(static table => $"{table.Id}:{table.Parent}:{string.Join(',', table.ColumnIds)}"));

    private static (ImmutableArray<ErasedTable> Tables, GeoError? Error) Choose(
        ImmutableArray<ErasedTable> all, BackupManifest manifest, List<RestoredTable> restored)
    {
        var (chosen, positions) = (new List<ErasedTable>(), new Dictionary<int, int> { [-1] = -1 });
        foreach (var (i, erased) in all.Index())
        {
            if (restored.Find(one => one.Original.Id == erased.Id) is not { } table)
            {
                continue;
            }

            if (!positions.TryGetValue(erased.Parent, out var parent))
            {
                var needed = manifest.Tables.FirstOrDefault(one => one.DecodeTable().Id == all[erased.Parent].Id)?.Name;
                return ([], new(
                    GeoErrorKind.Unprocessable, "erasure-needs-parent",
                    $"rows of {table.Original.Spec.Name} were erased after this backup, and only {needed} shows which; "
                    + "restore that table too", "tables"));
            }

            positions[i] = chosen.Count;
            chosen.Add(erased with { Id = table.Table.Id, Parent = parent });
        }

        return ([.. chosen], null);
    }
}
