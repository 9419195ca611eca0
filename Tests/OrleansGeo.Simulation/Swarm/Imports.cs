namespace OrleansGeo.Simulation.Swarm;

/// <summary>Imports of puts and inserts.</summary>
internal sealed class Imports() : ImportFeature("imported batches", "repeated batches of imports")
{
    private readonly SortedDictionary<string, string> _rows = new(StringComparer.Ordinal);

    protected override Batch NewBatch(string name)
    {
        var kind = Prng.Chance(0.7) ? WriteKind.Put : WriteKind.Insert;
        var keys = PickKeys();
        var created = keys.Count(key => !_rows.ContainsKey(key));
        int[] refused = [.. Enumerable.Range(0, keys.Length).Where(i => kind == WriteKind.Insert && _rows.ContainsKey(keys[i]))];
        foreach (var key in keys.Where((_, i) => !refused.Contains(i)))
        {
            _rows[key] = name;
        }

        var writes = keys.Select(key => new RowWrite(kind, [Datum.FromString(key)], [new("v", Datum.FromString(name))], Precondition.None));
        return new(name, [.. writes], created, refused);
    }

    protected override async Task CompareAsync()
    {
        var page = await AskAsync((store, options) => store.ScanAsync(Table, Scan(), ReadBound.Strong, options, default));
        var found = page.Value?.Rows.Select(static row => KeyValuePair.Create(row.Key[0].AsString(), row.Row["v"].AsString()));
        if (found?.SequenceEqual(page.Value!.Next is null ? _rows : _rows.Take(page.Value.Rows.Length)) == false)
        {
            Fail($"the table must have {string.Concat(_rows)}, but has {string.Concat(found)}");
        }
    }
}
