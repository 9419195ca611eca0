using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>The state that all calls of routines within one statement of a client share. They take turns with the node.</summary>
/// <param name="context">The context of that statement.</param>
/// <param name="session">Its session.</param>
internal sealed class CallStack(EvaluationContext context, SessionContext session)
{
    /// <summary>Test builds only: code writes although its request has no place to record its outcome.</summary>
    public const string BugWritesWithoutRecord = "routines.writes-without-record";

    // An error is a small message between nodes, so it has only the last of many notices.
    private const int CharsInErrorMax = 32 << 10;

    private readonly Dictionary<string, StoreCatalog> _catalogs = [];
    private int _savepoints;

    public CodeState Code { get; } = new(context);

    public SessionContext Session => session;

    /// <summary>The catalog after the last statement.</summary>
    public required SystemView View { get; set; }

    /// <summary>True if its caller expects writes, and its transaction can commit them exactly once.</summary>
    public required bool MayWrite { get; init; }

    /// <summary>True if its step has the time for a change of the schema, and its session expects one.</summary>
    public required bool MayDefine { get; init; }

    /// <summary>True from an advisory lock or a pause until the next statement in code.</summary>
    public bool HasWaited { get; set; }

    /// <summary>True once a statement with FOR UPDATE or FOR SHARE has begun.</summary>
    public bool LocksRows { get; set; }

    /// <summary>The ids and versions of the records that <see cref="RoutineVersions"/> has found current.</summary>
    public HashSet<(long Id, int Version)> ConfirmedRoutines => field ??= [];

    /// <summary>The cursors of all running calls.</summary>
    public List<CodeCursor> Cursors { get; } = [];

    /// <summary>Returns the stack for the calls of a client's query or write.</summary>
    public static CallStack Of(PartRun run, SessionContext session) => new(run.Prepared.Context, session)
    {
        View = run.Scope.View,
        MayWrite = PlantedBug.Is(BugWritesWithoutRecord) || (run.Request.MayWrite && (run.Statement is not null || run.Anchor is not null)),
        MayDefine = run.Statement is { MayDefine: true },
        LocksRows = run.Prepared.Plan.LocksRows,
    };

    /// <summary>Returns the same instance as long as the catalog is unchanged, so that expressions stay compiled.</summary>
    public StoreCatalog CatalogOf(string database, SearchPath path) =>
        _catalogs.TryGetValue(path.Key, out var known) && ReferenceEquals(known.View.Tables, View.Tables) ? known
            : _catalogs[path.Key] = new(View, database, HlcTimestamp.Max, caller: "", path);

    /// <summary>The savepoints of a client have numbers as their names.</summary>
    public string NameSavepoint() => $"handler {++_savepoints}";

    /// <summary>Takes the messages and the sequences of a statement in the code.</summary>
    public void Note(SqlResult result)
    {
        foreach (var (index, message) in result.Notices.Concat(result.Warnings).Index())
        {
            Code.Notify(message, isWarning: index >= result.Notices.Length);
        }

        session.NoteTaken(result.Sequences);
    }

    /// <summary>Moves the messages to the result for the client, as far as its request has room for further messages.</summary>
    public SqlResult Finish(SqlResult result, WholeRequest request)
    {
        // The session may hide the notices, so they must not take the room of warnings.
        var (ofNotices, ofWarnings) = (new MessageCount(request.Messages.Notices), new MessageCount(request.Messages.Warnings));
        ImmutableArray<string> notices = [.. Code.Notices.Where(ofNotices.TryAdd)];
        ImmutableArray<string> warnings = [.. Code.Warnings.Where(ofWarnings.TryAdd)];
        request.Messages = (ofNotices.Bytes, ofWarnings.Bytes);
        var isCut = notices.Length + warnings.Length < Code.Notices.Count + Code.Warnings.Count;
        return result with
        {
            Notices = [.. notices, .. result.Notices],
            Warnings = [.. isCut ? warnings.Add(MessageCount.TooMany) : warnings, .. result.Warnings],
        };
    }

    /// <summary>Returns the error of the client's statement with the messages before it; null if it needs none.</summary>
    public GeoError? WithMessages(Exception failure, SqlConnection? connection)
    {
        if (connection is null || Code is { Notices: [], Warnings: [] }
            || SqlErrors.OfFailure(failure, text: "") is not { Code: SqlErrors.Code } error || StatementRestart.Of(error) is not null)
        {
            return null;
        }

        var level = SessionSettings.ValueOf(connection.Settings, SessionSettings.MessageLevel);
        error = error with { Facts = error.Facts?.Remove(SqlFacts.Position) };
        error = level is "warning" or "error" ? error : With(error, SqlFacts.Notices, Code.Notices);
        return level == "error" ? error : With(error, SqlFacts.Warnings, Code.Warnings);
    }

    private static GeoError With(GeoError error, string fact, List<string> messages)
    {
        var chars = 0;
        var last = Enumerable.Reverse(messages).TakeWhile(one => (chars += 1 + one.Length) <= CharsInErrorMax).Reverse().ToList();
        return last is [] ? error : SqlErrors.With(error, fact, string.Join(SqlFacts.Separator, last));
    }
}
