using Npgsql;
using OrleansGeo.Clustering;

namespace OrleansGeo.Silo;

/// <summary>
/// The rows of a seed in <c>geo_first_starts</c> of the membership databases. A row is created together with the cluster file and is never
/// created again. So one database with the file and without the row shows that the seed has started. A database that was emptied and
/// prepared again has the row, so the opposite needs a majority.
/// </summary>
internal sealed class FirstStartRows(IReadOnlyList<MembershipDatabase> databases, string clusterId, string seed) : IFirstStart
{
    // Databases that 0.1.0 prepared lack the table. A row that the silo may not delete would allow a first start again and again.
    private const string UsableQuery = """
        SELECT coalesce(has_table_privilege(t, 'SELECT') AND has_table_privilege(t, 'DELETE'), false)
        FROM geo_control, to_regclass('geo_first_starts') AS t WHERE cluster_id = $1
        """;

    private const string RowQuery = "SELECT EXISTS (SELECT FROM geo_first_starts WHERE cluster_id = $1 AND seed = $2)";
    private const string Deletion = "DELETE FROM geo_first_starts WHERE cluster_id = $1 AND seed = $2";

    public async Task<bool> ExistsAsync()
    {
        var answers = await Task.WhenAll(databases.Select(FindAsync));
        var hasStarted = answers.Any(static answer => answer.Exists == false);
        if (!hasStarted && answers.Count(static answer => answer.Exists == true) <= answers.Length / 2)
        {
            throw new ControlUnavailableException(
                $"The data directory is empty, and it is not known whether the seed {seed} has run before",
                answers.Select(static answer => answer.Unknown).OfType<string>());
        }

        return !hasStarted;
    }

    public async Task<string?> RemoveAsync() => (await Task.WhenAll(databases.Select(DeleteAsync))).OfType<string>().FirstOrDefault();

    private async Task<(bool? Exists, string? Unknown)> FindAsync(MembershipDatabase database)
    {
        try
        {
            if (await IsUsableAsync(database) is { } isUsable)
            {
                return (isUsable && await PostgresScripts.QueryAsync(database.ConnectionString, RowQuery, clusterId, seed) is true, null);
            }

            return (null, $"{ControlDatabases.Called(database)} lacks the cluster file, which 'geo-silo init' writes");
        }
        catch (Exception failure) when (PostgresScripts.IsOfDatabase(failure))
        {
            return (null, Describe(database, failure));
        }
    }

    private async Task<string?> DeleteAsync(MembershipDatabase database)
    {
        try
        {
            if (await IsUsableAsync(database) == true)
            {
                await PostgresScripts.QueryAsync(database.ConnectionString, Deletion, clusterId, seed);
            }

            return null;
        }
        catch (Exception failure) when (PostgresScripts.IsOfDatabase(failure))
        {
            return Describe(database, failure);
        }
    }

    // Null if the database does not have the cluster file.
    private async Task<bool?> IsUsableAsync(MembershipDatabase database)
    {
        try
        {
            return await PostgresScripts.QueryAsync(database.ConnectionString, UsableQuery, clusterId) as bool?;
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return null;
        }
    }

    private static string Describe(MembershipDatabase database, Exception failure) =>
        $"{ControlDatabases.Called(database)}: {PostgresScripts.ReasonOf(failure)}";
}
