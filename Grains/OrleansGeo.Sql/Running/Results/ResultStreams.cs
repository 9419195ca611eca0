using System.Buffers.Binary;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>The block of a query whose result is sent in pieces.</summary>
/// <param name="Copy">A copy of its transaction, which only the query uses.</param>
/// <param name="OnPiece">Called for each piece.</param>
/// <param name="LockedRows">See <see cref="TransactionAccess.LockedRows"/>.</param>
internal sealed record StreamedBlock(TransactionState Copy, Action? OnPiece, HashSet<Key>? LockedRows);

/// <summary>
/// The queries of connections whose results are too large for one answer. Such a query runs at one timestamp, on the called node or on that
/// of its block. It pauses after each piece of its result, until the connection asks for the next. Its id begins with that of its node.
/// </summary>
internal sealed class ResultStreams(SqlServices sql)
{
    private static readonly TimeSpan s_markPeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_idleMax = TimeSpan.FromMinutes(1);

    // The longest value of statement_timeout.
    private static readonly TimeSpan s_waitMax = TimeSpan.FromMilliseconds(int.MaxValue);

    private readonly Dictionary<Key, Stream> _byId = [];
    private readonly SharedLimit _limit = SharedLimit.OfStreams();

    /// <summary>Begins a query that only reads, and returns its first piece.</summary>
    /// <param name="request">The statement.</param>
    /// <param name="prepared">Its plan.</param>
    /// <param name="timeout">The time for all pieces together, without the pauses of the client.</param>
    /// <param name="block">Its block; null if it has none.</param>
    public Task<GeoResult<SqlResult>> BeginAsync(PartRequest request, PreparedPart prepared, TimeSpan? timeout, StreamedBlock? block) =>
        StartAsync(
            request.Scope, request.Whole.Database, timeout, block?.OnPiece,
            (stream, own) => RunAsync(stream, request with { Scope = own, Kept = null }, prepared, block));

    /// <summary>Does the same for a FETCH. The rows that it has encoded so far are the first piece.</summary>
    public Task<GeoResult<SqlResult>> BeginAsync(
        RequestState scope, string database, TimeSpan? timeout, IStoredResult rows, Action onEnd) =>
        StartAsync(scope, database, timeout, onPiece: null, (stream, own) => RunAsync(stream, own, rows, onEnd));

    /// <summary>Does the same for a statement of a block that has ended. It disposes of the rows, unless it returns an error.</summary>
    public Task<GeoResult<SqlResult>> BeginAsync(RequestState scope, OpenBlock block, TimeSpan? timeout, KeptResult rows) =>
        StartAsync(scope, block.Database, timeout, block.OnUsed, async (stream, own) =>
        {
            using (rows)
            {
                await RunAsync(stream, own, rows, onLastPiece: null);
            }
        });

    /// <summary>Returns the next piece of a result, or ends its query.</summary>
    public async Task<GeoResult<SqlResult>> FetchAsync(RequestState scope, FetchSqlRows request)
    {
        if (BinaryPrimitives.TryReadInt32BigEndian(request.Stream.AsSpan(), out var node) && node != sql.Core.Host.Self.Id.Value)
        {
            var there = await PeerStore.AskAsync(
                sql.Core, scope, new(node), peer => request.CallAsync(peer, new(scope.Remaining), scope.Cancellation));
            return there.IsOk ? there : there with { Error = SqlErrors.WithState(there.Error) };
        }

        if (_byId.GetValueOrDefault(new([.. request.Stream])) is not { Asked.Task.IsCompleted: false } stream
            || stream.Database != request.Database)
        {
            return scope.Fail<SqlResult>(SqlErrors.WithState(GatewayServices.Deadline(
                $"the query was ended, because its client has read no rows for {s_idleMax.TotalSeconds} seconds")));
        }

        stream.Piece = new();
        stream.Asked.SetResult(!request.Ends);
        if (request.Ends)
        {
            return scope.Ok(new SqlResult([], []));
        }

        return await TakeAsync(scope, stream, waitsLong: stream.RunsLong && scope.Options.Link is not null);
    }

    private async Task<GeoResult<SqlResult>> StartAsync(
        RequestState scope, string database, TimeSpan? timeout, Action? onPiece, Func<Stream, RequestState, Task> run)
    {
        var share = _limit.Open(scope);
        if (share.Set(1) is { } refusal)
        {
            share.Dispose();
            return scope.Fail<SqlResult>(SqlErrors.WithState(refusal));
        }

        var node = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(node, sql.Core.Host.Self.Id.Value);
        var stream = new Stream([.. node, .. sql.Core.RandomId()], database, share)
        {
            OnPiece = onPiece,
            RunsLong = scope.Deadline.MayProlong,
            TimeLeft = scope.Deadline.MayProlong ? scope.Deadline.ProlongingLeft : timeout ?? GeoLimits.KeepVersionsMin,
        };

        // Tables keep their old versions for at least this time.
        var options = scope.Options with { Timeout = GeoLimits.KeepVersionsMin, Origin = scope.Whole.Origin };
        _byId.Add(new([.. stream.Id]), stream);
        var own = new RequestState(sql.Core.Host, options, scope.Whole.Session, stream.Ending.Token);
        if (stream.RunsLong)
        {
            own.Deadline.AllowProlonging(within: null);
        }

        _ = run(stream, own);
        return await TakeAsync(scope, stream, stream.RunsLong);
    }

    // A long wait does not count for the request. The query has a deadline of its own, which passes if it makes no progress.
    private async Task<GeoResult<SqlResult>> TakeAsync(RequestState scope, Stream stream, bool waitsLong)
    {
        var (time, remaining) = (sql.Core.Host.Time, waitsLong ? s_waitMax : scope.Remaining.Duration());
        var began = time.GetTimestamp();
        try
        {
            var limit = TimeSpan.FromTicks(Math.Clamp(stream.TimeLeft.Ticks, 0, remaining.Ticks));
            var (piece, error) = await AwaitPieceAsync(scope, stream, limit);
            stream.TimeLeft -= time.GetElapsedTime(began);
            scope.Deadline.Postpone(waitsLong ? time.GetElapsedTime(began) : TimeSpan.Zero);
            if (error is null && !LargeResult.HasRest(piece!))
            {
                stream.OnLastPiece?.Invoke();
            }

            return error is null ? scope.Ok(piece!) : scope.Fail<SqlResult>(SqlErrors.WithState(error));
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            stream.Ending.Cancel();
            return scope.Fail<SqlResult>(SqlErrors.WithState(SqlErrors.OutOfTime));
        }
    }

    // A transaction is not idle while its client waits for rows.
    private async Task<(SqlResult?, GeoError?)> AwaitPieceAsync(RequestState scope, Stream stream, TimeSpan left)
    {
        while (true)
        {
            var slice = stream.OnPiece is null || left < s_markPeriod ? left : s_markPeriod;
            try
            {
                return await stream.Piece.Task.WaitAsync(slice, sql.Core.Host.Time, scope.Cancellation);
            }
            catch (TimeoutException) when ((left -= slice) > TimeSpan.Zero)
            {
                stream.OnPiece!();
            }
        }
    }

    private async Task RunAsync(Stream stream, PartRequest request, PreparedPart prepared, StreamedBlock? block)
    {
        (SqlResult?, GeoError?) last = (null, SqlErrors.OutOfTime);
        using var memory = sql.Memory.Open(request.Scope);
        try
        {
            var run =
                new PartRun(sql, request, prepared, memory) { Emit = piece => EmitAsync(stream, request.Scope, piece) };
            SqlResults results;
            if (block is not null)
            {
                results = await new RequestRun(run, new TransactionAccess(run, block.Copy) { LockedRows = block.LockedRows }).RunAsync();
            }
            else
            {
                results = (await new QueryAttempts(run).ReadAsync(isOneCall: false)).Value!;
            }

            last = (results.Items[0], null);
            CountRows(stream, request, results.Items[0]);
            if (await sql.Rows.Removal.RemoveFoundAsync(request.Scope) is { } error)
            {
                last = (null, error);
            }
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, request.Whole.Sql.Text) is { } error)
        {
            last = (null, GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged : error);
        }
        finally
        {
            End(stream, last);
        }
    }

    private async Task RunAsync(Stream stream, RequestState scope, IStoredResult rows, Action? onLastPiece)
    {
        (SqlResult?, GeoError?) last = (null, SqlErrors.OutOfTime);
        try
        {
            while (rows.HasMore)
            {
                SqlErrors.ThrowIf(scope.IsOver ? SqlErrors.OutOfTime : null);
                SqlErrors.ThrowIf(await EmitAsync(stream, scope, rows.TakePiece()));
                await sql.Core.Host.ScanBesideAsync(rows.Advance);
            }

            (last, stream.OnLastPiece) = ((rows.TakePiece(), null), onLastPiece);
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, "") is { } error)
        {
            last = (null, error);
        }
        finally
        {
            End(stream, last);
        }
    }

    private void End(Stream stream, (SqlResult?, GeoError?) last)
    {
        _byId.Remove(new([.. stream.Id]));
        stream.Share.Dispose();
        stream.Piece.TrySetResult(last);
    }

    // The statement was counted with its first piece.
    private void CountRows(Stream stream, PartRequest request, SqlResult last)
    {
        if (stream.Asked is not null && request.Part.Statements[0].Fingerprint is { } statement
            && StatementStatistics.IdOf(sql.Core.View, stream.Database) is { } database)
        {
            sql.Statements.EntryOf(database, stream.Database, statement).AddRows(last);
        }
    }

    private async Task<GeoError?> EmitAsync(Stream stream, RequestState scope, SqlResult piece)
    {
        if (await sql.Rows.Removal.RemoveFoundAsync(scope) is { } error)
        {
            return error;
        }

        stream.OnPiece?.Invoke();
        stream.Asked = new();
        stream.Piece.SetResult((piece with { Encoded = piece.Encoded! with { Rest = stream.Id } }, null));
        try
        {
            var wantsMore = await stream.Asked.Task.WaitAsync(s_idleMax, sql.Core.Host.Time, scope.Cancellation);
            return wantsMore ? null : SqlErrors.OutOfTime;
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            return SqlErrors.OutOfTime;
        }
    }

    private sealed class Stream(ImmutableArray<byte> id, string database, SharedLimit.Share share)
    {
        public ImmutableArray<byte> Id => id;

        public string Database => database;

        public SharedLimit.Share Share => share;

        /// <summary>Keeps the block of its statement from counting as idle.</summary>
        public Action? OnPiece { get; init; }

        /// <summary>Called if the connection gets the last piece. It may have stopped waiting for it.</summary>
        public Action? OnLastPiece { get; set; }

        /// <summary>True if only <c>statement_timeout</c> limits its time, while it makes progress.</summary>
        public bool RunsLong { get; init; }

        /// <summary>The rest of <c>statement_timeout</c>.</summary>
        public TimeSpan TimeLeft { get; set; }

        // It has no timer and no wait handle, so it needs no disposal.
        public CancellationTokenSource Ending { get; } = new();

        /// <summary>Completes with the piece for which the connection waits.</summary>
        public TaskCompletionSource<(SqlResult? Piece, GeoError? Error)> Piece { get; set; } = new();

        /// <summary>
        /// Completes when the connection asks for the next piece, or with false if it wants no more. Null before the first.
        /// </summary>
        public TaskCompletionSource<bool>? Asked { get; set; }
    }
}
