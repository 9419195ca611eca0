using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The current statement of a batch, and the steps that it has passed. Pure.</summary>
internal sealed class BatchCursor(SqlBatch batch)
{
    private const int SubstitutionsMax = 100;

    private int _statement;
    private ScriptPart? _parsed;
    private (SqlCommand Command, ScriptPart Part, int Count)? _prepared;

    /// <summary>The position of the current command.</summary>
    public int Index { get; private set; }

    public bool IsAtEnd => Index == batch.Commands.Length;

    public SqlCommand Command => _prepared?.Command ?? batch.Commands[Index];

    /// <summary>All statements of the command; null until it is parsed.</summary>
    public ScriptPart? Parsed => _prepared?.Part ?? _parsed;

    public SqlStatement Statement => Parsed!.Statements[_prepared is null ? _statement : 0];

    /// <summary>The statement alone; null until it is parsed.</summary>
    public ScriptPart? Alone { get; private set; }

    /// <summary>The index in the text of the command at which the text of <see cref="Alone"/> begins.</summary>
    public int Start => Parsed!.Statements.Length == 1 ? 0 : Statement.Offset;

    /// <summary>The text of <see cref="Alone"/>.</summary>
    public string Text => Parsed!.Statements.Length == 1 ? Command.Text : Command.Text.Substring(Statement.Offset, Statement.Length);

    /// <summary>True if no statement of the command was executed before in this batch.</summary>
    public bool IsFirstOfCommand => _statement == Math.Max(0, Command.Skipped);

    public bool IsLast => Index == batch.Commands.Length - 1 && _statement == _parsed!.Statements.Length - 1;

    /// <summary>The statement with its parameters, if it is a query or a write; null until that is needed.</summary>
    public SessionQuery? Query { get; set; }

    /// <summary>The result of the query for the arguments of an EXECUTE; null until it has run.</summary>
    public SqlResult? Arguments { get; set; }

    /// <summary>The same after <see cref="Substitute"/>. Its messages belong to the prepared statement.</summary>
    public SqlResult? UsedArguments { get; private set; }

    /// <summary>True once the statement may change rows or the schema.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>Takes the parsed command, or after that the parsed <see cref="Text"/>.</summary>
    public void Take(ScriptPart part)
    {
        if (Parsed is not null)
        {
            Alone = part;
            return;
        }

        _parsed = part;
        MoveTo(Math.Max(0, Command.Skipped));
    }

    /// <summary>Replaces the current statement, an EXECUTE, by the statement that it names.</summary>
    /// <exception cref="SqlException">Prepared statements execute each other in a cycle.</exception>
    public void Substitute(SqlCommand command, ScriptPart part)
    {
        (_prepared, Alone, Query) = ((command, part, 1 + (_prepared?.Count ?? 0)), part, null);
        (UsedArguments, Arguments) = (Arguments, null);
        if (_prepared.Value.Count > SubstitutionsMax)
        {
            throw new SqlException(SqlStates.TooComplex, $"prepared statements execute each other over {SubstitutionsMax} levels deep");
        }
    }

    public void Advance() => MoveTo(_statement + 1);

    private void MoveTo(int statement)
    {
        (_statement, _prepared, Query, Arguments, UsedArguments, IsAdmitted) = (statement, null, null, null, null, false);
        Alone = Parsed!.Statements.Length == 1 ? Parsed : null;
        if (statement >= Parsed.Statements.Length)
        {
            (Index, _parsed) = (Index + 1, null);
        }
    }
}
