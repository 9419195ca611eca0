namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Moves the followers of a tenant by a switch, for the statement that moves its first row. See docs/adr/0100.
/// <list type="number">
/// <item><see cref="PrepareAsync"/> copies them and their changes, while the statement has no locks. It then pauses their writers.</item>
/// <item>The statement runs beside the last round, and <see cref="JoinAsync"/> adds the locks of the switch to its commit.</item>
/// <item>The commit writes these locks, and then asks <see cref="ConfirmAsync"/>. Only this step decides whether the copy is right.</item>
/// </list>
/// If an attempt fails, the writers continue, and the next attempt begins with the copy that is there.
/// </summary>
internal sealed class TenantMover(GatewayServices core, RowServices rows, CatalogCommit commit, RequestState scope, TenantMove move)
    : ICommittedSwitch, IDisposable
{
    /// <summary>Test builds only: the commit does not look for changes since the last round.</summary>
    public const string BugSkipsConfirmation = "large-moves.skips-confirmation";

    /// <summary>Test builds only: a move ends no grant of <see cref="LocalChildren"/>.</summary>
    public const string BugKeepsChildGrants = "large-moves.keeps-child-grants";

    /// <summary>Test builds only: the statement may write followers, which the switch then replaces.</summary>
    public const string BugReplacesOwnWrites = "large-moves.replaces-own-writes";

    private const int RoundsMax = 8;
    private const int ReportsPerKeepAlive = 5;
    private const int PausesMax = 10;
    private const int NewCopiesMax = 5;

    private static readonly TimeSpan s_shortRound = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_confirmTimeout = TimeSpan.FromSeconds(1);
    private static readonly GeoError s_changed = OpenTransactionErrors.Conflict("the tenant was changed while it moved");

    private readonly MemoryShare _memory = core.Memory.Open(scope);
    private MoveProgress? _progress;
    private Work? _work;
    private Task _reporting = Task.CompletedTask;
    private Task<MoveStoppedException?>? _lastRound;
    private int _attempts;
    private int _newCopies;
    private bool _hasEnded;

    public TenantMove Move => move;

    /// <summary>The reason why no switch can move the tenant; null without one.</summary>
    public string? Obstacle { get; private set; }

    public bool IsPrepared => _work is not null;

    public ImmutableArray<KeyWrite> Locks { get; private set; } = [];

    /// <summary>Call it before each attempt. Returns null if that may begin, or the error of the statement.</summary>
    public async Task<GeoError?> PrepareAsync()
    {
        while (Obstacle is null)
        {
            try
            {
                if (await TryPrepareAsync())
                {
                    return null;
                }
            }
            catch (MoveStoppedException stopped)
            {
                if (Stop(stopped) is { } error)
                {
                    return error;
                }
            }
        }

        return null;
    }

    /// <summary>Adds the switch to a transaction that has moved the first row. Returns null, or the error of the attempt.</summary>
    public async Task<GeoError?> JoinAsync(TransactionState transaction)
    {
        var (tables, ranges, copy) = _work!;
        try
        {
            await EndLastRoundAsync();
            if (!tables.AllowBeside(transaction) && !PlantedBug.Is(BugReplacesOwnWrites))
            {
                throw new MoveStoppedException(null) { Obstacle = "the statement or its triggers also change its other rows" };
            }

            Locks = await ranges.LocksAsync();
        }
        catch (MoveStoppedException stopped)
        {
            return Stop(stopped) ?? s_changed;
        }

        scope.Schema.UseTablesOf(transaction);
        tables.AddTo(scope);
        transaction.Switch = this;
        var keys = PlantedBug.Is(BugKeepsChildGrants) ? [] : tables.Watched.ConvertAll(key => (key, copy.Members.IsCrossed(key)));
        return await new LocalChildrenWatch(core, new(core, rows.TransactionReads, rows.Reads), scope, transaction)
            .FollowSwitchAsync(keys, tables.From, move.To);
    }

    public bool Moves(Key parent) => _work!.Copy.Members.Has(parent);

    public async Task<GeoError?> ConfirmAsync(RequestState scope, HlcTimestamp at)
    {
        // The scans may wait for a transaction that waits for the locks.
        var hurried = new MoveCalls(core, scope, _work!.Tables) { Within = s_confirmTimeout * Math.Min(_attempts, PausesMax) };
        try
        {
            var isCurrent = PlantedBug.Is(BugSkipsConfirmation) || await _work.Copy.IsCurrentAsync(hurried, at);
            return isCurrent ? null : s_changed;
        }
        catch (MoveStoppedException)
        {
            return s_changed;
        }
    }

    /// <summary>Call it when the statement has ended.</summary>
    /// <param name="failure">The reason for the operation; null if the statement has succeeded.</param>
    public async Task EndAsync(string? failure)
    {
        _work?.Ranges.Resume();
        await (_lastRound ?? Task.CompletedTask);
        var copied = _work?.Copy.Rows ?? 0;
        _hasEnded = true;
        Drop();
        await _reporting;
        await (_progress?.EndAsync(failure, copied) ?? Task.CompletedTask);
    }

    public void Dispose()
    {
        _hasEnded = true;
        Drop();
        _memory.Dispose();
    }

    private static async Task<MoveStoppedException?> CatchUpBesideAsync(TenantCopy copy)
    {
        try
        {
            await copy.CatchUpAsync();
            return null;
        }
        catch (MoveStoppedException stopped)
        {
            return stopped;
        }
    }

    private async Task EndLastRoundAsync()
    {
        if (_lastRound is not null && await _lastRound is { } stopped)
        {
            throw stopped;
        }
    }

    private GeoError? Stop(MoveStoppedException stopped)
    {
        Obstacle = stopped.Obstacle;
        Drop();

        // An erasure, or a long pause, has removed versions since the last round. A new copy does not need them.
        var isFinal = stopped.Error is not { Kind: GeoErrorKind.TooOld } || ++_newCopies > NewCopiesMax;
        return (isFinal ? stopped.Error : null) ?? (scope.IsOver ? MoveProgress.OutOfTime : null);
    }

    private void Drop()
    {
        _work?.Ranges.Resume();
        _ = _work?.Ranges.DropAsync();
        (_work, _lastRound) = (null, null);
    }

    // Returns false if some writers have not ended within their pause.
    private async Task<bool> TryPrepareAsync()
    {
        if (_attempts++ > 0)
        {
            // The writers get more time than they have waited. Moves that want the same ranges must not keep meeting.
            _work?.Ranges.Resume();
            await EndLastRoundAsync();
            await core.PauseAsync(scope, MoveProgress.Period * Math.Min(_attempts - 1, PausesMax) * (0.5 + core.Host.Prng.NextDouble()));
            scope.Deadline.Prolong(evenIfOver: true);
        }

        if (_work is not null && !await _work.Ranges.KeepAliveAsync())
        {
            Drop();
        }

        if (_work is null && !await TryBeginAsync())
        {
            // The other move may be that of the same tenant. The statement finds that out.
            _progress!.Stage = "waiting for another move in these tables";
            Drop();
            return true;
        }

        for (var (round, took) = (0, TimeSpan.MaxValue); round < RoundsMax && took > s_shortRound; round++)
        {
            var began = core.Host.Time.GetTimestamp();
            _progress!.Stage = _work!.Copy.Position is null ? "copying the latest changes" : "copying the rows";
            await _work.Copy.CatchUpAsync();
            took = core.Host.Time.GetElapsedTime(began);
        }

        _progress!.Stage = "waiting for a moment in which no transaction writes the tenant";
        var isIdle = await _work!.Ranges.TryPauseAsync(move.From);
        _lastRound = isIdle ? CatchUpBesideAsync(_work.Copy) : null;
        return isIdle;
    }

    private async Task<bool> TryBeginAsync()
    {
        var root = core.View.Dropped.ContainsKey(move.Table) ? null : core.View.TableOf(move.Table)?.Info;
        var tables = root?.HomeOf(move.From) is null ? null : new MovedTables(core.View, root, move);
        if (tables is not { Obstacle: null })
        {
            throw new MoveStoppedException(null) { Obstacle = tables?.Obstacle ?? "its table is being changed" };
        }

        if (_progress is null)
        {
            _progress = new(core, commit, root!, $"move a tenant of {root!.Spec.Name} from {tables.From} to {move.To}");
            _ = ReportUntilEndAsync();
        }

        var calls = new MoveCalls(core, scope, tables) { Progress = _progress };
        var ranges = new SwitchClient(calls, tables.Written);
        _work = new(tables, ranges, new(calls, rows, tables, ranges, _memory));
        return await ranges.TryBeginAsync();
    }

    private async Task ReportUntilEndAsync()
    {
        for (var (report, last) = (1, default(Work)); !_hasEnded; report++)
        {
            await Task.Delay(MoveProgress.Period, core.Host.Time);
            if (!_hasEnded && (last = _work ?? last) is not null)
            {
                _ = report % ReportsPerKeepAlive == 0 ? _work?.Ranges.KeepAliveAsync() : null;
                await (_reporting = _progress!.ReportAsync(last.Tables, last.Copy));
            }
        }
    }

    // One switch with its copy. A change of a table, or a range that has dropped the switch, makes the move begin again.
    private sealed record Work(MovedTables Tables, SwitchClient Ranges, TenantCopy Copy);
}
