using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using NpgsqlTypes;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>The state of a replication slot.</summary>
/// <param name="KeptBytes">The log that PostgreSQL cannot remove because of the slot.</param>
/// <param name="SafeBytes">How much more it keeps before it invalidates the slot; null without such a limit.</param>
/// <param name="Loss">The reason why the slot has no changes to give; null if it has.</param>
internal sealed record SlotStatus(long KeptBytes, long? SafeBytes, string? Loss);

/// <summary>The slot of a move. It has the name of its publication. These two are all that a move leaves on its source.</summary>
internal sealed class SourceSlot(SourceDatabase source, string database)
{
    private const int ReadableLengthMax = 24;

    /// <summary>The name follows from the command, so that a move can be given up when its target is gone.</summary>
    public string Name { get; } =
        $"geo_move_{string.Concat(database.Where(char.IsAsciiLetterOrDigit).Take(ReadableLengthMax).Select(char.ToLowerInvariant))}_"
        + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{source.Oid}/{database}")), 0, 4);

    public SourcePublication Publication => new(Name);

    private string Row => $"pg_replication_slots s WHERE slot_name = '{Name}'";

    /// <summary>Writes a transaction that the stream gets. Returns a position after all earlier commits, and not after its own.</summary>
    public static async Task<NpgsqlLogSequenceNumber> MarkAsync(DatabaseConnection connection)
    {
        // A slot reads only the log that is on disk. This commit puts all earlier ones there, also those that did not wait for it.
        var position = await connection.ValueAsync(
            "BEGIN; SET LOCAL synchronous_commit = local; SELECT pg_logical_emit_message(true, 'geo move', ''); COMMIT");
        return NpgsqlLogSequenceNumber.Parse(position!);
    }

    /// <summary>Returns whether the source has the slot or the publication.</summary>
    public async Task<bool> ExistsAsync(DatabaseConnection connection) =>
        await connection.ValueAsync($"SELECT 1 FROM {Row} UNION SELECT 1 FROM {Publication.Row}") is not null;

    /// <summary>Replaces the slot and the publication. From version 17, the source's standbys can keep a copy of the slot.</summary>
    public async Task CreateAsync(Move move, DatabaseConnection connection, IEnumerable<SourceTable> tables)
    {
        await DropAsync(connection);

        // A slot reads the publication as it was at the time of each change, so the publication must be older.
        await Publication.CreateAsync(connection, tables);
        var creation =
            $"SELECT pg_create_logical_replication_slot('{Name}', 'pgoutput'{(source.Version >= 17 ? ", failover => true" : "")})";
        await OpenTransactions.AwaitAsync(move, connection.ExecuteAsync(creation), connection.Cancellation);
    }

    /// <summary>Removes the slot and the publication, also if a command still uses them.</summary>
    public async Task DropAsync(DatabaseConnection connection)
    {
        await ReleaseAsync(connection);
        await connection.ExecuteAsync($"SELECT pg_drop_replication_slot(slot_name) FROM {Row}");
        await Publication.DropAsync(connection);
    }

    /// <summary>Ends the connection that uses the slot, such as that of a command whose machine was lost, and waits for its end.</summary>
    public async Task ReleaseAsync(DatabaseConnection connection)
    {
        while (await connection.ValueAsync($"SELECT pg_terminate_backend(active_pid), pg_sleep(0.02) FROM {Row} AND active") is not null)
        {
        }
    }

    /// <summary>Returns the state of the slot, also if it is gone.</summary>
    public async Task<SlotStatus> ReadStatusAsync(DatabaseConnection connection)
    {
        var rows = await connection.QueryAsync($"""
            SELECT coalesce(pg_current_wal_lsn() - restart_lsn, 0), safe_wal_size, CASE
                WHEN wal_status = 'lost' THEN coalesce(to_jsonb(s) ->> 'invalidation_reason', 'wal_removed')
                WHEN NOT EXISTS (SELECT FROM {Publication.Row}) THEN 'publication' END
            FROM {Row}
            """);
        if (rows is not [[{ } kept, var safe, var reason]])
        {
            return new(0, null, "it was dropped, or a failover has left it behind");
        }

        var loss = reason switch
        {
            null => null,
            "publication" => "its publication was dropped",
            "wal_removed" => "its log has reached max_slot_wal_keep_size",
            "idle_timeout" => "it was idle for longer than idle_replication_slot_timeout",
            _ => $"PostgreSQL has invalidated it ({reason})",
        };
        long? safeBytes = safe is null ? null : long.Parse(safe, CultureInfo.InvariantCulture);
        return new(long.Parse(kept, CultureInfo.InvariantCulture), safeBytes, loss);
    }
}
