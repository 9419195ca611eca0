using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Pooling;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>The outcome of commands. The default means that all of them have succeeded.</summary>
/// <param name="HasFailed">True if an error was written, and the transaction has failed.</param>
/// <param name="Copy">The COPY that waits for its data.</param>
internal readonly record struct QueryOutcome(bool HasFailed = false, PendingCopy? Copy = null)
{
    public bool IsDone => !HasFailed && Copy is null;
}

/// <summary>
/// Executes the collected messages of extended queries, and answers them in their order. It sends the executed portals as one batch.
/// It divides the batch where a message needs a description, because earlier statements may change the schema. It also divides it at a
/// portal that was not bound right before its Execute, because earlier statements may close that portal, and its next fetch may fail.
/// </summary>
internal sealed class ExtendedQueries(PendingSteps steps, StoreSession session, MessageWriter writer)
{
    private readonly List<Portal> _batch = [];
    private readonly List<Portal> _streaming = [];
    private int _answered;

    // The portal that the steps so far have bound or executed last.
    private Portal? _current;

    // The last description of a FETCH. The steps before the next one are answered before it is replaced.
    private SqlDescription? _fetch;

    /// <summary>Runs and removes all steps.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<QueryOutcome> RunAsync(bool endsImplicitBlock)
    {
        var outcome = default(QueryOutcome);
        _answered = 0;
        for (var index = 0; index < steps.Count && outcome.IsDone; index++)
        {
            outcome = await DivideAsync(index);
        }

        if (outcome.IsDone)
        {
            outcome = await RunUntilAsync(steps.Count, endsImplicitBlock);
        }

        steps.Clear(_answered);
        _batch.Clear();
        _current = null;
        EndStreams(ofDroppedOnly: true);
        return outcome;
    }

    /// <summary>Ends the queries of suspended portals, because a node runs only a few of them at once.</summary>
    public void EndStreams(bool ofDroppedOnly)
    {
        for (var index = _streaming.Count - 1; index >= 0; index--)
        {
            var portal = _streaming[index];
            if (!ofDroppedOnly || !steps.Has(portal))
            {
                portal.Cursor!.Close();
            }

            if (!portal.Cursor!.IsStreaming)
            {
                _streaming.RemoveAt(index);
            }
        }
    }

    /// <summary>Executes a COPY whose data has arrived.</summary>
    public async Task<QueryOutcome> FinishCopyAsync(Portal portal, SqlCommand command)
    {
        var answer = await session.ExecuteAsync([command], endsImplicitBlock: false);
        if (answer.Error is { } error)
        {
            return Failed(error);
        }

        portal.Results = answer.Commands[0];
        return await ExecuteAsync(portal, 0);
    }

    /// <summary>Writes an error that no statement has caused, and makes the transaction fail.</summary>
    public async Task<QueryOutcome> RefuseAsync(GeoError error)
    {
        var reported = session.Report(error);
        await session.FailBlockAsync();
        return Failed(reported);
    }

    /// <summary>Writes an error after which the transaction has failed already.</summary>
    public QueryOutcome Failed(GeoError error)
    {
        session.CheckNotTerminated(error);
        writer.ErrorResponse(error);
        return new(HasFailed: true);
    }

    // Runs the steps before one, or up to it, if later ones depend on their outcome.
    private async ValueTask<QueryOutcome> DivideAsync(int index)
    {
        var (message, _, portal, _) = steps[index];
        var isEarlier = NeedsResults(index) && portal != _current;
        var statement = StatementToDescribe(index);
        _current = isEarlier || message is FrontendMessage.Bind ? portal : _current;
        if ((isEarlier || statement is not null) && await RunUntilAsync(index, endsImplicitBlock: false) is { IsDone: false } before)
        {
            return before;
        }

        if (statement is not null)
        {
            return await DescribeAsync(statement);
        }

        if (isEarlier && portal!.IsDropped)
        {
            return await RefuseAsync(PendingSteps.NoPortal(portal.Name));
        }

        if (message is FrontendMessage.Execute && portal!.IsSent)
        {
            return await RunUntilAsync(index + 1, endsImplicitBlock: false);
        }

        return default;
    }

    private bool NeedsResults(int index) =>
        steps[index].Message is FrontendMessage.Execute || (steps[index].Message is FrontendMessage.Describe && IsExecutedNext(index));

    private PreparedStatement? StatementToDescribe(int index)
    {
        var (message, statement, portal, _) = steps[index];
        statement ??= portal?.Statement;
        var mayBeOutdated = statement is { Description.IsFetch: true } && portal is not null && message is FrontendMessage.Describe;
        return (statement is { Description: null } || mayBeOutdated) && message switch
        {
            // A named statement must not be kept if it has a mistake, and the error of its execution would not tell whether it has one.
            FrontendMessage.Parse => !statement!.IsExecuted || statement.Name.Length > 0,
            FrontendMessage.Bind => portal!.NeedsTypes(),
            FrontendMessage.Describe => portal is null || (portal.Results is null && !IsExecutedNext(index)),
            _ => false,
        }
            ? statement
            : null;
    }

    private bool IsExecutedNext(int index) =>
        index + 1 < steps.Count && steps[index + 1] is { Message: FrontendMessage.Execute } next && next.Portal == steps[index].Portal;

    private async Task<QueryOutcome> DescribeAsync(PreparedStatement statement)
    {
        var described = await session.DescribeAsync(statement.Text, statement.ParameterTypes);
        steps.Describe(statement, described.Value, described.Value?.Columns ?? []);
        _fetch = described.Value is { IsFetch: true } ? described.Value : null;
        if (described.IsOk)
        {
            return default;
        }

        return await RefuseAsync(described.Error);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<QueryOutcome> RunUntilAsync(int end, bool endsImplicitBlock)
    {
        var answer = await SendAsync(end, endsImplicitBlock);
        for (; _answered < end; _answered++)
        {
            var step = steps[_answered];
            if (answer is { IsPaused: true } && NeedsResults(_answered) && step.Portal!.Results is null)
            {
                answer = await SendAsync(end, endsImplicitBlock);
            }

            if (NeedsResults(_answered) && step.Portal is { Results: null } portal)
            {
                return await StopAtAsync(portal, answer);
            }

            if (step.Message is not FrontendMessage.Execute execute)
            {
                Answer(step);
            }
            else if (await ExecuteAsync(step.Portal!, execute.RowsMax) is { IsDone: false } failed)
            {
                return failed;
            }

            if (writer.IsFull)
            {
                await writer.FlushAsync();
            }
        }

        if (answer is { IsPaused: true })
        {
            answer = await SendAsync(end, endsImplicitBlock);
        }

        return answer?.Error is { } error ? Failed(error) : default;
    }

    // Returns null if the store has nothing to do.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlBatchAnswer?> SendAsync(int end, bool endsImplicitBlock)
    {
        _batch.Clear();
        for (var index = _answered; index < end; index++)
        {
            if (steps[index] is { Message: FrontendMessage.Execute, Portal: { IsSent: false } portal })
            {
                portal.IsSent = true;
                _batch.Add(portal);
            }
        }

        if (_batch.Count == 0 && !(endsImplicitBlock && session.HasImplicitBlock))
        {
            return null;
        }

        var commands = new SqlCommand[_batch.Count];
        for (var index = 0; index < commands.Length; index++)
        {
            commands[index] = _batch[index].ToCommand();
        }

        var answer = await session.ExecuteAsync(ImmutableCollectionsMarshal.AsImmutableArray(commands), endsImplicitBlock);
        var completed = Math.Min(_batch.Count, answer.Commands.Length - (answer.Error is null && answer.Copy is null ? 0 : 1));
        for (var index = 0; index < completed; index++)
        {
            _batch[index].Results = answer.Commands[index];
        }

        for (var index = completed; answer.IsPaused && index < _batch.Count; index++)
        {
            _batch[index].IsSent = false;
        }

        return answer;
    }

    // The portal has no results, because it or an earlier one has failed, or because it is a COPY.
    private async Task<QueryOutcome> StopAtAsync(Portal portal, SqlBatchAnswer? answer)
    {
        if (answer?.Error is { } error)
        {
            return Failed(error);
        }

        if (answer?.Copy is not { } copy)
        {
            return await RefuseAsync(CannotRun(portal));
        }

        if (steps[_answered].Message is FrontendMessage.Describe)
        {
            writer.NoData();
            _answered++;
        }

        if (++_answered < steps.Count)
        {
            return await RefuseAsync(
                PostgresError.Of(PostgresError.ProtocolViolation, "only the data of a COPY FROM STDIN may follow its Execute"));
        }

        writer.CopyInResponse(copy);
        return new(Copy: new(portal.ToCommand(), portal));
    }

    private void Answer(PendingStep step)
    {
        switch (step)
        {
            case { Message: FrontendMessage.Parse, Statement: { } statement }:
                statement.IsConfirmed = true;
                writer.ParseComplete();
                break;
            case { Message: FrontendMessage.Bind, Portal: { } portal }:
                steps.Confirm(portal);
                writer.BindComplete();
                break;
            case { Message: FrontendMessage.Close }:
                writer.CloseComplete();
                break;
            case { Statement.Description: { } description }:
                writer.ParameterDescription(description.ParameterTypes);
                WriteColumns(description.ReturnsRows ? description.Columns : null, []);
                break;
            case { Portal: { Results.Items: [{ Encoded: { Copy: null } } result] } portal }:
                steps.Describe(portal.Statement, description: null, result.Columns);
                writer.RowDescription(result.Columns, portal.Bind.BinaryColumns);
                break;
            case { Portal.Results: not null }:
                writer.NoData();
                break;
            case { Portal: { Statement.Description: { } first } portal }:
                var present = first.IsFetch ? _fetch! : first;
                WriteColumns(present.ReturnsRows ? present.Columns : null, portal.Bind.BinaryColumns);
                break;
        }
    }

    private void WriteColumns(ImmutableArray<SqlResultColumn>? columns, ImmutableArray<bool> areBinary)
    {
        if (columns is { } present)
        {
            writer.RowDescription(present, areBinary);
        }
        else
        {
            writer.NoData();
        }
    }

    private async ValueTask<QueryOutcome> ExecuteAsync(Portal portal, int rowsMax)
    {
        if (portal.Results!.Items is not [var result])
        {
            writer.EmptyQueryResponse();
            return default;
        }

        switch (portal.Cursor?.State)
        {
            case CursorState.Failed:
                return await RefuseAsync(CannotRun(portal));
            case CursorState.Ended:
                // An error would look like a rollback, but the batch of this message may have committed.
                writer.CommandComplete(result.Command, 0);
                return default;
            case CursorState.Suspended when _batch.Count == 0 && session.Status == SqlSessionStatus.Failed:
                return Failed(PostgresError.BlockHasFailed);
            case CursorState.Suspended:
                session.Link.ForgetCancel();
                session.Link.BeginTransfer();
                break;
        }

        var cursor = portal.Cursor ??= OpenCursor(portal, result);
        var keptBytes = cursor.Bytes;
        var error = await cursor.WriteAsync(writer, rowsMax);
        steps.Grow(portal, cursor.Bytes - keptBytes);
        steps.Follow(result);
        if (error is null)
        {
            return default;
        }

        return await RefuseAsync(error);
    }

    // The portal may live long, so it gives its rows to the cursor. One row of the unnamed portal is not worth the allocations.
    private ResultCursor OpenCursor(Portal portal, SqlResult result)
    {
        var cursor = new ResultCursor(session, result);
        if (cursor.IsStreaming)
        {
            _streaming.Add(portal);
        }

        if (result.Encoded is { } rows && (portal.Name.Length > 0 || rows.Messages.Length > 1))
        {
            portal.Results = new([result with { Encoded = rows with { Messages = [] } }]);
        }

        return cursor;
    }

    private static GeoError CannotRun(Portal portal) =>
        PostgresError.Of(PostgresError.WrongObjectState, $"portal \"{portal.Name}\" cannot be run");
}
