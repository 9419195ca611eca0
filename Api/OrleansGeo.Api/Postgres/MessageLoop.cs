using System.Runtime.CompilerServices;
using OrleansGeo.Api.Files;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Pooling;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Handles the messages of a session in their order: simple queries, extended queries, and the data of COPY.</summary>
internal sealed class MessageLoop : IDisposable
{
    private readonly MessageReader _reader;
    private readonly MessageWriter _writer;
    private readonly StoreSession _session;
    private readonly ConnectionCaller _caller;
    private readonly PendingSteps _steps;
    private readonly ExtendedQueries _extended;
    private readonly CursorPortals _cursors;
    private readonly int _copyPieceBytes;
    private PendingCopy? _copy;
    private bool _skipsToSync;
    private bool _isReady;

    public MessageLoop(
        MessageReader reader, MessageWriter writer, StoreSession session, ConnectionCaller caller, PostgresLimits limits,
        ImportFolder folder)
    {
        (_reader, _writer, _session, _caller) = (reader, writer, session, caller);
        (_steps, _copyPieceBytes) = (new(limits, caller.Memory.Kept), limits.CopyPieceBytes);
        _extended = new(_steps, session, writer);
        session.Link.Port = _cursors = new(_steps, _extended, session, writer, folder, caller, limits);
        session.Link.FindParsed = _steps.FindDescribed;
        session.OnEncoding += _ => _steps.FollowEncoding();
    }

    /// <summary>Runs until the client ends the connection.</summary>
    /// <param name="stopping">Ends the loop between two transactions.</param>
    /// <param name="stopped">Ends the loop between two messages.</param>
    public async Task RunAsync(CancellationToken stopping, CancellationToken stopped)
    {
        await ReadyAsync();
        while (true)
        {
            var end = _isReady && !_session.HasBlock ? stopping : stopped;
            end.ThrowIfCancellationRequested();
            var message = _reader.Read();
            if (CountMemory() is { } noMemory)
            {
                await RefuseAsync(_reader.Refuse(noMemory, hasArrived: message is not null));
            }
            else if (message is null)
            {
                if (_writer.IsFlushDeferred)
                {
                    await _writer.FlushAsync();
                }

                if (!await _reader.FillAsync(end))
                {
                    return;
                }
            }
            else if (message is FrontendMessage.Terminate)
            {
                return;
            }
            else
            {
                _caller.CountReceived(_reader.MessageBytes);
                if (AwaitsEncoding(message))
                {
                    await HandleAfterStepsAsync();
                }
                else
                {
                    await HandleAsync(message);
                }
            }
        }
    }

    /// <summary>Ends the queries of suspended portals, and closes the cursors.</summary>
    public void Dispose()
    {
        _extended.EndStreams(ofDroppedOnly: false);
        _session.Link.Cursors?.Dispose();
    }

    // Returns an error if the node has no memory for the present message.
    private GeoError? CountMemory()
    {
        var link = _session.Link;
        _caller.Memory.Kept.Record(_steps.KeptBytes + link.PreparedBytes + (link.Cursors?.Bytes ?? 0) + _session.SettingsBytes);
        return _caller.Memory.Receive(_steps.PendingBytes + (_copy?.HeldBytes ?? 0), _reader.MessageBytes, _reader.HasContent);
    }

    private ValueTask RefuseAsync(FrontendMessage.Invalid refused)
    {
        if (!_reader.IsCopyData)
        {
            return HandleAsync(refused);
        }

        return _copy is null ? default : EndCopyAsync(_copy, refused.Error);
    }

    private bool AwaitsEncoding(FrontendMessage message) =>
        _steps.Count > 0 && message is not FrontendMessage.CopyData && !_reader.IsLastAscii() && _steps.MayChangeEncoding();

    private async ValueTask HandleAfterStepsAsync()
    {
        await FollowAsync(await _extended.RunAsync(endsImplicitBlock: false));
        await HandleAsync(_reader.ReadLast());
    }

    private ValueTask HandleAsync(FrontendMessage message)
    {
        if (_copy is not null)
        {
            return ContinueCopyAsync(_copy, message);
        }

        // A client may still send data of a COPY that has failed.
        if (message is FrontendMessage.CopyData or FrontendMessage.CopyDone or FrontendMessage.CopyFail)
        {
            return default;
        }

        _isReady = false;
        return message switch
        {
            FrontendMessage.Sync => SyncAsync(),
            _ when _skipsToSync => default,
            FrontendMessage.Query or FrontendMessage.Invalid { IsSimple: true } => QueryAsync(message),
            FrontendMessage.Flush => FlushAsync(),
            _ when _cursors.MayNameCursor(message) || _steps.Add(message) is not null => AddAgainAsync(message),
            _ => _steps.IsFull ? FlushAsync() : default,
        };
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask SyncAsync()
    {
        // After an error no step is left, but the store may still have to end the failed block.
        await FollowAsync(await _extended.RunAsync(endsImplicitBlock: true), flushesError: false);

        // During a COPY, Sync is ignored. The client sends another one after the data.
        if (_copy is null)
        {
            await ReadyAsync();
        }
    }

    private async ValueTask FlushAsync()
    {
        await FollowAsync(await _extended.RunAsync(endsImplicitBlock: false));
        await _writer.FlushAsync();
    }

    // The earlier messages are answered first. They may fail, or free the name or the space that this one needs.
    private async ValueTask AddAgainAsync(FrontendMessage message)
    {
        if (!await RunStepsBeforeAsync(message))
        {
            return;
        }

        if (await _cursors.TryAnswerAsync(message) is { } outcome)
        {
            await FollowAsync(outcome);
        }
        else if (_steps.Add(message) is { } error)
        {
            await FollowAsync(await _extended.RefuseAsync(error));
        }
    }

    // Returns false if the message is dealt with, because a step has failed or has begun a COPY.
    private async ValueTask<bool> RunStepsBeforeAsync(FrontendMessage message)
    {
        await FollowAsync(await _extended.RunAsync(endsImplicitBlock: false));
        if (_copy is null)
        {
            return !_skipsToSync;
        }

        await ContinueCopyAsync(_copy, message);
        return false;
    }

    private async ValueTask FollowAsync(QueryOutcome outcome, bool flushesError = true)
    {
        _copy = outcome.Copy;
        _skipsToSync |= outcome.HasFailed;
        if (_copy is not null)
        {
            _session.Link.BeginTransfer();
        }

        if (_copy is not null || (outcome.HasFailed && flushesError))
        {
            await _writer.FlushAsync();
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask QueryAsync(FrontendMessage message)
    {
        if (_steps.Count > 0 && !await RunStepsBeforeAsync(message))
        {
            return;
        }

        _steps.DropUnnamed();
        if (message is FrontendMessage.Query query)
        {
            await ExecuteSimpleAsync(new(query.Text, [], []) { IsSimple = true });
        }
        else
        {
            await _extended.RefuseAsync(((FrontendMessage.Invalid)message).Error);
            await ReadyAsync();
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask ExecuteSimpleAsync(SqlCommand command)
    {
        while (await ExecuteUntilPauseAsync(command) is { } rest)
        {
            command = rest;
        }
    }

    // Returns the rest of the query after a pause; else null.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlCommand?> ExecuteUntilPauseAsync(SqlCommand command)
    {
        var answer = await _session.ExecuteAsync([command], endsImplicitBlock: true);
        var results = answer.Commands is [var only] ? only.Items : [];
        foreach (var result in results)
        {
            if (result.Encoded is { Copy: null })
            {
                _writer.RowDescription(result.Columns, result.Subject == ISqlCursors.BinaryRows ? [true] : []);
            }

            if (await new ResultCursor(_session, result).WriteAsync(_writer) is { } interruption)
            {
                await _extended.RefuseAsync(interruption);
                await ReadyAsync();
                return null;
            }

            _steps.Follow(result);
        }

        if (answer.Error is { } error)
        {
            _session.CheckNotTerminated(error);
            _writer.ErrorResponse(error);
        }
        else if (answer.IsPaused)
        {
            return RestOf(command, results.Length);
        }
        else if (answer.Copy is { } copy)
        {
            _writer.CopyInResponse(copy);
            await FollowAsync(new(Copy: new(RestOf(command, results.Length), null)));
            return null;
        }
        else if (results.IsEmpty && command.Skipped == 0)
        {
            _writer.EmptyQueryResponse();
        }

        // A pool does not wait for the answer to its reset, so that can travel with the next one.
        await ReadyAsync(defersFlush: StoreSession.IsReset(command));
        return null;
    }

    private static SqlCommand RestOf(SqlCommand command, int executed) =>
        command with { Skipped = command.Skipped + executed, CopyData = null };

    private ValueTask ContinueCopyAsync(PendingCopy copy, FrontendMessage message)
    {
        var error = _session.Cancellation ?? message switch
        {
            FrontendMessage.CopyData or FrontendMessage.CopyDone or FrontendMessage.Sync or FrontendMessage.Flush => null,
            FrontendMessage.CopyFail fail => PostgresError.Of(PostgresError.QueryCanceled, $"COPY from stdin failed: {fail.Reason}"),
            _ => PostgresError.Of(PostgresError.ProtocolViolation, $"unexpected message {message.GetType().Name} during COPY from stdin"),
        };
        return error is not null || message is FrontendMessage.CopyDone ? EndCopyAsync(copy, error)
            : message is FrontendMessage.CopyData data && copy.Add(data.Bytes, _copyPieceBytes) is var taken && taken < data.Bytes.Length
                ? SendPiecesAsync(copy, data.Bytes.AsMemory(taken))
            : default;
    }

    private async ValueTask SendPiecesAsync(PendingCopy copy, ReadOnlyMemory<byte> rest)
    {
        for (; !rest.IsEmpty; rest = rest[copy.Add(rest.Span, _copyPieceBytes)..])
        {
            if ((await _session.ExecuteAsync([copy.Take(hasMore: true)], endsImplicitBlock: false)).Error is { } error)
            {
                await FollowAsync(_extended.Failed(error));
                if (copy.Portal is null)
                {
                    await ReadyAsync();
                }

                return;
            }
        }
    }

    private async ValueTask EndCopyAsync(PendingCopy copy, GeoError? error)
    {
        _copy = null;
        if (copy.Portal is { } portal && error is null)
        {
            await FollowAsync(await _extended.FinishCopyAsync(portal, copy.Take(hasMore: false)));
        }
        else if (copy.Portal is not null)
        {
            await FollowAsync(await _extended.RefuseAsync(error!));
        }
        else if (error is null)
        {
            await ExecuteSimpleAsync(copy.Take(hasMore: false));
        }
        else
        {
            await _extended.RefuseAsync(error);
            await ReadyAsync();
        }
    }

    private ValueTask ReadyAsync(bool defersFlush = false)
    {
        if (_session.TakeReported() is { IsEmpty: false } reported)
        {
            foreach (var (name, value) in reported)
            {
                _writer.ParameterStatus(name, value);
            }
        }

        if (_session.Status == SqlSessionStatus.Idle)
        {
            _steps.DropPortals();
        }

        _extended.EndStreams(ofDroppedOnly: true);
        _session.EndClientRequest();
        (_skipsToSync, _isReady) = (false, true);
        _writer.ReadyForQuery(_session.Status);
        _writer.IsFlushDeferred = defersFlush;
        return defersFlush && !_writer.IsFull ? default : _writer.FlushAsync();
    }
}
