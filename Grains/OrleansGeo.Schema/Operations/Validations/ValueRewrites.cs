namespace OrleansGeo.Schema.Operations;

/// <summary>A value that is stored in the form of an earlier type.</summary>
/// <param name="Key">The key of its row.</param>
/// <param name="Version">The version of the row in which it was found.</param>
/// <param name="Column">The name of its column.</param>
/// <param name="Value">The value.</param>
internal sealed record OutdatedValue(ImmutableArray<Datum> Key, HlcTimestamp Version, string Column, Datum Value)
{
    public RowWrite Rewrite => new(WriteKind.Merge, Key, [new(Column, Value)], Precondition.VersionIs(Version));
}

/// <summary>
/// Writes values again as a client would, which gives them the form of the present type. Each write requires the version that was read, so
/// it never undoes another one.
/// </summary>
internal sealed class ValueRewrites(IGeoStore store)
{
    /// <summary>The most values for one call, so that it ends within a step of a job.</summary>
    public const int ValuesMax = 100;

    private const int AttemptsMax = 5;
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10)) { SkipsTriggers = true };

    /// <summary>Returns false if some values may be left. It can be repeated.</summary>
    public async Task<bool> RunAsync(TableDescriptor table, List<OutdatedValue> values)
    {
        var name = new TableRef(table.Database, table.Spec.Name);
        var batch = await store.WriteRowsAsync(name, [.. values.Select(static one => one.Rewrite)], s_options, CancellationToken.None);
        if (!batch.IsOk)
        {
            return false;
        }

        var refused = values.Where((_, i) => !batch.Value.Items[i].IsOk);
        return Array.TrueForAll(await Task.WhenAll(refused.Select(value => RewriteNewestAsync(name, value))), static isDone => isDone);
    }

    // A later write may have changed only other columns.
    private async Task<bool> RewriteNewestAsync(TableRef table, OutdatedValue old)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var read = await store.ReadRowAsync(table, old.Key, ReadBound.Strong, s_options, CancellationToken.None);
            if (!read.IsOk)
            {
                return read.Error.Kind == GeoErrorKind.NotFound;
            }

            // Another text comes from a write under the present type. A widened column may return its values in the former type.
            var newest = old with { Version = read.Value.Version, Value = read.Value.Row[old.Column] };
            var isReplaced = newest.Value.IsNull || (newest.Value.Type == old.Value.Type && $"{newest.Value}" != $"{old.Value}");
            if (isReplaced || (await store.WriteRowAsync(table, newest.Rewrite, s_options, CancellationToken.None)).IsOk)
            {
                return true;
            }
        }

        return false;
    }
}
