using System.Security.Cryptography;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>Finds the writes that the stream does not have, and the sessions that could still write.</summary>
internal sealed class SourceWrites(Move move, MovePlan plan)
{
    private const int ObjectsPerQuery = 100;

    /// <summary>Returns a digest of the sequences and of the tables that are not followed, and the calls that set the sequences.</summary>
    public async Task<(string Digest, ImmutableArray<string> Calls)> ReadAsync(DatabaseConnection source)
    {
        var calls = await ReadAsync(source, plan.Sequences.Select(static name =>
            $"SELECT format('setval(%L, %s, %s)', {SqlText.Literal(name)}, last_value, is_called::text) FROM {name}"));

        // A changed row has the number of a newer transaction.
        var versions = await ReadAsync(source, plan.Tables.Where(static table => !table.IsFollowed).Select(static table =>
            $"SELECT concat_ws(' ', {SqlText.Literal(table.Name)}, count(*), sum(xmin::text::bigint)) FROM ONLY {table.Sql}"));
        return (Convert.ToHexString(SHA256.HashData(CopyLine.Encoding.GetBytes(string.Join('\n', calls.Concat(versions))))), calls);
    }

    /// <summary>Describes the sessions and prepared transactions that could still write.</summary>
    public Task<ImmutableArray<string>> ListWritersAsync(DatabaseConnection source) => source.ListAsync($"""
        SELECT format('%s of the user %I', CASE count(*) WHEN 1 THEN '1 session' ELSE count(*) || ' sessions' END, usename)
            || CASE application_name WHEN '' THEN '' ELSE format(' (%s)', application_name) END
        FROM pg_stat_activity
        WHERE datname = current_database() AND usename IS NOT NULL AND usename <> ALL (ARRAY[{SqlText.Literals(move.Readers)}]::text[])
            AND application_name <> {SqlText.Literal(DatabaseConnection.Application)}
            AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active_pid IS NOT NULL)
        GROUP BY usename, application_name
        UNION ALL
        SELECT format('the prepared transaction %L', gid) FROM pg_prepared_xacts WHERE database = current_database()
        ORDER BY 1
        """);

    private static async Task<ImmutableArray<string>> ReadAsync(DatabaseConnection source, IEnumerable<string> queries)
    {
        var values = new List<string>();
        foreach (var part in queries.Chunk(ObjectsPerQuery))
        {
            values.AddRange(await source.ListAsync(string.Join(" UNION ALL ", part)));
        }

        return [.. values.Order(StringComparer.Ordinal)];
    }
}
