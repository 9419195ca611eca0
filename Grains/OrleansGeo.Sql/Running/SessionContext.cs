using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;
using Settings = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace OrleansGeo.Sql.Running;

/// <summary>The settings of a <see cref="SessionContext"/> at one moment, with the changes that have led to them.</summary>
internal readonly record struct SessionMark(Settings Settings, ImmutableArray<SqlSettingChange> Changes);

/// <summary>
/// The session as one attempt at a client's statement sees it, on any node. The statement shares it with all its functions and triggers, so
/// each sees the settings and sequence values of the earlier ones. The changes return with the result, and the node of the connection
/// applies them. That may happen after the commit, so this class refuses each change that could fail there.
/// </summary>
internal sealed class SessionContext : IDisposable
{
    private readonly PartRequest _request;
    private readonly PreparedPart _prepared;
    private readonly LockHolder? _holder;
    private readonly TimeSpan? _lockTimeout;
    private readonly TimeSettings _times;

    /// <summary>Begins the attempt. The expressions of the statement read their settings here until it is disposed.</summary>
    /// <param name="request">The statement of the client.</param>
    /// <param name="prepared">Its plan.</param>
    /// <param name="holder">The row locks of its transaction, or null.</param>
    public SessionContext(PartRequest request, PreparedPart prepared, LockHolder? holder)
    {
        (_request, _prepared, _holder, _lockTimeout, _times) = (request, prepared, holder, holder?.Timeout, prepared.Context.Times);
        Mark = new(request.Settings, []);
        prepared.Binding.Session = this;
    }

    public SessionMark Mark { get; private set; }

    /// <summary>The settings that differ from their defaults now.</summary>
    public Settings Settings => Mark.Settings;

    /// <summary>The values that the code has taken from sequences, or null. No rollback changes them.</summary>
    public SqlSequenceValues? Taken { get; private set; }

    /// <summary>True after a setval. A restart of the statement would compute it from the value that it has set.</summary>
    public bool HasSetSequence { get; set; }

    /// <summary>The value of client_min_messages if the statement or its code has changed it; else null.</summary>
    public string? MessageLevel => ReferenceEquals(Settings, _request.Settings) || !Differs(_request.Settings, SessionSettings.MessageLevel)
        ? null
        : Settings.GetValueOrDefault(SessionSettings.MessageLevel);

    /// <summary>The connection with the present settings. A request of REST has one only while it has settings.</summary>
    public SqlConnection? Connection
    {
        get
        {
            var given = _request.Whole.Sql.Connection;
            if (ReferenceEquals(given?.Settings, Settings) || (given is null && Settings.IsEmpty))
            {
                return given;
            }

            var (ms, micros) = Math.DivRem(_prepared.Context.NowUnixMicroseconds, 1_000);
            return given is null ? new(EvaluationContext.DefaultUser, Settings, ms, [], []) { NowMicros = (int)micros }
                : given with { Settings = Settings };
        }
    }

    /// <summary>Returns settings after the changes that a statement has returned.</summary>
    public static Settings Apply(Settings settings, ImmutableArray<SqlSettingChange> changes) =>
        settings.SetItems(changes.Select(static one => KeyValuePair.Create(one.Name, one.Value)));

    public void NoteTaken(SqlSequenceValue value) => Taken = CurrentValues.Note(_request.Scope.Whole, Taken, value);

    public void NoteTaken(SqlSequenceValues? values) => Taken = TakenWith(values);

    /// <summary>Executes SET or set_config, and returns the value in its usual form. Null resets the setting.</summary>
    /// <exception cref="SqlException">The setting cannot be changed here, or cannot have the value.</exception>
    public string Set(string name, string? given, bool isLocal, bool isInCode)
    {
        if (_request.Part.Cursor is not null)
        {
            throw SqlException.Unsupported("a change of a setting by the query of a cursor");
        }

        SessionSettings.CheckMayChange(name, isInCode || _request.Whole.Sql.Connection is null);
        if ((given is null ? ResetValueOf(name) : Read(name, given)) is not { } value)
        {
            return SessionSettings.ValueOf(Settings, name) ?? "";
        }

        var settings = Settings.SetItem(name, value);
        if (settings.Count > SessionSettings.CountMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a connection can change {SessionSettings.CountMax} settings");
        }

        var kept = Mark.Changes.RemoveAll(earlier => earlier.Name == name && (earlier.IsLocal || !isLocal));
        ReturnTo(new(settings, kept.Add(new(name, value, isLocal))));
        return value;
    }

    /// <summary>Executes RESET ALL in code. The modes of the transaction stay, and so do the settings that no client can change.</summary>
    public void ResetAll()
    {
        var start = SessionFacts.StartOf(_request.Whole.Sql.Connection);
        foreach (var name in Settings.Keys.Where(name => SessionSettings.IsResetByAll(name) && Differs(start, name)))
        {
            Set(name, given: null, isLocal: false, isInCode: true);
        }
    }

    /// <summary>Applies the SET options of a function. Returns the argument for <see cref="EndFunction"/>; null if it has none.</summary>
    public SessionMark? BeginFunction(RoutineSyntax function)
    {
        if (function is { SearchPath: null, Settings.IsEmpty: true })
        {
            return null;
        }

        var (before, settings) = (Mark, function.SearchPath is { } path ? Settings.SetItem(SearchPath.Setting, path) : Settings);
        foreach (var (name, given) in function.Settings)
        {
            settings = settings.SetItem(name, Read(name, given));
        }

        MoveTo(before with { Settings = settings }, mayAffectStatement: !function.Settings.IsEmpty);
        return before;
    }

    /// <summary>Restores those settings when the function returns. As in PostgreSQL, only a SET without LOCAL outlasts it.</summary>
    public void EndFunction(RoutineSyntax function, SessionMark before)
    {
        if (Mark.Changes == before.Changes)
        {
            MoveTo(before, mayAffectStatement: !function.Settings.IsEmpty);
            return;
        }

        var (settings, changes) = Mark;
        var names = function.Settings.Select(static one => one.Name);
        foreach (var name in function.SearchPath is null ? names : names.Append(SearchPath.Setting))
        {
            var lasting = changes.FirstOrDefault(one => one.Name == name && !one.IsLocal);
            var isNew = lasting is not null && !before.Changes.Contains(lasting, ReferenceEqualityComparer.Instance);
            var value = isNew ? lasting!.Value : before.Settings.GetValueOrDefault(name);
            settings = value is null ? settings.Remove(name) : settings.SetItem(name, value);
            var kept = isNew ? [lasting!] : before.Changes.Where(one => one.Name == name);
            changes = changes.RemoveAll(one => one.Name == name).AddRange(kept);
        }

        MoveTo(new(settings, changes), mayAffectStatement: true);
    }

    /// <summary>Undoes the changes of settings since a moment.</summary>
    public void ReturnTo(SessionMark mark) => MoveTo(mark, mayAffectStatement: mark.Changes != Mark.Changes);

    /// <summary>
    /// Refuses a query whose own expressions depend on a setting that it has changed. PostgreSQL computes them row by row, between the
    /// calls, so it could have used another value.
    /// </summary>
    /// <param name="query">The query, which has computed all its rows.</param>
    /// <param name="context">The context of its expressions.</param>
    /// <param name="before">The moment at which it began.</param>
    public void RequireIndependent(PreparedQuery query, EvaluationContext context, SessionMark before)
    {
        SqlSettingChange[] changed = [.. Mark.Changes.Where(one => Differs(before.Settings, one.Name))];
        var used = changed is [] ? default : query.Settings;
        foreach (var (name, _, _) in changed)
        {
            var isTime = AffectsTimes(name);
            var isRead = used.MayRead(name, context) || (isTime && used.Times != TimeUse.None)
                || (name == SearchPath.Setting && (used.ReadsPath || query.ReadsDefinitions));
            var formatsResult = (isTime && query.Columns.Any(static column => TimeUses.OfText(column.Type) != TimeUse.None))
                || (name == ClientEncoding.Setting && query.Columns.Length > changed.Length);
            if ((isRead && !query.IsOneCall) || formatsResult)
            {
                throw SqlException.Unsupported($"a statement that both changes the setting {name} and depends on it");
            }
        }
    }

    /// <summary>Returns the result of the client's statement with the changes of the session.</summary>
    /// <exception cref="SqlException">The later statements of a request of REST were bound with a setting that has changed.</exception>
    public SqlResult AddTo(SqlResult result)
    {
        if (Taken is null && Mark.Changes.IsEmpty)
        {
            return result;
        }

        if (_request.Whole.Sql.Connection is null && (_request.Part.Queries.Length > 1 || !_request.EndsText)
            && Mark.Changes.FirstOrDefault(one => AffectsBinding(one.Name) && Differs(_request.Settings, one.Name)) is { } change)
        {
            throw SqlException.Unsupported($"a change of {change.Name} in a request with several statements");
        }

        return result with { Sequences = TakenWith(result.Sequences), Settings = Mark.Changes };
    }

    /// <summary>Leaves the plan and the transaction as they were, for another attempt.</summary>
    public void Dispose()
    {
        (_prepared.Binding.Session, _prepared.Context.Times) = (null, _times);
        _holder?.Timeout = _lockTimeout;
    }

    private static bool AffectsTimes(string name) => name is SessionTimes.Zone or SessionTimes.DateStyle or SessionTimes.IntervalStyle;

    private static bool AffectsBinding(string name) => AffectsTimes(name) || name == SearchPath.Setting;

    private SqlSequenceValues? TakenWith(SqlSequenceValues? later) => later is null ? Taken : Taken?.Then(later) ?? later;

    private bool Differs(Settings earlier, string name) =>
        SessionSettings.ValueOf(earlier, name) != SessionSettings.ValueOf(Settings, name);

    private void MoveTo(SessionMark mark, bool mayAffectStatement)
    {
        Mark = mark;
        if (mayAffectStatement)
        {
            _prepared.Context.Times = SessionTimes.Of(Settings);
            _holder?.Timeout = Differs(_request.Settings, SessionSettings.LockTimeout)
                ? SessionSettings.DurationOf(Settings, SessionSettings.LockTimeout)
                : _lockTimeout;
        }
    }

    // Returns null if no value was ever set. As in PostgreSQL, a setting of the application stays defined.
    private string? ResetValueOf(string name) => SessionSettings.Read(name, value: null) ?? (!Settings.ContainsKey(name) ? null
        : SessionSettings.ValueOf(SessionFacts.StartOf(_request.Whole.Sql.Connection), name) ?? "");

    private string Read(string name, string given) =>
        SessionSettings.Read(name, name == SessionTimes.DateStyle ? WholeDateStyle(given) : given)!;

    // A value may name only the form or only the order. The options of the connection are not known here.
    private string WholeDateStyle(string given)
    {
        if (given.Contains("default", StringComparison.OrdinalIgnoreCase))
        {
            throw SqlException.Unsupported("set_config of DateStyle to DEFAULT");
        }

        return SessionTimes.ReadDateStyle(given, SessionSettings.ValueOf(Settings, SessionTimes.DateStyle)!) ?? given;
    }
}
