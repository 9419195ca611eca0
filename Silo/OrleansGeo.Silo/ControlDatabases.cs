using Npgsql;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>
/// Stores the cluster file in the table <c>geo_control</c> of the membership databases. It can be read there while the cluster's own store
/// is down, and a new node needs no copy of the file.
/// <para>
/// <b>Why each database has a copy, instead of the register they agree on.</b> The file is written once, before the first node starts, and
/// never changes. There is nothing to agree on, and every copy is equally good. So a node can read it from any database that answers,
/// without a majority and whatever state the register is in. Readers check that the copies are equal: each reader compares all copies that
/// it gets with each other and with its own file, and refuses to start when two differ.
/// </para>
/// </summary>
internal static class ControlDatabases
{
    private const string Script = "geo-control.sql";

    /// <summary>Writes the cluster file to every database. Can be repeated safely.</summary>
    /// <param name="cluster">The cluster file.</param>
    /// <param name="databases">The databases.</param>
    /// <param name="isNew">True if a database without the file also records that the seeds have not started yet.</param>
    /// <exception cref="SiloRefusedException">A database could not be used, or has a different file for this cluster.</exception>
    public static async Task WriteAsync(ClusterFile cluster, IReadOnlyList<MembershipDatabase> databases, bool isNew = false)
    {
        var text = cluster.ToText();
        foreach (var database in databases)
        {
            var documents = await PostgresScripts.PrepareAsync(
                database.ConnectionString,
                Script,
                $"{Called(database)} cannot store the cluster file",
                async (source, stop) =>
                {
                    await using var write = source.CreateCommand(
                        """
                        WITH created AS (INSERT INTO geo_control (cluster_id, document) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING 1)
                        INSERT INTO geo_first_starts (cluster_id, seed) SELECT $1, unnest($3) FROM created ON CONFLICT DO NOTHING
                        """);
                    write.Parameters.AddWithValue(cluster.ClusterId);
                    write.Parameters.AddWithValue(text);
                    write.Parameters.AddWithValue(isNew ? cluster.Seeds.Select(static seed => seed.Name).ToArray() : []);
                    await write.ExecuteNonQueryAsync(stop);
                    return await DocumentsAsync(source, stop);
                });
            var (_, stored) = documents.First(document => document.ClusterId == cluster.ClusterId);
            if (ClusterFile.Parse(stored, Called(database)).ToText() != text)
            {
                throw new SiloRefusedException(
                    $"{Called(database)} already has a different cluster file for cluster {cluster.ClusterId}; it was not changed.");
            }
        }
    }

    /// <summary>Returns the cluster of a node, from its file, the databases, or both.</summary>
    /// <exception cref="SiloRefusedException">They differ, or there is no cluster file.</exception>
    /// <exception cref="ControlUnavailableException">
    /// There is no file, and no database answers now. Trying again later may help.
    /// </exception>
    public static async Task<ClusterFile> ReadAsync(string? path, IReadOnlyList<MembershipDatabase> databases)
    {
        var file = string.IsNullOrWhiteSpace(path) ? null : ClusterFile.Read(path);
        var answers = await Task.WhenAll(databases.Select(AskAsync));

        // A database may hold several clusters; the file says which one is meant.
        var known = answers
            .SelectMany(static answer => answer.Documents, static (answer, document) =>
                (From: Called(answer.Database), document.ClusterId, document.Text))
            .Where(document => file is null || document.ClusterId == file.ClusterId)
            .Select(static document => (document.From, Cluster: ClusterFile.Parse(document.Text, document.From)))
            .ToList();
        if (file is not null)
        {
            known.Insert(0, (path!, file));
        }

        if (known.Count == 0)
        {
            throw answers.All(answer => answer.Failure is not null) && answers.Length > 0
                ? new ControlUnavailableException(
                    "No database returned the cluster file", answers.Select(answer => $"{Called(answer.Database)}: {answer.Failure}"))
                : new SiloRefusedException(
                    "No database of --clustering has a cluster file: write it with 'geo-silo init', or give it with --cluster-file.");
        }

        var (from, cluster) = known[0];
        if (known.FirstOrDefault(other => other.Cluster.ClusterId != cluster.ClusterId) is { Cluster: { } another })
        {
            throw new SiloRefusedException(
                $"The databases of --clustering hold clusters {cluster.ClusterId} and {another.ClusterId}: "
                + "choose one with --cluster-file.");
        }

        if (known.FirstOrDefault(other => other.Cluster.ToText() != cluster.ToText()) is { From: { } differing })
        {
            throw new SiloRefusedException(
                $"The cluster file of cluster {cluster.ClusterId} in {from} differs from the one in {differing}; correct the wrong one.");
        }

        return cluster;
    }

    private static async Task<Answer> AskAsync(MembershipDatabase database)
    {
        try
        {
            return new(database, await PostgresScripts.AskAsync(database.ConnectionString, DocumentsAsync), null);
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return new(database, [], null);
        }
        catch (Exception failure) when (PostgresScripts.IsOfDatabase(failure))
        {
            return new(database, [], PostgresScripts.ReasonOf(failure));
        }
    }

    private static async Task<List<(string ClusterId, string Text)>> DocumentsAsync(NpgsqlDataSource source, CancellationToken cancellation)
    {
        await using var command = source.CreateCommand("SELECT cluster_id, document FROM geo_control ORDER BY cluster_id");
        await using var rows = await command.ExecuteReaderAsync(cancellation);
        var documents = new List<(string, string)>();
        while (await rows.ReadAsync(cancellation))
        {
            documents.Add((rows.GetString(0), rows.GetString(1)));
        }

        return documents;
    }

    public static string Called(MembershipDatabase database) =>
        database.Name.Length > 0 ? $"the membership database {database.Name}" : "the PostgreSQL of --clustering";

    private sealed record Answer(MembershipDatabase Database, List<(string ClusterId, string Text)> Documents, string? Failure);
}

/// <summary>The membership databases cannot say now what a node needs for its start. Trying again later may help.</summary>
internal sealed class ControlUnavailableException(string problem, IEnumerable<string> answers)
    : Exception($"{problem}: {string.Join("; ", answers)}.");
