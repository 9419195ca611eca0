namespace OrleansGeo.Tables;

/// <summary>
/// Methods that change the placement and survival goals of databases and tables. A change applies when the call returns. The data is moved
/// in the background while it is in use, and the returned operation reports the progress.
/// </summary>
public static class GeoPlacement
{
    /// <summary>Changes a database: its regions, their roles, or its survival goal.</summary>
    /// <exception cref="GeoException">The change was rejected, and the message gives an alternative; or its outcome is unknown.</exception>
    public static Task<OperationInfo> ChangeAsync(
        this GeoDatabase database, DatabaseChange change, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.ChangeDatabaseAsync(database.Name, change, options, token), cancellation);

    /// <summary>Changes the locality or survival goal of a table.</summary>
    /// <exception cref="GeoException">The change was rejected, and the message gives an alternative; or its outcome is unknown.</exception>
    public static Task<OperationInfo> MoveTableAsync(
        this GeoDatabase database, string table, TableMove move, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.MoveTableAsync(new(database.Name, table), move, options, token), cancellation);

    /// <summary>Pauses, resumes or cancels an operation.</summary>
    /// <exception cref="GeoException">The operation has ended or cannot be cancelled, or the outcome is unknown.</exception>
    public static Task<OperationInfo> SteerAsync(
        this GeoClient client, OperationInfo operation, OperationCommand command, CancellationToken cancellation = default) =>
        client.Requests.ChangeAsync(
            (store, options, token) => store.SteerOperationAsync(operation.Id, command, options, token), cancellation);

    /// <summary>Waits until an operation has ended and all data is in its place.</summary>
    /// <exception cref="GeoException">The state of the operation could not be read within the timeout of a call.</exception>
    public static async Task<OperationInfo> AwaitAsync(
        this GeoClient client, OperationInfo operation, CancellationToken cancellation = default)
    {
        for (var attempts = 1; operation.Ended is null; attempts++)
        {
            await client.Requests.Policy.PauseAsync(attempts, cancellation);
            operation = await client.Requests.ChangeAsync(
                (store, options, token) => store.GetOperationAsync(operation.Id, options, token), cancellation);
        }

        return operation;
    }
}
