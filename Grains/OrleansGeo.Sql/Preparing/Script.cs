using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Statements that take effect together: a transaction, or one statement that changes the schema.</summary>
/// <param name="First">The position of its first statement in the text, from 0.</param>
/// <param name="Statements">At least one.</param>
internal sealed record ScriptPart(int First, ImmutableArray<SqlStatement> Statements)
{
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// Set if its only statement was parsed from a template of the text. Positions after the first literal are then not those in the text.
    /// </summary>
    public LiteralTemplate? Template { get; init; }

    public bool IsRolledBack => Statements[^1] is TransactionStatement { Command: TransactionCommand.Rollback };

    /// <summary>The index of its first character in the text.</summary>
    public int Offset => Statements[0].Offset;

    public int Length => Template?.Length ?? Statements[^1].Offset + Statements[^1].Length - Offset;

    /// <summary>The statements that read or write rows.</summary>
    public ImmutableArray<SqlStatement> Queries { get; } =
        Statements.RemoveAll(static one => one is not (QueryStatement or ExplainStatement));

    /// <summary>The first table that it writes; null if it writes none.</summary>
    public TableSyntax? FirstWritten { get; } = Statements.Select(Script.WrittenBy).FirstOrDefault(static table => table is not null);

    /// <summary>True if it leaves changes of rows or of the schema when it succeeds, or sets a sequence.</summary>
    public bool Changes => ((FirstWritten is not null || Queries.Any(static one => one is QueryStatement { SetsSequences: true }))
        && !IsRolledBack) || Statements is [DefinitionStatement { Changes: true }];
}

/// <summary>
/// Divides a text into its parts. All statements are one transaction, unless a COMMIT, a ROLLBACK or a change of the schema ends it. Pure.
/// </summary>
internal sealed class Script
{
    private const int StatementsMax = 1_000;

    private readonly ImmutableArray<ScriptPart>.Builder _parts = ImmutableArray.CreateBuilder<ScriptPart>();
    private readonly List<SqlStatement> _open = [];
    private int _done;
    private TransactionStatement? _begin;
    private DefinitionStatement? _definedInBlock;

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
        return script._begin is not { } begin ? script._parts.DrainToImmutable() : throw new SqlException(
            SqlStates.FeatureNotSupported,
            "a transaction over several requests is not supported; send BEGIN and COMMIT in one request, or connect to the port of SQL",
            begin.Offset);
    }

    /// <summary>Reads a text without dividing it: a command of a connection, or a part that another node has cut from its text.</summary>
    public static ImmutableArray<ScriptPart> ParsePart(string text) => [new(0, StatementsOf(text))];

    /// <summary>Returns the first table that the execution of a statement writes, or null.</summary>
    public static TableSyntax? WrittenBy(SqlStatement statement) =>
        (statement is ExplainStatement { Analyze: true } explain ? explain.Statement : statement as QueryStatement)?.FirstWritten;

    private static ImmutableArray<SqlStatement> StatementsOf(string text) => text.Length <= SqlText.CharsMax ? SqlParser.Parse(text)
        : throw new SqlException(SqlStates.LimitExceeded, $"the text has {text.Length} characters; the limit is {SqlText.CharsMax}");

    private void Add(SqlStatement statement)
    {
        if (statement is SessionStatement session)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"{session.Tag} is not supported in a request; it needs a connection to the port of SQL", statement.Offset);
        }

        if (statement is QueryStatement { Copy: not null })
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                "COPY needs a connection to the port of SQL; over REST, use the import or the export of a table", statement.Offset);
        }

        if (statement is CreateTableAsStatement)
        {
            throw TableFromQuery.NeedsBlock(statement.Offset);
        }

        var definition = statement is DefinitionStatement { Changes: true } change ? change : null;
        if (_begin is { IsReadOnly: true } && (definition is not null || WrittenBy(statement) is not null))
        {
            throw SqlErrors.ReadOnly(statement.Offset);
        }

        if (definition is not null)
        {
            EndPart();
            _open.Add(definition);
            EndPart();
            _definedInBlock ??= _begin is null ? null : definition;
            return;
        }

        _open.Add(statement);
        if (statement is TransactionStatement control)
        {
            Control(control);
        }
    }

    private void Control(TransactionStatement statement)
    {
        if (statement.Command == TransactionCommand.Begin)
        {
            _begin ??= statement;
            return;
        }

        // PostgreSQL only warns. But here the earlier requests of such a caller have committed, and it must learn that.
        if (_begin is null)
        {
            throw new SqlException(
                SqlStates.NoActiveTransaction, $"{statement.Tag} needs its BEGIN in the same request; each request commits",
                statement.Offset);
        }

        if (statement.Command == TransactionCommand.Rollback && _definedInBlock is { } definition)
        {
            throw SqlException.Unsupported("ROLLBACK of a change of the schema", definition.Offset);
        }

        EndPart();
        (_begin, _definedInBlock) = (null, null);
    }

    private void EndPart()
    {
        if (_open.Count > 0)
        {
            _parts.Add(new(_done, [.. _open]) { IsReadOnly = _begin is { IsReadOnly: true } });
            _done += _open.Count;
            _open.Clear();
        }
    }
}
