namespace OrleansGeo.Tables;

/// <summary>
/// Methods for the expiry of rows, and for deleting many rows. <see cref="GeoPlacement.AwaitAsync"/> waits for the end of an operation.
/// </summary>
public static class GeoExpiry
{
    /// <summary>Returns when the rows of a table expire; null if they never do.</summary>
    /// <exception cref="GeoException">The table does not exist, or could not be read.</exception>
    public static async Task<TableExpiry?> GetExpiryAsync(this GeoDatabase database, string table, CancellationToken cancellation = default)
    {
        var expiry = await database.Client.Requests.ReadAsync(
            (store, options, token) => store.GetExpiryAsync(new(database.Name, table), options, token), cancellation);
        return expiry.Rule;
    }

    /// <summary>
    /// Sets when the rows of a table expire, including existing rows; null for never. Setting the rule that the table has changes nothing.
    /// </summary>
    /// <exception cref="GeoException">The rule is invalid, or the outcome is unknown.</exception>
    public static async Task SetExpiryAsync(
        this GeoDatabase database, string table, TableExpiry? expiry, CancellationToken cancellation = default) =>
        await database.Client.Requests.ChangeAsync(
            (store, options, token) => store.SetExpiryAsync(new(database.Name, table), expiry, options, token), cancellation);

    /// <summary>Starts deleting the rows that a scan would return.</summary>
    /// <param name="database">The database.</param>
    /// <param name="table">The name of the table.</param>
    /// <param name="rows">A prefix of the key, conditions, or both.</param>
    /// <param name="cancellation">Cancels the call, but not the operation.</param>
    /// <exception cref="ArgumentException">The query has an index, a first or last key, or a number of rows.</exception>
    /// <exception cref="GeoException">The query has no prefix and no condition, or the outcome is unknown.</exception>
    public static Task<OperationInfo> DeleteRowsAsync<TRow>(
        this GeoDatabase database, string table, ScanQuery<TRow> rows, CancellationToken cancellation = default)
        where TRow : class
    {
        if (rows is not { Index: null, From: null, To: null, Take: null })
        {
            throw new ArgumentException("Rows are deleted by Prefix and Where only; Index, From, To and Take must be null.", nameof(rows));
        }

        return DeleteAsync(database, table, new(rows.Prefix.Values, rows.Conditions), cancellation);
    }

    /// <summary>Starts deleting all rows of a table.</summary>
    /// <exception cref="GeoException">The table does not exist, or the outcome is unknown.</exception>
    public static Task<OperationInfo> DeleteAllRowsAsync(
        this GeoDatabase database, string table, CancellationToken cancellation = default) =>
        DeleteAsync(database, table, RowSelection.All, cancellation);

    private static Task<OperationInfo> DeleteAsync(GeoDatabase database, string table, RowSelection rows, CancellationToken cancellation) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.DeleteRowsAsync(new(database.Name, table), rows, options, token), cancellation);
}
