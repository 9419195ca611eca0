using System.Text;
using System.Text.RegularExpressions;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>A message of an extended query that is not answered yet, with the objects that its names meant when it arrived.</summary>
/// <param name="Message">The message.</param>
/// <param name="Statement">The statement that it creates or describes.</param>
/// <param name="Portal">The portal that it creates, describes or executes.</param>
/// <param name="Replaced">The object that it has closed or replaced.</param>
internal readonly record struct PendingStep(
    FrontendMessage Message, PreparedStatement? Statement = null, Portal? Portal = null, PreparedObject? Replaced = null);

/// <summary>
/// Collects the messages of extended queries. Their names take effect at once, because later messages use them. If a message is never
/// answered because of an earlier error, its effect is undone.
/// </summary>
internal sealed partial class PendingSteps(PostgresLimits limits, MemoryShare keptMemory)
{
    private const int KeptStepsMax = 256;

    private readonly List<PendingStep> _steps = [];
    private readonly PreparedObjects<PreparedStatement> _statements = new();
    private readonly PreparedObjects<Portal> _portals = new();
    private long _pendingBytes;
    private int _savepoints;

    // The number of steps at the start that are known to keep the encoding.
    private int _neutralSteps;

    public int Count => _steps.Count;

    /// <summary>The approximate memory of the steps, with the statements and portals that they create.</summary>
    public long PendingBytes => _pendingBytes;

    /// <summary>The approximate memory of the statements and portals that stay after the steps.</summary>
    public long KeptBytes => _statements.Bytes + _portals.Bytes - (_steps.Count == 0 ? 0 : UnnamedBytes);

    /// <summary>True if the steps must run before more are collected.</summary>
    public bool IsFull => _steps.Count >= limits.PendingMessagesMax || _pendingBytes >= limits.PendingBytesMax;

    private long UnnamedBytes => (_statements.Find("")?.Bytes ?? 0) + (_portals.Find("")?.Bytes ?? 0);

    public PendingStep this[int index] => _steps[index];

    /// <summary>Adds a message. Returns an error if it is refused; then nothing has changed.</summary>
    public GeoError? Add(FrontendMessage message) => message switch
    {
        FrontendMessage.Parse parse => AddParse(parse),
        FrontendMessage.Bind bind => AddBind(bind),
        FrontendMessage.Describe { IsPortal: true } describe => AddPortalStep(message, describe.Name),
        FrontendMessage.Describe describe =>
            _statements.Find(describe.Name) is { } statement ? Accept(new(message, statement)) : NoStatement(describe.Name),
        FrontendMessage.Execute execute => AddPortalStep(message, execute.Portal),
        FrontendMessage.Close { IsPortal: true } close => Accept(new(message, Replaced: _portals.Replace(close.Name, null))),
        FrontendMessage.Close close => Accept(new(message, Replaced: _statements.Replace(close.Name, null))),
        FrontendMessage.Invalid invalid => invalid.Error,
        _ => PostgresError.Of(PostgresError.ProtocolViolation, $"unexpected message {message.GetType().Name}"),
    };

    /// <summary>Returns false if the connection certainly has the same encoding after the steps.</summary>
    public bool MayChangeEncoding()
    {
        for (; _neutralSteps < _steps.Count; _neutralSteps++)
        {
            if (_steps[_neutralSteps] is { Message: FrontendMessage.Execute, Portal.Statement.Text: var text } && !KeepsSettings(text))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Drops the portals whose binary parameters the node would read in another encoding than that of their Bind.</summary>
    public void FollowEncoding()
    {
        var unread = _portals.Confirmed().Concat(_steps.Select(static step => step.Portal).OfType<Portal>())
            .Where(static portal => !portal.IsSent
                && portal.Bind.Parameters.Any(static value => value.Type == DatumType.Bytes && !Ascii.IsValid(value.AsBytes())));
        foreach (var portal in unread.ToList())
        {
            portal.IsDropped = true;
            if (Has(portal))
            {
                _portals.Drop(portal);
            }
        }
    }

    /// <summary>Removes all steps, and undoes those from an index on.</summary>
    public void Clear(int answered)
    {
        for (var index = _steps.Count - 1; index >= answered; index--)
        {
            var step = _steps[index];
            PreparedObject? _ = step.Message switch
            {
                FrontendMessage.Parse parse => _statements.Replace(parse.Statement, (PreparedStatement?)step.Replaced),
                FrontendMessage.Bind bind => _portals.Replace(bind.Portal, (Portal?)step.Replaced),
                FrontendMessage.Close { IsPortal: true } close => _portals.Replace(close.Name, (Portal?)step.Replaced),
                FrontendMessage.Close close => _statements.Replace(close.Name, (PreparedStatement?)step.Replaced),
                _ => null,
            };
        }

        _steps.Clear();
        _steps.Capacity = Math.Min(_steps.Capacity, KeptStepsMax);
        (_pendingBytes, _neutralSteps) = (0, 0);
    }

    /// <summary>Marks a portal as confirmed when the server answers its Bind, and stores the current number of savepoints.</summary>
    public void Confirm(Portal portal) => (portal.IsConfirmed, portal.Savepoints) = (true, _savepoints);

    /// <summary>Returns a named statement, or null. It has its description once the messages before its Parse have run.</summary>
    public SqlPreparedStatement? FindDescribed(string name) =>
        _statements.Find(name) is { Description: { } description } statement ? new(statement.Text, description) : null;

    /// <summary>Drops the statements and portals that an executed statement has ended.</summary>
    public void Follow(SqlResult result)
    {
        if (result.Command is "DISCARD ALL" or "DEALLOCATE ALL")
        {
            _statements.RemoveConfirmed();
        }

        if (result.Command is "DISCARD ALL" or "CLOSE CURSOR ALL")
        {
            _portals.RemoveConfirmed();
        }

        if (result.Command is "COMMIT")
        {
            DropPortals();
        }

        if (result.Savepoints is { } savepoints)
        {
            FollowSavepoints(savepoints, isRollback: result.Command == "ROLLBACK");
        }

        if (result is { Command: "DEALLOCATE", Subject: { } name } && _statements.Find(name) is { IsConfirmed: true })
        {
            _statements.Replace(name, null);
        }
    }

    /// <summary>Drops the unnamed statement and portal, as a simple query does.</summary>
    public void DropUnnamed()
    {
        _statements.Replace("", null);
        _portals.Replace("", null);
    }

    /// <summary>Drops the portals, at the end of a transaction.</summary>
    public void DropPortals()
    {
        _portals.RemoveConfirmed();
        _savepoints = 0;
    }

    /// <summary>True until a portal is closed, replaced or dropped.</summary>
    public bool Has(Portal portal) => _portals.Has(portal);

    /// <summary>True if a message so far has made a portal with a name.</summary>
    public bool HasPortal(string name) => _portals.Find(name) is not null;

    /// <summary>True if that portal was made before the running statement.</summary>
    public bool HasConfirmed(string name) => _portals.Find(name) is { IsConfirmed: true };

    /// <summary>Counts the rows that a portal keeps.</summary>
    public void Grow(Portal portal, long bytes) => _portals.Grow(portal, bytes);

    /// <summary>Gives a statement its first description and result types, and counts their memory.</summary>
    public void Describe(PreparedStatement statement, SqlDescription? description, ImmutableArray<SqlResultColumn> columns)
    {
        var before = statement.DescribedBytes;
        statement.Description ??= description;
        statement.FixResultTypes(columns);
        _statements.Grow(statement, statement.DescribedBytes - before);
    }

    public static GeoError NoPortal(string name) => PostgresError.Of(PostgresError.UndefinedPortal, $"portal \"{name}\" does not exist");

    private static GeoError NoStatement(string name) => PostgresError.Of(
        PostgresError.UndefinedStatement,
        name.Length == 0 ? "unnamed prepared statement does not exist" : $"prepared statement \"{name}\" does not exist");

    // In a query or a write, only a call of set_config changes a setting. U& could hide that name.
    private static bool KeepsSettings(string text) => NeutralStart().IsMatch(text)
        && !text.Contains("set_config", StringComparison.OrdinalIgnoreCase) && !text.Contains("u&\"", StringComparison.OrdinalIgnoreCase);

    // The portals of a released savepoint belong to the one before it.
    private void FollowSavepoints(int count, bool isRollback)
    {
        _savepoints = count;
        foreach (var portal in _portals.Confirmed().Where(portal => portal.Savepoints >= count))
        {
            portal.Savepoints = count;
            if (isRollback)
            {
                _portals.Drop(portal);
            }
        }
    }

    private GeoError? AddParse(FrontendMessage.Parse parse)
    {
        var statement = new PreparedStatement(parse.Statement, parse.Text, parse.ParameterTypes);
        return statement.Name.Length > 0 && _statements.Find(statement.Name) is not null
            ? PostgresError.Of(PostgresError.DuplicateStatement, $"prepared statement \"{statement.Name}\" already exists")
            : CheckSpace(statement, _statements.Count, limits.StatementsMax, "prepared statements")
                ?? Accept(new(parse, statement, Replaced: _statements.Replace(statement.Name, statement)), statement.Bytes);
    }

    private GeoError? AddBind(FrontendMessage.Bind bind)
    {
        if (_statements.Find(bind.Statement) is not { } statement)
        {
            return NoStatement(bind.Statement);
        }

        var (given, needed) = (bind.Parameters.Length, statement.ParameterTypes.Length);
        if (given < needed || (given > needed && statement.Description is not null))
        {
            return PostgresError.Of(
                PostgresError.ProtocolViolation,
                $"bind message supplies {given} parameters, but prepared statement \"{statement.Name}\" requires {needed}");
        }

        var portal = new Portal(bind, statement);
        return portal.Name.Length > 0 && _portals.Find(portal.Name) is not null
            ? PostgresError.Of(PostgresError.DuplicatePortal, $"portal \"{portal.Name}\" already exists")
            : CheckSpace(portal, _portals.Count, limits.PortalsMax, "portals")
                ?? Accept(new(bind, Portal: portal, Replaced: _portals.Replace(portal.Name, portal)), portal.Bytes);
    }

    private GeoError? AddPortalStep(FrontendMessage message, string name)
    {
        if (_portals.Find(name) is not { } portal)
        {
            return NoPortal(name);
        }

        portal.Statement.IsExecuted |= message is FrontendMessage.Execute;
        return Accept(new(message, Portal: portal));
    }

    // The unnamed objects replace their predecessors, so they are always accepted.
    private GeoError? CheckSpace(PreparedObject added, int count, int countMax, string kind) => added.Name.Length == 0 ? null
        : count >= countMax ? PostgresError.Of(PostgresError.LimitExceeded, $"a connection can have {countMax} {kind}; close some")
        : _statements.Bytes + _portals.Bytes + added.Bytes > limits.PreparedBytesMax ? PostgresError.Of(
            PostgresError.LimitExceeded,
            $"the prepared statements and portals of a connection can use {limits.PreparedBytesMax >> 20} MiB; close some")
        : keptMemory.Grow(added.Bytes);

    private GeoError? Accept(PendingStep step, long bytes = 0)
    {
        _steps.Add(step);
        _pendingBytes += bytes;
        return null;
    }

    // It skips only comments that cannot be nested.
    [GeneratedRegex(
        @"^(?>[\s(]|--[^\r\n]*|/\*[^*/]*\*/)*(?:select|insert|update|delete|with|values|table|begin|start|savepoint|release)\b",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NeutralStart();
}
