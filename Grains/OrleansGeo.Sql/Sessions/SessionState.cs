using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The settings and the block of a connection, and the statements that change only these. Pure.</summary>
/// <param name="session">The state before a batch.</param>
internal sealed class SessionState(SqlSession session, string? signedIn = null)
{
    /// <summary>Test builds only: the block after a failed optimistic one is optimistic too.</summary>
    public const string BugNeverLocks = "optimistic.never-locks";

    /// <summary>Test builds only: an optimistic block may be older than the other statements of its session.</summary>
    public const string BugGoesBack = "optimistic.goes-back-in-time";

    private const string DefinitionsStay = "a change of the schema was not transactional: it stays";

    private bool _hasDiscarded;

    public SqlSession Session { get; private set; } = session;

    /// <summary>The block. Call <see cref="Enter"/> first.</summary>
    public SqlBlock Block { get => Session.Block!; private set => Session = Session with { Block = value }; }

    /// <summary>The settings that differ from their defaults.</summary>
    public Settings Changed
    {
        get
        {
            var (start, set, local) = (Session.StartSettings, Session.Settings, Session.Block?.LocalSettings ?? SqlSession.NoSettings);
            if (set.IsEmpty && local.IsEmpty)
            {
                return start;
            }

            if (Session.Merged is not { } merged || merged.Start != start || merged.Set != set || merged.Local != local)
            {
                Session = Session with { Merged = new(start, set, local, start.SetItems(set).SetItems(local)) };
            }

            return Session.Merged!.All;
        }
    }

    public bool IsReadOnly => this[SessionSettings.ReadOnly] == "on";

    /// <summary>True after BEGIN, if the session asks for optimistic transactions.</summary>
    public bool WantsOptimistic =>
        Block.IsExplicit && Changed.GetValueOrDefault(SessionSettings.Optimistic) == "on" && SystemTime is null;

    /// <summary>The timestamp at which all queries of the block read; null if they read the present.</summary>
    public HlcTimestamp? SystemTime =>
        Block.LocalSettings.TryGetValue(SessionSettings.SystemTime, out var text) && HlcTimestamp.TryParse(text, out var at) ? at : null;

    /// <summary>The <see cref="SqlBlock.AdvisoryLevel"/> up to which locks of the transaction stay. An error releases later ones.</summary>
    public int AdvisoryLevel => Session.Block switch
    {
        { HasFailed: false } => Block.AdvisoryLevel,
        { Savepoints: [.., var last] } => last.AdvisoryLevel,
        _ => 0,
    };

    /// <summary>Returns the value of a setting; null if there is no such setting.</summary>
    public string? this[string name] => name switch
    {
        SessionSettings.User => signedIn ?? Session.User,
        SessionSettings.RoundTrips => $"{Session.RoundTrips}",
        _ => SessionSettings.Show(Changed, name),
    };

    /// <summary>True only if every setting has the value that it has in another state.</summary>
    public bool HasSettingsOf(SqlSession other) => Session.RoundTrips == other.RoundTrips && Session.Settings == other.Settings
        && (Session.Block?.LocalSettings ?? SqlSession.NoSettings) == (other.Block?.LocalSettings ?? SqlSession.NoSettings);

    /// <summary>Returns a result of SHOW without rows.</summary>
    public static SqlResult ColumnsOf(SessionStatement.Show show)
    {
        string[] names = show.Name is { } name ? [SessionSettings.DisplayName(name)] : ["name", "setting"];
        return new([.. names.Select(static one => new SqlResultColumn(one, SqlType.Text.Name))], []) { Command = show.Tag };
    }

    /// <summary>Checks the settings with which the connection begins, and gives them their usual form.</summary>
    /// <param name="defaults">The settings of its database, which its own replace.</param>
    /// <exception cref="SqlException">A setting is wrong.</exception>
    public void Start(Settings defaults) => Session = Session with
    {
        StartSettings = SessionSettings.UsableOf(defaults).SetItems(Session.StartSettings).Aggregate(
            SqlSession.NoSettings, static (all, one) => SessionSettings.With(all, one.Key, SessionSettings.Read(one.Key, one.Value))),
    };

    /// <summary>Prepares for a statement. Without BEGIN, the statements of a batch are an implicit block.</summary>
    /// <exception cref="SqlException">The block has failed, and the statement does not end it.</exception>
    public void Enter(SqlStatement statement, long nowUnixMicros)
    {
        if (Session.Block is null)
        {
            Block = new(nowUnixMicros / 1_000, Session.Settings) { BeganMicros = (int)(nowUnixMicros % 1_000) };
        }

        if (Block.HasFailed
            && statement is not (SessionStatement.RollBackTo or TransactionStatement { Command: not TransactionCommand.Begin }))
        {
            throw new SqlException(
                SqlStates.InFailedTransaction, "current transaction is aborted, commands ignored until end of transaction block");
        }
    }

    public SqlResult Begin(TransactionStatement begin)
    {
        var wasExplicit = Block.IsExplicit;
        Block = Block with { IsExplicit = true };

        // The defaults that hold now decide, also if they change within the block.
        var readOnly = FlagOf(begin.Modes.IsReadOnly) ?? this[SessionSettings.ReadOnly];
        SetModes(begin.Modes.Isolation ?? this[SessionSettings.Isolation], readOnly);
        return Done(begin.Tag, wasExplicit ? "there is already a transaction in progress" : null);
    }

    /// <summary>True if a statement or its block has AS OF SYSTEM TIME. It is then never forwarded, and never a step of a block.</summary>
    public bool ReadsPast(ScriptPart part) => SystemTime is not null || SystemTimeClause.Of(part.Statements[0]) is not null;

    /// <summary>Sets <see cref="SystemTime"/>.</summary>
    /// <exception cref="SqlException">The block has read already.</exception>
    public void SetSystemTime(HlcTimestamp at)
    {
        CheckModeMayChange(SessionSettings.SystemTime, at.ToString());
        SetLocal(SessionSettings.SystemTime, at.ToString());
    }

    /// <summary>Returns the result of the statement that ends the block.</summary>
    public SqlResult ResultOfEnd(bool isCommitted)
    {
        var notice = Block.IsExplicit ? null : "there is no transaction in progress";
        return isCommitted
            ? Done("COMMIT", notice)
            : Done("ROLLBACK", notice ?? (Block.HasDefined ? DefinitionsStay : null)) with { Savepoints = 0 };
    }

    /// <summary>Ends the block, after its transaction has ended.</summary>
    public void End(bool isCommitted) => Session = Session with
    {
        Block = null,
        Settings = isCommitted ? Session.Settings : Block.SettingsBefore,
        NeedsLocks = Session.NeedsLocks && !(isCommitted && Block.IsExplicit),
    };

    /// <summary>Lets the block accept only statements that end it or return to a savepoint.</summary>
    public void Fail() => Block = Block with { HasFailed = true };

    /// <summary>Records the round trips of the batch so far, and whether statements of a block that continues have used rows.</summary>
    public void NoteQueries(bool hasQueried, int roundTrips)
    {
        if (roundTrips != Session.RoundTrips || (hasQueried && !Block.HasQueried))
        {
            Session = Session with { RoundTrips = roundTrips, Block = Block with { HasQueried = Block.HasQueried || hasQueried } };
        }
    }

    /// <summary>Records a step of an open transaction, with its answer, and the monotonic time of an answer from another node.</summary>
    public void NoteStep(SqlBlockHandle transaction, SqlStepAnswer answer, bool hasWritten, long? remoteAnsweredAt = null)
    {
        if (Block.IsOptimistic)
        {
            var isOutrun = answer.Error is { } error && SqlErrors.IsRollback(error) && !PlantedBug.Is(BugNeverLocks);
            Session = Session with
            {
                SeenAt = HlcTimestamp.Later(Session.SeenAt, answer.ReadAt),
                CommittedAt = HlcTimestamp.Later(Session.CommittedAt, answer.CommittedAt),
                NeedsLocks = Session.NeedsLocks || isOutrun,
            };
        }

        var isKnown = answer is { Error: null, IsOpen: true, HasDraft: false } && answer.ReadAt > HlcTimestamp.Zero;
        Block = Block with
        {
            Transaction = answer.IsOpen ? transaction : null,
            Steps = answer.IsOpen ? Block.Steps + 1 : 0,
            HasWritten = hasWritten,
            HasOnlyRead = answer.HasOnlyRead,
            HasDraft = answer.IsOpen && (answer.HasDraft || Block.HasDraft),
            HasDroppedKeys = answer.IsOpen && answer.HasDroppedKeys,
            IsOptimistic = Block.IsOptimistic && answer.IsOpen,
            Remote = isKnown && remoteAnsweredAt is { } time ? new(answer.ReadAt, answer.WrittenTables, time) : null,
            GlobalReads = answer is { Error: not null, IsOpen: true } ? Block.GlobalReads : null,
            RollBackTo = null,
        };
    }

    /// <summary>Call it before each query or write.</summary>
    /// <exception cref="SqlException">The block should be optimistic, but cannot.</exception>
    public void CheckOptimistic()
    {
        if (WantsOptimistic && SessionSettings.IsReadCommitted(Changed))
        {
            throw SessionSettings.NotOptimistic("READ COMMITTED");
        }

        if (WantsOptimistic && SessionSettings.IsSnapshotIsolation(Changed))
        {
            throw SessionSettings.NotOptimistic($"REPEATABLE READ with {SessionSettings.Levels} = postgresql");
        }

        if (WantsOptimistic && Block.TableLocks is not null)
        {
            throw SessionSettings.NotOptimistic("LOCK TABLE");
        }
    }

    /// <summary>Records the values that statements have got from sequences.</summary>
    public void NoteSequences(QueryOutcomes outcomes)
    {
        foreach (var result in outcomes.Results)
        {
            Note(result.Sequences);
        }

        Note(outcomes.Taken);

        void Note(SqlSequenceValues? taken) =>
            Session = taken is null ? Session : Session with { Sequences = (Session.Sequences ?? SqlSequenceValues.None).Then(taken) };
    }

    /// <summary>Counts a statement that calls functions of advisory locks, and returns its number.</summary>
    public int BeginAdvisoryStatement() => (Block = Block with { AdvisoryLevel = Block.AdvisoryLevel + 1 }).AdvisoryLevel;

    /// <summary>True if DISCARD ALL was executed since the last call.</summary>
    public bool TakeHasDiscarded()
    {
        (var hasDiscarded, _hasDiscarded) = (_hasDiscarded, false);
        return hasDiscarded;
    }

    /// <summary>Records the reads that the next step must carry.</summary>
    public void NoteGlobalReads(SqlReadSet? reads) => Block = Block with { GlobalReads = reads };

    /// <summary>Decides, before the first step of a transaction that continues after it, whether it is optimistic.</summary>
    public bool TryBeginOptimistic()
    {
        if (WantsOptimistic && !Session.NeedsLocks)
        {
            Block = Block with { IsOptimistic = true };
        }

        return Block.IsOptimistic;
    }

    /// <summary>Records the timestamp of statements that were not optimistic. No later block may be older.</summary>
    public void NoteSeen(HlcTimestamp at)
    {
        if (at > Session.SeenAt && !PlantedBug.Is(BugGoesBack))
        {
            Session = Session with { SeenAt = at };
        }
    }

    /// <summary>Records a commit with an unknown outcome. Only rows from the present on can tell its client what has happened.</summary>
    public void NoteUnknownOutcome(HlcTimestamp now) =>
        Session = Session with { NeedsLocks = true, SeenAt = HlcTimestamp.Later(Session.SeenAt, now) };

    /// <summary>Records that the open transaction was discarded.</summary>
    public void NoteRollback() => Block = Block with { Transaction = null };

    /// <summary>Records the locks of tables that the block has, or may have.</summary>
    public void NoteTableLocks(SqlTableLocks? locks) => Block = Block with { TableLocks = locks };

    /// <summary>Records a change of the schema, with its position in the log of the catalog.</summary>
    public void NoteDefinition(long catalogIndex) =>
        Session = Session with { CatalogIndex = catalogIndex, Block = Block with { HasDefined = true } };

    /// <summary>Gives the session a schema for temporary tables. A rollback takes it away.</summary>
    public void NoteTemporary(TemporarySchema schema) => Session = Session with { Settings = schema.AddTo(Session.Settings) };

    /// <summary>Records that schema after a commit.</summary>
    public void NoteTemporaryCommit(TemporarySchema schema) => Session = schema.CommitTo(Session);

    /// <summary>Continues the block with a new transaction, after the earlier one has ended.</summary>
    public void ForgetTransaction() => Block = Block with
    {
        Transaction = null,
        Steps = 0,
        RollBackTo = null,
        HasWritten = false,
        HasDraft = false,
        HasDroppedKeys = false,
        IsOptimistic = false,
        Remote = null,
        GlobalReads = null,
        Savepoints = [.. Block.Savepoints.Select(static one => one with { Steps = 0 })],
    };

    /// <summary>Executes a statement.</summary>
    /// <exception cref="SqlException">It is wrong, or not allowed now.</exception>
    public SqlResult Execute(SessionStatement statement)
    {
        // The node of the transaction must learn of another idle timeout.
        if (statement is SessionStatement.ResetAll or SessionStatement.Set { Name: SessionSettings.IdleTimeout })
        {
            Block = Block with { Remote = null };
        }

        switch (statement)
        {
            case SessionStatement.Show show:
                return Show(show);
            case SessionStatement.Set set:
                foreach (var earlier in set.Earlier)
                {
                    Execute(earlier);
                }

                return Set(set.Tag, set.IsLocal, (set.Name, set.Value));
            case SessionStatement.SetModes { Modes: var (level, isReadOnly), IsDefault: var isDefault }:
                (string Name, string? Value)[] modes =
                [
                    (isDefault ? SessionSettings.DefaultIsolation : SessionSettings.Isolation, level),
                    (isDefault ? SessionSettings.DefaultReadOnly : SessionSettings.ReadOnly, FlagOf(isReadOnly)),
                ];
                return Set(statement.Tag, isLocal: false, [.. modes.Where(static mode => mode.Value is not null)]);
            case SessionStatement.DiscardAll when Block.IsExplicit:
                throw new SqlException(SqlStates.ActiveTransaction, "DISCARD ALL cannot run inside a transaction block");
            case SessionStatement.ResetAll or SessionStatement.DiscardAll:
                _hasDiscarded |= statement is SessionStatement.DiscardAll;
                Session = statement is SessionStatement.DiscardAll ? TemporarySchema.Discard(Session with { Sequences = null }) : Session;
                ResetAll();
                return Done(statement.Tag);
            case SessionStatement.Cleanup cleanup:
                Session = cleanup.Tag == "DISCARD SEQUENCES" ? Session with { Sequences = null } : Session;
                Session = cleanup.Tag == "DISCARD TEMP" ? TemporarySchema.Discard(Session) : Session;
                return Done(statement.Tag) with { Subject = cleanup.Subject };
            default:
                Session = SessionSavepoints.Execute(Session, statement);
                return Done(statement.Tag) with { Savepoints = Block.Savepoints.Length };
        }
    }

    private static SqlResult Done(string tag, string? notice = null) =>
        new([], []) { Command = tag, Notices = notice is null ? [] : [notice] };

    private static string? FlagOf(bool? flag) => flag switch { true => "on", false => "off", null => null };

    private static bool IsMode(string name) => name is SessionSettings.Isolation or SessionSettings.ReadOnly or SessionSettings.SystemTime;

    private SqlResult Show(SessionStatement.Show show) => ColumnsOf(show) with
    {
        Rows = show.Name is { } name ? [[Datum.FromString(this[name] ?? throw SessionSettings.Unknown(name))]]
            : [.. SessionSettings.All.Select(one => ImmutableArray.Create(
                Datum.FromString(one.Name), Datum.FromString(this[one.Name.ToLowerInvariant()]!)))],
    };

    private SqlResult Set(string tag, bool isLocal, params (string Name, string? Value)[] changes)
    {
        foreach (var (name, given) in changes)
        {
            var value = DumpQuotes.TryRead(name, given, Changed)
                ?? SessionSettings.Read(name, name == SessionTimes.DateStyle ? WholeDateStyle(given) : given);
            if (name is SessionSettings.Optimistic or SessionSettings.Levels && Block.IsExplicit)
            {
                CheckModeMayChange(name, value);
            }

            if (isLocal || IsMode(name))
            {
                SetLocal(name, value ?? SessionSettings.ValueOf(IsMode(name) ? Changed.Remove(name) : Session.StartSettings, name));
            }
            else
            {
                Session = Session with { Settings = SessionSettings.With(Session.Settings, name, value) };
                Block = Block with { LocalSettings = Block.LocalSettings.Remove(name) };
            }
        }

        return Done(tag);
    }

    private string? WholeDateStyle(string? given) => given is null ? null : SessionTimes.ReadDateStyle(
        given, this[SessionTimes.DateStyle]!, SessionSettings.ValueOf(Session.StartSettings, SessionTimes.DateStyle)!) ?? given;

    // A block that has begun to work keeps the settings that have chosen its kind, until it ends.
    private void ResetAll()
    {
        string[] kept = Block.IsExplicit && (Block.HasQueried || !Block.Savepoints.IsEmpty)
            ? [SessionSettings.Levels, SessionSettings.Optimistic]
            : [];
        var (before, local) = (Changed, Block.LocalSettings);
        Session = Session with { Settings = TemporarySchema.KeptOf(Session.Settings) };
        Block = Block with { LocalSettings = local.RemoveRange(local.Keys.Where(static name => !IsMode(name))) };
        foreach (var name in kept.Where(name => this[name] != SessionSettings.ValueOf(before, name)))
        {
            SetLocal(name, SessionSettings.ValueOf(before, name));
        }
    }

    // Most blocks have the modes of the previous one. With the same object, Changed need not merge the settings again.
    private void SetModes(string? level, string? readOnly)
    {
        if (Block is { LocalSettings.IsEmpty: true, HasQueried: false, Savepoints.IsEmpty: true }
            && Session.Merged?.Local is Settings { Count: 2 } last
            && (last.GetValueOrDefault(SessionSettings.Isolation), last.GetValueOrDefault(SessionSettings.ReadOnly)) == (level, readOnly))
        {
            Block = Block with { LocalSettings = last };
            return;
        }

        SetLocal(SessionSettings.Isolation, level);
        SetLocal(SessionSettings.ReadOnly, readOnly);
    }

    private void SetLocal(string name, string? value)
    {
        if ((name, value) is (SessionSettings.ReadOnly, "off") && SystemTime is not null)
        {
            throw new SqlException(SqlStates.ActiveTransaction, "a transaction with AS OF SYSTEM TIME cannot be READ WRITE");
        }

        if (name == SessionSettings.Isolation || (name, value) is (SessionSettings.ReadOnly, "off"))
        {
            CheckModeMayChange(name, value);
        }

        Block = Block with { LocalSettings = SessionSettings.With(Block.LocalSettings, name, value) };
    }

    // A return to a savepoint would change the mode again, after queries.
    private void CheckModeMayChange(string name, string? value)
    {
        if ((Block.HasQueried || !Block.Savepoints.IsEmpty) && value != this[name])
        {
            throw new SqlException(SqlStates.ActiveTransaction, $"{name} must be set before any query or savepoint of the transaction");
        }
    }
}
