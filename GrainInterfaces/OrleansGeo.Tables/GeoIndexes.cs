namespace OrleansGeo.Tables;

/// <summary>
/// Methods for secondary indexes of existing tables. The tables stay in use meanwhile. <see cref="GeoPlacement.AwaitAsync"/> waits for the
/// end of an operation.
/// </summary>
public static class GeoIndexes
{
    /// <summary>Starts adding an index. Reads can use it when it is complete.</summary>
    /// <exception cref="GeoException">An index with its name exists, the definition is invalid, or the outcome is unknown.</exception>
    public static Task<OperationInfo> AddIndexAsync(
        this GeoDatabase database, string table, IndexSpec index, CancellationToken cancellation = default) =>
        WorkAsync(database, table, new IndexWork.Add(index), cancellation);

    /// <summary>Starts dropping an index, even while it is being built.</summary>
    /// <exception cref="GeoException">The index does not exist, or the outcome is unknown.</exception>
    public static Task<OperationInfo> DropIndexAsync(
        this GeoDatabase database, string table, string index, CancellationToken cancellation = default) =>
        WorkAsync(database, table, new IndexWork.Drop(index), cancellation);

    /// <summary>Compares all entries of an index with all rows at one timestamp, and returns the differences.</summary>
    /// <exception cref="GeoException">The index does not exist or is not complete, or the outcome is unknown.</exception>
    public static async Task<OperationInfo> VerifyIndexAsync(
        this GeoDatabase database, string table, string index, CancellationToken cancellation = default) =>
        await database.Client.AwaitAsync(
            await WorkAsync(database, table, new IndexWork.Verify(index), cancellation), cancellation);

    /// <summary>Adds an index unless the table has one with its name, and waits until reads can use it.</summary>
    /// <exception cref="GeoException">
    /// The index could not be added: rows have the same values in a unique index, or an index with its name has other columns.
    /// </exception>
    public static async Task EnsureIndexAsync(
        this GeoDatabase database, string table, IndexSpec index, CancellationToken cancellation = default)
    {
        var name = new TableRef(database.Name, table);
        var requests = database.Client.Requests;
        for (var attempts = 1; ; attempts++)
        {
            var found = await requests.RunAsync(
                (store, options, token) => store.GetTableAsync(name, ReadBound.Strong, options, token), null, null, cancellation);
            var definition = RequestLoop.ValueOf(found, null);
            var position = definition.Spec.Indexes.Select(static one => one.Name).ToList().IndexOf(index.Name);
            if (position < 0)
            {
                var ended = await database.Client.AwaitAsync(await AddIndexAsync(database, table, index, cancellation), cancellation);
                if (ended.State is OperationState.Done)
                {
                    return;
                }

                var why = ended.Failure ?? "adding the index was cancelled";
                throw GeoException.Of(new(GeoErrorKind.Unprocessable, "index-not-added", why), found.Meta, null);
            }

            var existing = definition.Spec.Indexes[position];
            if (existing.Unique != index.Unique || !HaveSameColumns(existing, index)
                || !existing.Storing.AsSpan().SequenceEqual(index.Storing.AsSpan()))
            {
                throw GeoException.Of(
                    new(GeoErrorKind.AlreadyExists, "index-exists", $"{table} has an index {index.Name} with another definition"),
                    found.Meta, null);
            }

            if (definition.IndexStates[position].Phase == IndexPhase.Ready)
            {
                return;
            }

            await requests.Policy.PauseAsync(attempts, cancellation);
        }
    }

    private static Task<OperationInfo> WorkAsync(GeoDatabase database, string table, IndexWork work, CancellationToken cancellation) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.WorkOnIndexAsync(new(database.Name, table), work, options, token), cancellation);

    // SQL stores lower(x) in a form of its own. Only a unique index has another effect in that form.
    private static bool HaveSameColumns(IndexSpec existing, IndexSpec wanted) => existing.Columns.SequenceEqual(
        wanted.Columns,
        (one, other) => one == other || (!wanted.Unique && IndexSpec.IsLower(one) && IndexSpec.Lower(IndexSpec.ColumnOf(one)) == other));
}
