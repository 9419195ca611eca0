using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The current statement of a batch, and the steps that it has passed. Pure.</summary>
internal sealed class BatchCursor(SqlBatch batch)
{
    private int _statement;

    /// <summary>The position of the current command.</summary>
    public int Index { get; private set; }

    public bool IsAtEnd => Index == batch.Commands.Length;

    public SqlCommand Command => batch.Commands[Index];

    /// <summary>All statements of the command; null until it is parsed.</summary>
    public ScriptPart? Parsed { get; private set; }

    public SqlStatement Statement => Parsed!.Statements[_statement];

    /// <summary>The statement alone; null until it is parsed.</summary>
    public ScriptPart? Alone { get; private set; }

    /// <summary>The index in the text of the command at which the text of <see cref="Alone"/> begins.</summary>
    public int Start => Parsed!.Statements.Length == 1 ? 0 : Statement.Offset;

    /// <summary>The text of <see cref="Alone"/>.</summary>
    public string Text => Parsed!.Statements.Length == 1 ? Command.Text : Command.Text.Substring(Statement.Offset, Statement.Length);

    /// <summary>True if no statement of the command was executed before in this batch.</summary>
    public bool IsFirstOfCommand => _statement == Math.Max(0, Command.Skipped);

    public bool IsLast => Index == batch.Commands.Length - 1 && _statement == Parsed!.Statements.Length - 1;

    /// <summary>The statement with its parameters, if it is a query or a write; null until that is needed.</summary>
    public SessionQuery? Query { get; set; }

    /// <summary>The result of the query for the arguments of an EXECUTE; null until it has run.</summary>
    public SqlResult? Arguments { get; set; }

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

        Parsed = part;
        MoveTo(Math.Max(0, Command.Skipped));
    }

    public void Advance() => MoveTo(_statement + 1);

    private void MoveTo(int statement)
    {
        (_statement, Query, Arguments, IsAdmitted) = (statement, null, null, false);
        Alone = Parsed!.Statements.Length == 1 ? Parsed : null;
        if (statement >= Parsed.Statements.Length)
        {
            (Index, Parsed) = (Index + 1, null);
        }
    }
}
