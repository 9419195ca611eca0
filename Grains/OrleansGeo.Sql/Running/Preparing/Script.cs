using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Statements that take effect together: a transaction, or one statement that stands alone.</summary>
/// <param name="First">The position of its first statement in the text, from 0.</param>
/// <param name="Statements">At least one.</param>
internal sealed record ScriptPart(int First, ImmutableArray<SqlStatement> Statements)
{
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// Set if its only statement was parsed from a template of the text. Positions after the first literal are then not those in the text.
    /// </summary>
    public LiteralTemplate? Template { get; init; }

    /// <summary>The parameters of its template that must be literals again, because an index depends on their values.</summary>
    public ImmutableArray<int> NeededLiterals { get; init; } = [];

    /// <summary>Null unless its query gives its rows to a later statement instead of the client.</summary>
    public HeldResult? Target { get; init; }

    /// <summary>The rows of an earlier statement that it can read as a table, or null.</summary>
    public HeldResult? Source { get; init; }

    /// <summary>True if it changes the schema, and has other statements or code that must commit with that change.</summary>
    public bool NeedsDraft { get; init; }

    public bool IsRolledBack => Statements[^1] is TransactionStatement { Command: TransactionCommand.Rollback };

    /// <summary>The index of its first character in the text.</summary>
    public int Offset => Statements[0].Offset;

    public int Length => Template?.Length ?? Statements[^1].Offset + Statements[^1].Length - Offset;

    /// <summary>The statements that read or write rows.</summary>
    public ImmutableArray<SqlStatement> Queries { get; } =
        Statements.RemoveAll(static one => one is not (QueryStatement or ExplainStatement));

    /// <summary>The first table that it writes; null if it writes none.</summary>
    public TableSyntax? FirstWritten { get; } = Statements.Select(Script.WrittenBy).FirstOrDefault(static table => table is not null);

    /// <summary>True if its text names functions that are not built in. Only their records tell whether they write.</summary>
    public bool CallsRoutines { get; } = Statements.Any(static one => one is DoStatement || Script.QueryOf(one)?.Calls is [_, ..]);

    /// <summary>The needs that an earlier attempt has reported to its session. Only the node of that session knows them.</summary>
    public StatementNeeds Needs { get; init; }

    /// <summary>Null unless its only statement is one of a routine or of a DO.</summary>
    public InnerStatement? Inner { get; init; }

    /// <summary>True if it is a part of the query or write that has called its routine.</summary>
    public bool IsWithinStatement => Inner is { Caller.Site.IsOneStatement: true };

    /// <summary>Null unless its only statement is a DECLARE.</summary>
    public CursorSyntax? Cursor => Statements is [QueryStatement query] ? query.Cursor : null;

    /// <summary>True if it leaves changes of rows or of the schema when it succeeds, or sets a sequence.</summary>
    public bool Changes => !IsRolledBack && (FirstWritten is not null
        || Statements.Any(static one => one is DefinitionStatement { Changes: true }
            || (one is QueryStatement query && query.SequenceCalls.Contains("setval"))));

    /// <summary>The same, and also true if one of its routines may do so.</summary>
    public bool MayChange => Changes || (CallsRoutines && !IsRolledBack) || Needs.HasFlag(StatementNeeds.Transaction);

    /// <summary>True if one of its statements is a TRUNCATE.</summary>
    public bool Truncates { get; } = Statements.Any(static one => one is QueryStatement { Query: TruncateSyntax });
}

/// <summary>Divides a text into its parts. All statements are one transaction, unless a COMMIT or a ROLLBACK ends it. Pure.</summary>
internal sealed class Script
{
    private const int StatementsMax = 1_000;

    private readonly ImmutableArray<ScriptPart>.Builder _parts = ImmutableArray.CreateBuilder<ScriptPart>();
    private readonly List<SqlStatement> _open = [];
    private int _done;
    private TransactionStatement? _begin;

    /// <summary>Returns the parts of a text.</summary>
    /// <exception cref="SqlException">The text has a mistake, or cannot be executed as it asks.</exception>
    public static ImmutableArray<ScriptPart> Parse(string text)
    {
        var statements = StatementsOf(text);
        if (statements.Length > StatementsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the text has {statements.Length} statements; the limit is {StatementsMax}");
        }

        var script = new Script();
        foreach (var statement in statements)
        {
            script.Add(statement);
        }

        script.EndPart();
        if (script._begin is { } begin)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                "a transaction over several requests is not supported; send BEGIN and COMMIT in one request, or connect to the port of SQL",
                begin.Offset);
        }

        return script._parts.DrainToImmutable();
    }

    /// <summary>Reads a text without dividing it: a command of a connection, or a part that another node has cut from its text.</summary>
    public static ImmutableArray<ScriptPart> ParsePart(string text) => [new(0, StatementsOf(text))];

    /// <summary>Reads the <see cref="LiteralTemplate"/> of a text. Returns null if it cannot replace the text.</summary>
    /// <exception cref="SqlException">The template has a mistake.</exception>
    public static ScriptPart? ParseTemplate(string template, string text) =>
        SqlParser.Parse(template) is [QueryStatement { AsOfSystemTime: null } only]
            ? new(0, [only with { Fingerprint = StatementFingerprint.Of(text) }])
            : null;

    /// <summary>Returns the first table that the execution of a statement writes, or null.</summary>
    public static TableSyntax? WrittenBy(SqlStatement statement) =>
        (statement is ExplainStatement { Analyze: true } explain ? explain.Statement : statement as QueryStatement)?.FirstWritten;

    /// <summary>Returns the query or write that a statement executes, or null.</summary>
    public static QueryStatement? QueryOf(SqlStatement statement) => statement switch
    {
        ExplainStatement { Analyze: true } explain => explain.Statement,
        CreateTableAsStatement create => create.Query,
        _ => statement as QueryStatement,
    };

    private static ImmutableArray<SqlStatement> StatementsOf(string text)
    {
        if (text.Length > SqlText.CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the text has {text.Length} characters; the limit is {SqlText.CharsMax}");
        }

        return ImmutableArray.CreateRange(SqlParser.Parse(text), WithFingerprint, text);
    }

    // The other statements change only the session.
    private static SqlStatement WithFingerprint(SqlStatement statement, string text) =>
        statement is QueryStatement or ExplainStatement or DefinitionStatement or SessionStatement.LockTable
            ? statement with { Fingerprint = StatementFingerprint.Of(text.Substring(statement.Offset, statement.Length)) }
            : statement;

    private void Add(SqlStatement statement)
    {
        if (statement is SessionStatement session)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"{(session.Tag == "DO" ? "set_config" : session.Tag)} is not supported in a request; "
                + "it needs a connection to the port of SQL",
                statement.Offset);
        }

        if (statement is QueryStatement { Copy: not null })
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                "COPY needs a connection to the port of SQL; over REST, use the import or the export of a table", statement.Offset);
        }

        if (statement is QueryStatement { Cursor: not null })
        {
            throw new SqlException(SqlStates.FeatureNotSupported, "a cursor needs a connection to the port of SQL", statement.Offset);
        }

        if (_begin is { IsReadOnly: true } && (statement is DefinitionStatement { Changes: true } || WrittenBy(statement) is not null))
        {
            throw SqlErrors.ReadOnly(statement.Offset);
        }

        CheckSystemTime(statement);
        _open.Add(statement);
        if (statement is TransactionStatement control)
        {
            Control(control);
        }
    }

    // The time of BEGIN holds for its whole part, and only for queries.
    private void CheckSystemTime(SqlStatement statement)
    {
        if (statement is TransactionStatement { Modes.AsOfSystemTime: not null } && (_open.Count > 0 || _begin is not null))
        {
            throw new SqlException(
                SqlStates.ActiveTransaction, "BEGIN with AS OF SYSTEM TIME must be the first statement of its transaction",
                statement.Offset);
        }

        if (statement is DefinitionStatement && _begin is { Modes.AsOfSystemTime: not null })
        {
            throw SqlException.Unsupported("this statement in a transaction with AS OF SYSTEM TIME", statement.Offset);
        }
    }

    private void Control(TransactionStatement statement)
    {
        if (statement.Command == TransactionCommand.Begin)
        {
            _begin ??= statement;
            return;
        }

        if (statement.Chains)
        {
            throw SqlException.Unsupported("AND CHAIN in a request", statement.Offset);
        }

        // PostgreSQL only warns. But here the earlier requests of such a caller have committed, and it must learn that.
        if (_begin is null)
        {
            throw new SqlException(
                SqlStates.NoActiveTransaction, $"{statement.Tag} needs its BEGIN in the same request; each request commits",
                statement.Offset);
        }

        EndPart();
        _begin = null;
    }

    // A single change takes effect whole by itself, and may be an operation that keeps its table in use.
    private void EndPart()
    {
        DefinitionStatement[] changes = [.. _open.OfType<DefinitionStatement>().Where(static one => one.Changes)];
        var hasOthers = _open.Count(static one => one is not TransactionStatement { Command: not TransactionCommand.Rollback }) > 1;
        if (changes is [{ NeedsBlock: false }] && !hasOthers)
        {
            _open.ForEach(statement => AddPart(new(_done, [statement])));
        }
        else if (Array.Find(changes, static one => !DdlRules.IsTransactional(one)) is { } alone)
        {
            throw BlockErrors.NotAlone(alone.Command, alone.Offset);
        }
        else if (_open.Count > 0)
        {
            AddPart(new(_done, [.. _open]) { IsReadOnly = _begin is { IsReadOnly: true }, NeedsDraft = changes.Length > 0 });
        }

        _open.Clear();
    }

    private void AddPart(ScriptPart part)
    {
        _parts.Add(part);
        _done += part.Statements.Length;
    }
}
