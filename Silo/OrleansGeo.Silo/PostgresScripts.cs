using Npgsql;
using OrleansGeo.Clustering;

namespace OrleansGeo.Silo;

/// <summary>A script of <c>infra/sql</c> that creates the statements of Orleans, in the table <c>orleansquery</c>.</summary>
/// <param name="Name">The name of the file.</param>
/// <param name="Key">The key of one of its statements.</param>
/// <param name="Table">The table that this statement reads. In other scripts, the statement with this key reads another table.</param>
internal sealed record StatementScript(string Name, string Key, string Table);

/// <summary>Runs queries and the scripts of <c>infra/sql</c> in PostgreSQL databases. The same scripts can be applied by hand.</summary>
internal static class PostgresScripts
{
    // Timeouts of a short query and of a script, including the time to connect.
    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_scriptTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs a short query. Always returns or fails within the timeout.</summary>
    /// <exception cref="Exception">An exception for which <see cref="IsOfDatabase"/> is true.</exception>
    public static Task<T> AskAsync<T>(string connectionString, Func<NpgsqlDataSource, CancellationToken, Task<T>> ask) =>
        PostgresCall.RunAsync(connectionString, s_queryTimeout, ask, CancellationToken.None);

    /// <summary>Runs a short statement with parameters in the same way, and returns its first value; null without a row.</summary>
    public static Task<object?> QueryAsync(string connectionString, string statement, params string[] values) =>
        AskAsync(connectionString, (source, stop) => QueryAsync(source, statement, values, stop));

    /// <summary>Checks that a database answers a query.</summary>
    /// <param name="connectionString">The database.</param>
    /// <param name="query">The query.</param>
    /// <param name="cannot">The start of the error message if the query fails.</param>
    /// <param name="missing">The error message if the table does not exist or the query returns no row.</param>
    /// <returns>The first value of the result.</returns>
    /// <exception cref="SiloRefusedException">The query failed or returned nothing.</exception>
    public static async Task<object> CheckAsync(string connectionString, string query, string cannot, string missing)
    {
        try
        {
            return await QueryAsync(connectionString, query) ?? throw new SiloRefusedException(missing);
        }
        catch (PostgresException none) when (none.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            throw new SiloRefusedException(missing);
        }
        catch (Exception failure) when (IsOfDatabase(failure))
        {
            throw new SiloRefusedException($"{cannot}: {ReasonOf(failure)}");
        }
    }

    /// <summary>Applies a script to a database, then runs a function on it.</summary>
    /// <param name="connectionString">The database.</param>
    /// <param name="script">The name of the script.</param>
    /// <param name="cannot">The start of the error message if this fails.</param>
    /// <param name="then">The function to run after the script.</param>
    /// <exception cref="SiloRefusedException">The script or the function failed.</exception>
    public static Task<T> PrepareAsync<T>(
        string connectionString, string script, string cannot, Func<NpgsqlDataSource, CancellationToken, Task<T>> then) =>
        ChangeAsync(connectionString, cannot, async (source, stop) =>
        {
            await ApplyAsync(source, script, stop);
            return await then(source, stop);
        });

    /// <summary>Applies a script to a database, unless the database has the statements of another script. Those stay.</summary>
    /// <returns>True if the script was applied.</returns>
    /// <exception cref="SiloRefusedException">The script cannot be applied.</exception>
    public static Task<bool> PrepareAsync(string connectionString, StatementScript script, string cannot) =>
        ChangeAsync(connectionString, cannot, async (source, stop) =>
        {
            if (await HasOtherStatementsAsync(source, script, stop))
            {
                return false;
            }

            await ApplyAsync(source, script.Name, stop);
            return true;
        });

    private static async Task<bool> HasOtherStatementsAsync(
        NpgsqlDataSource source, StatementScript script, CancellationToken cancellation)
    {
        const string Query = "SELECT EXISTS (SELECT FROM orleansquery WHERE querykey = $1 AND position($2 IN querytext) = 0)";
        try
        {
            return await QueryAsync(source, Query, [script.Key, script.Table], cancellation) is true;
        }
        catch (PostgresException none) when (none.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return false;
        }
    }

    private static async Task<object?> QueryAsync(
        NpgsqlDataSource source, string statement, string[] values, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand(statement);
        Array.ForEach(values, value => command.Parameters.AddWithValue(value));
        return await command.ExecuteScalarAsync(cancellation);
    }

    private static async Task<T> ChangeAsync<T>(
        string connectionString, string cannot, Func<NpgsqlDataSource, CancellationToken, Task<T>> change)
    {
        try
        {
            return await PostgresCall.RunAsync(connectionString, s_scriptTimeout, change, CancellationToken.None);
        }
        catch (Exception failure) when (IsOfDatabase(failure))
        {
            throw new SiloRefusedException($"{cannot}: {ReasonOf(failure)}");
        }
    }

    private static async Task ApplyAsync(NpgsqlDataSource source, string name, CancellationToken cancellation)
    {
        using var script = typeof(PostgresScripts).Assembly.GetManifestResourceStream(name)!;
        using var text = new StreamReader(script);
        await using var command = source.CreateCommand(await text.ReadToEndAsync(cancellation));
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Returns the cause of a failure. If a connection failed, only the outer exception has the address.</summary>
    public static string ReasonOf(Exception failure)
    {
        var cause = failure.GetBaseException().Message;
        return failure is NpgsqlException && failure.Message != cause ? $"{failure.Message}: {cause}" : cause;
    }

    /// <summary>Returns whether the exception can be caused by a database, the connection to it, or its connection string.</summary>
    public static bool IsOfDatabase(Exception failure) =>
        failure is NpgsqlException or TimeoutException or OperationCanceledException or ArgumentException;
}
