using System.Runtime.CompilerServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>A step, as the node of its transaction executes it.</summary>
/// <param name="Request">The step.</param>
/// <param name="Parts">Its statements, if they are parsed already.</param>
/// <param name="MayLeave">True if it may end with a <see cref="RowsElsewhereException"/>.</param>
internal sealed record BlockStep(StepSqlBlock Request, ScriptPart[]? Parts, bool MayLeave)
{
    /// <summary>True if a session of this node has sent it, which can restart a statement without a round trip.</summary>
    public bool IsOfLocalSession { get; init; }

    /// <summary>Null unless it begins an optimistic transaction: the arguments of <see cref="RecentCommits.Begin"/>.</summary>
    public (HlcTimestamp SeenAt, HlcTimestamp CommittedAt, bool IsReadOnly)? Optimistic { get; init; }
}

/// <summary>Executes one step of an <see cref="OpenBlock"/>: its statements until one fails, and then perhaps the commit.</summary>
internal readonly struct StepRun(SqlServices sql, OpenBlock block, RequestState scope, BlockStep step)
{
    /// <summary>Test builds only: a block that has only locked rows commits without a check of its locks.</summary>
    public const string BugLocksCountAsReads = "locks.count-as-reads";

    private SqlStep Sent => step.Request.Step;

    private TransactionState State => block.State;

    /// <summary>Executes a step of a connection, after the earlier steps of its transaction have ended.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<SqlStepAnswer> RunInTurnAsync(SqlServices sql, RequestState scope, BlockStep step)
    {
        var (entry, answer) = await sql.Blocks.AwaitTurnAsync(scope, step.Request);
        if (entry is null)
        {
            return answer!;
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(scope.Cancellation);
        (entry.Running, scope.Whole.Origin) = (cancellation, scope.Whole.Origin.IsConnection ? scope.Whole.Origin : entry.Origin);
        try
        {
            var (part, registry) = (scope.Fork(cancellation.Token), sql.Core.Transactions);
            step = CommitSettings.Apply(entry.Block, step);
            var full = step.Request.Statements.IsEmpty ? null : registry.CheckGrowth(scope, entry);
            answer = await new StepRun(sql, entry.Block, part, step).RunAsync(full);
            scope.Join([part]);

            // A failed statement shows no rows, and its answer must not be replaced by an error of their removal.
            scope.Whole.RowsToRemove = null;
            return answer.Error is { Kind: not GeoErrorKind.OutcomeUnknown } && registry.IsDatabaseDropped(entry)
                ? answer with { Error = DatabaseUse.Dropped(entry.Database) }
                : answer;
        }
        finally
        {
            sql.Blocks.EndTurn(entry, isOpen: answer is { IsOpen: true });
        }
    }

    /// <summary>Executes the step. No other step of its block may be running.</summary>
    /// <param name="refusal">The error of its first statement if it must not be executed; else null.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<SqlStepAnswer> RunAsync(GeoError? refusal)
    {
        var (count, random) = (step.Request.Statements.Length, Begin());
        var (results, bytes, changes) = (ImmutableArray.CreateBuilder<SqlResult>(count), 0L, ImmutableArray<AuditName>.Empty);
        var (error, isPaused, runsAgain) = (refusal ?? await CatchUpAsync(), false, false);
        var changedSettings = ImmutableArray<SqlSettingChange>.Empty;
        for (var i = 0; i < count && error is null && !isPaused; i++)
        {
            var statement = BeginStatement(i, bytes, changedSettings);
            (var result, error) = await statement.RunAsync(step.Parts?[i]);
            (bytes, changes, runsAgain) = (bytes + statement.ResultBytes, changes.AddRange(statement.Changes), statement.WillRunAgain);
            if (result is not null)
            {
                results.Add(result);
                changedSettings = changedSettings.AddRange(result.Settings);
                FollowSettings(result.Settings);
                isPaused = Sent.MayPause && LargeResult.PausesStep(result, bytes, isLast: i == count - 1);
            }
        }

        if (error is null && !isPaused && block.Draft is not null && (Sent.End == SqlStepEnd.Commit || (count == 0 && Sent.MayOutlastCall)))
        {
            error = await BlockCommit.RemoveDroppedKeysAsync(sql, block, scope);
        }

        if (error is not null || isPaused)
        {
            random.NoteAllShown();
        }

        // The block can continue only at a savepoint, so other transactions need not wait for its client.
        if (error is not null && State.Savepoints.All is [.., var last] && !runsAgain)
        {
            block.RollBackTo(last.Name);
        }

        if (error is not null || isPaused || Sent.End == SqlStepEnd.None)
        {
            return OpenAnswerOf(results.DrainToImmutable(), error, changes);
        }

        var committedAt = HlcTimestamp.Zero;
        if (Sent.End != SqlStepEnd.Discard)
        {
            (committedAt, error) = await BlockCommit.RunAsync(sql, block, scope);
        }

        // A commit with an unknown outcome may still be on its way, so its random keys must stay secret.
        var isSecret = error is { Kind: GeoErrorKind.OutcomeUnknown } && random.HasSecrets;
        return new(isSecret ? [] : results.DrainToImmutable(), error, IsOpen: false)
        {
            ReadAt = State.ReadAt ?? HlcTimestamp.Zero,
            CommittedAt = HlcTimestamp.Later(committedAt, NewestCommitSeen()),
            TemporaryRecords = error is null && Sent.End != SqlStepEnd.Discard ? EncodeTemporaryRecords() : [],
            Changes = changes,
        };
    }

    private RandomKeys Begin()
    {
        (scope.Began, block.Holder.IsRepeatable) = (block.Began, Sent is { Number: 0, End: not SqlStepEnd.None });
        block.Holder.Origin = scope.Whole.Origin;
        var random = State.RandomKeys ??= new();
        random.AreResultsHeld = Sent.End == SqlStepEnd.Commit;
        if (step.Optimistic is var (seenAt, committedAt, isReadOnly))
        {
            var (at, kept) = sql.RecentCommits.Begin(seenAt, committedAt, isReadOnly);
            (State.ReadAt, State.Nearby) = (at, new(sql.Core, sql.Rows, kept));
        }

        if (!Sent.Savepoints.IsEmpty || State.Savepoints.Count > 0)
        {
            block.ApplySavepoints(Sent);
        }

        return random;
    }

    // Learns of the changes of the schema and of the reads that the connection has made elsewhere.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoError?> CatchUpAsync()
    {
        if (step.Request is { Statements.IsEmpty: true, Step.GlobalReads: null })
        {
            return null;
        }

        var error = await sql.Core.AwaitViewAsync(scope, new(Sent.CatalogIndex));
        if (error is null && Sent.GlobalReads is { } reads)
        {
            error = await new GlobalReads(sql, scope).AddToAsync(State, reads);
        }

        return error;
    }

    // The session sent all statements of the step before it knew of the settings that the functions of the earlier ones have changed.
    private BlockRunner BeginStatement(int position, long earlierBytes, ImmutableArray<SqlSettingChange> changedSettings)
    {
        var (text, isLast) = (step.Request.Statements[position], position == step.Request.Statements.Length - 1);
        if (!changedSettings.IsEmpty && text.Connection is { } connection)
        {
            text = text with { Connection = connection with { Settings = SessionContext.Apply(connection.Settings, changedSettings) } };
        }

        block.TakeSettings(text.Connection?.Settings ?? block.Settings);
        scope.Schema.Draft = block.Draft;
        return new(sql, block, scope, text)
        {
            MayLeave = step.MayLeave && State.Tables.All.All(static table => table.Spec.Locality is TableLocality.Global),
            MayStream = Sent.MayPause || (Sent.MayStream && isLast),
            EarlierBytes = earlierBytes,
            Large = Sent.Large,
            MayDefine = Sent.MayOutlastCall || text.Connection is null,
            Granted = step.IsOfLocalSession ? PartRequest.GrantedTo(step.Parts![position], text.Connection!, isLast) : null,
        };
    }

    private void FollowSettings(ImmutableArray<SqlSettingChange> changes)
    {
        if (!changes.IsEmpty)
        {
            block.TakeSettings(SessionContext.Apply(block.Settings, changes));
        }
    }

    private ImmutableArray<ImmutableArray<byte>> EncodeTemporaryRecords() =>
        block.Draft is { } draft ? [.. draft.TemporaryResult.Select(static one => SystemRecords.Encode(one).ToImmutableArray())] : [];

    private HlcTimestamp NewestCommitSeen() => State.Nearby?.Kept.NewestShown ?? HlcTimestamp.Zero;

    private SqlStepAnswer OpenAnswerOf(ImmutableArray<SqlResult> results, GeoError? error, ImmutableArray<AuditName> changes)
    {
        var draft = block.Draft;
        error = draft is null || Sent.Large is not null ? error : BlockErrors.InDraft(error);
        return new(results, error, IsOpen: Sent.Number > 0 || !block.IsEmpty)
        {
            HasOnlyRead = State.Writes.Count == 0 && draft is null && (block.Holder.Count == 0 || PlantedBug.Is(BugLocksCountAsReads)),
            ReadAt = State.ReadAt ?? HlcTimestamp.Zero,
            CommittedAt = NewestCommitSeen(),
            WrittenTables = Sent.From == sql.Core.Host.Self.Id.Value ? [] : WrittenTablesOf(State),
            HasDraft = draft is not null,
            HasDroppedKeys = draft is not null && DraftRun.WithDroppedKeys(draft).Any(),
            Changes = changes,
        };
    }

    private static ImmutableArray<long> WrittenTablesOf(TransactionState state) =>
    [
        .. state.Tables.All.Where(table => table.Partitions.Any(one => state.Writes.CountIn(TableKeys.Span(one.Id)) > 0))
            .Select(static table => table.Id),
    ];
}
