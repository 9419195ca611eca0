using System.Threading.Channels;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>Reads the changes of a slot in the background, a bounded amount ahead. It also has the transactions of marks.</summary>
internal sealed class ChangeStream : IAsyncDisposable
{
    private const int AheadMax = 256;

    private readonly Channel<Change> _changes = Channel.CreateBounded<Change>(new BoundedChannelOptions(AheadMax) { SingleWriter = true });
    private readonly Dictionary<uint, ChangeDecoder?> _decoders = [];
    private readonly LogicalReplicationConnection _connection;
    private readonly Move _move;
    private readonly IReadOnlyDictionary<uint, SourceTable> _tables;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _reading;

    /// <summary>Begins at the position of the slot, for some tables by their oids. The stream owns the connection.</summary>
    public ChangeStream(LogicalReplicationConnection connection, Move move, IReadOnlyDictionary<uint, SourceTable> tables)
    {
        (_connection, _move, _tables) = (connection, move, tables);
        _reading = Task.Run(ReadAsync, CancellationToken.None);
    }

    /// <summary>The changes. A failure of the stream follows the last one.</summary>
    public ChannelReader<Change> Changes => _changes.Reader;

    /// <summary>Lets the source forget the transactions before a position. It keeps the one that commits at this position.</summary>
    public void Confirm(NpgsqlLogSequenceNumber position) => _connection.SetReplicationStatus(position);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _reading;
        await _connection.DisposeAsync();
        _stop.Dispose();
    }

    private async Task ReadAsync()
    {
        try
        {
            // Version 13 sends every transaction. Later versions leave out a transaction without rows, unless they send its message.
            var options = new PgOutputReplicationOptions(
                _move.Slot.Name, PgOutputProtocolVersion.V1, messages: _move.Source.Version >= 14 ? true : null);
            await foreach (var message in _connection.StartReplication(new(_move.Slot.Name), options, _stop.Token))
            {
                await TakeAsync(message);
            }

            _changes.Writer.Complete(new NpgsqlException("the source has ended the stream of its changes"));
        }
        catch (PostgresException failed) when (!MoveFailures.IsTemporary(failed))
        {
            _changes.Writer.Complete(MoveFailures.StreamFailed(failed));
        }
        catch (Exception failed)
        {
            _changes.Writer.Complete(failed);
        }
    }

    private async ValueTask TakeAsync(PgOutputReplicationMessage message)
    {
        switch (message)
        {
            case BeginMessage begin:
                var age = (long)((begin.ServerClock - begin.TransactionCommitTimestamp).TotalSeconds * _move.Time.TimestampFrequency);
                var identity = $"{begin.TransactionXid} {begin.TransactionCommitTimestamp.Ticks}";
                await PutAsync(new Change.Begin(begin.TransactionFinalLsn, identity, _move.Time.GetTimestamp() - age));
                break;
            case CommitMessage:
                await PutAsync(new Change.Commit());
                break;
            case RelationMessage relation:
                var table = _tables.GetValueOrDefault(relation.RelationId);
                _decoders[relation.RelationId] = table is null ? null : new(table, relation);
                break;
            case TruncateMessage truncation:
                foreach (var decoder in truncation.Relations.Select(relation => _decoders[relation.RelationId]).OfType<ChangeDecoder>())
                {
                    await PutAsync(new Change.Truncation(decoder.Table));
                }

                break;
            case InsertMessage insert:
                await PutRowAsync(insert.Relation, null, insert.NewRow, isUpdate: false);
                break;
            case UpdateMessage update:
                var old = update switch { FullUpdateMessage full => full.OldRow, IndexUpdateMessage keyed => keyed.Key, _ => null };
                await PutRowAsync(update.Relation, old, update.NewRow, isUpdate: true);
                break;
            case DeleteMessage delete:
                var gone = delete is FullDeleteMessage whole ? whole.OldRow : ((KeyDeleteMessage)delete).Key;
                await PutRowAsync(delete.Relation, gone, null, isUpdate: false);
                break;
        }
    }

    // A table that was replaced by one of the same name has no decoder. The stamp has changed, so the rows are compared again.
    private async ValueTask PutRowAsync(RelationMessage relation, ReplicationTuple? old, ReplicationTuple? next, bool isUpdate)
    {
        if (_decoders[relation.RelationId] is { } decoder)
        {
            await PutAsync(await decoder.ReadAsync(old, next, isUpdate, _stop.Token));
        }
    }

    private ValueTask PutAsync(Change change) => _changes.Writer.WriteAsync(change, _stop.Token);
}
