using Npgsql.Replication;
using NpgsqlTypes;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>A state of the source that has exactly the transactions whose commits are before a position of its log.</summary>
internal sealed class SourceSnapshot(LogicalReplicationConnection holder, string name, NpgsqlLogSequenceNumber position) : IAsyncDisposable
{
    /// <summary>The statement after which a connection reads the present state, on PostgreSQL or OrleansGeo.</summary>
    public const string BeginNow = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

    public NpgsqlLogSequenceNumber Position => position;

    /// <summary>The statements after which a connection reads this state.</summary>
    public string Begin => BeginAt(name);

    /// <summary>Returns the statements after which a connection reads an exported snapshot, on PostgreSQL or OrleansGeo.</summary>
    public static string BeginAt(string snapshot) => $"{BeginNow}; SET TRANSACTION SNAPSHOT {SqlText.Literal(snapshot)}";

    /// <summary>Takes a snapshot. PostgreSQL first waits for the open transactions that have written.</summary>
    public static async Task<SourceSnapshot> TakeAsync(SourceDatabase source, CancellationToken cancellation)
    {
        var connection = await source.OpenReplicationAsync(cancellation);
        try
        {
            // Only a new slot gives a snapshot together with its position. PostgreSQL removes this one with its connection.
            var slot = await connection.CreatePgOutputReplicationSlot(
                $"geo_move_snapshot_{connection.ProcessID}", temporarySlot: true, LogicalSlotSnapshotInitMode.Export, twoPhase: false,
                cancellation);
            return new(connection, slot.SnapshotName!, slot.ConsistentPoint);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => holder.DisposeAsync();
}
