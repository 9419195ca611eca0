namespace OrleansGeo.Schema.Tenants;

/// <summary>Ends the work of a move. It never leaves <see cref="TenantMover"/>.</summary>
/// <param name="error">The error of the statement; null if the move has to begin again, or has an obstacle.</param>
internal sealed class MoveStoppedException(GeoError? error) : Exception(error?.Detail)
{
    public GeoError? Error { get; } = error;

    /// <summary>The reason why no switch can move the tenant; null without one.</summary>
    public string? Obstacle { get; init; }
}

/// <summary>The calls of a move. Each is repeated through short outages, and each success prolongs the statement.</summary>
internal sealed class MoveCalls(GatewayServices core, RequestState scope, MovedTables tables)
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(10);

    private readonly long _began = core.Host.Time.GetTimestamp();

    public GatewayServices Core => core;

    /// <summary>The time for all calls together; null if only each single one has a limit.</summary>
    public TimeSpan? Within { get; init; }

    /// <summary>Null if users cannot pause or cancel the calls.</summary>
    public MoveProgress? Progress { get; init; }

    public static GeoError? ErrorOfScan(RangeOutcome? outcome) => outcome switch
    {
        RangeOutcome.Scanned => null,
        RangeOutcome.TooOld old => TooOldErrors.Of(old.Oldest),
        _ => CatalogReader.Unexpected(outcome),
    };

    /// <summary>Repeats an attempt until it returns no error.</summary>
    public async Task RepeatAsync(Func<RequestState, Task<GeoError?>> attempt)
    {
        await AwaitTurnAsync();
        var (began, patience) = Within is { } all ? (_began, all) : (core.Host.Time.GetTimestamp(), GatewayServices.LongWait);
        for (var round = 0; ; round++)
        {
            var left = patience - core.Host.Time.GetElapsedTime(began);
            var part = scope.Fork(left < s_callTimeout ? left : s_callTimeout);
            part.Schema.ForgetTables();
            tables.AddTo(part);
            var error = await attempt(part);
            scope.Join([part]);
            scope.Whole.Answers.NoteDropped();
            scope.Deadline.Prolong(evenIfOver: true);
            if (error is null)
            {
                // Replicas of this node answer at once. Without a pause, all calls would be one piece of work.
                await Task.Yield();
                return;
            }

            if (await core.FollowSchemaAsync(scope.Fork(left), error) || !tables.AreCurrent(core.View))
            {
                throw new MoveStoppedException(null);
            }

            if (scope.IsOver || error.Kind is < GeoErrorKind.Overloaded or GeoErrorKind.StorageFull or GeoErrorKind.TooOld
                || core.Host.Time.GetElapsedTime(began) > patience)
            {
                throw new MoveStoppedException(error);
            }

            await core.BackOffAsync(scope, round);
        }
    }

    /// <summary>Asks all ranges of some spans until each has given an answer that the callback accepts.</summary>
    /// <param name="spans">The spans.</param>
    /// <param name="ask">Returns the operation for a part of a span.</param>
    /// <param name="take">Gets each answer, and returns false if it has to be asked again.</param>
    public Task AskAsync(IReadOnlyList<KeySpan> spans, Func<KeySpan, RangeOperation> ask, Func<RangeOutcome, bool> take) =>
        RepeatAsync(async part =>
        {
            var isTaken = true;
            var error = await SpansByRange.AskAsync(core, part, spans, ask, end => isTaken &= end.Outcome is { } answer && take(answer));
            return error ?? (isTaken ? null : GatewayServices.Deadline("a range has not taken the rows of the tenant in time"));
        });

    public async Task PauseAsync(TimeSpan time)
    {
        await core.PauseAsync(scope, time);
        scope.Deadline.Prolong(evenIfOver: true);
    }

    private async Task AwaitTurnAsync()
    {
        while (Progress is { IsPaused: true } && !scope.IsOver)
        {
            await PauseAsync(MoveProgress.Period);
        }

        if ((Progress?.Cancellation ?? (scope.IsOver ? MoveProgress.OutOfTime : null)) is { } error)
        {
            throw new MoveStoppedException(error);
        }

        if (!tables.AreCurrent(core.View))
        {
            throw new MoveStoppedException(null);
        }
    }
}
