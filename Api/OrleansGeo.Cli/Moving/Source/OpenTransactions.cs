namespace OrleansGeo.Cli.Moving.Source;

/// <summary>A new slot, and so a snapshot, waits for every transaction of the source's server that has written, in any database.</summary>
internal static class OpenTransactions
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>Returns the result of such a wait. If it takes long, it names these transactions.</summary>
    public static async Task<T> AwaitAsync<T>(Move move, Task<T> waiting, CancellationToken cancellation)
    {
        move.Progress.Activity = static () => "Waiting for the open transactions of the source";
        await using var naming = new BackgroundWork<bool>(token => NameAsync(move, token), cancellation);
        return await waiting;
    }

    private static async Task<bool> NameAsync(Move move, CancellationToken cancellation)
    {
        await Task.Delay(s_patience, move.Time, cancellation);
        await using var source = await move.Source.OpenAsync(cancellation);
        var names = await source.ListAsync($"""
            SELECT format('the transaction of process %s of the user %I in the database %I', pid, usename, datname)
            FROM pg_stat_activity
            WHERE backend_xid IS NOT NULL AND usename IS NOT NULL AND application_name <> {SqlText.Literal(DatabaseConnection.Application)}
            UNION ALL SELECT format('the prepared transaction %L in the database %I', gid, database) FROM pg_prepared_xacts
            """);
        move.Progress.Say(names.Select(static name => $"Waiting for {name}."));
        return !names.IsEmpty;
    }
}
