using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>A statement of a batch that its transaction executes.</summary>
/// <param name="Command">The position of its command in the batch.</param>
/// <param name="Start">The index in the text of the command at which <paramref name="Sql"/> begins.</param>
/// <param name="Sql">The statement alone, with its parameters.</param>
/// <param name="Part">The parsed statement.</param>
internal sealed record SessionQuery(int Command, int Start, SqlText Sql, ScriptPart Part)
{
    /// <summary>Those of its <see cref="ScriptPart.Needs"/> that the session can meet.</summary>
    public StatementNeeds Granted { get; init; }

    /// <summary>Null unless it must run as a large write.</summary>
    public SqlLargeWrite? Large { get; init; }

    /// <summary>True if it computes the arguments of an EXECUTE. The client does not get its result.</summary>
    public bool IsOfArguments { get; init; }

    /// <summary>The result of that query, whose messages belong to this one; else null.</summary>
    public SqlResult? Arguments { get; init; }

    public bool Writes =>
        Part.FirstWritten is not null
        || Part.Statements[0] is DefinitionStatement { Changes: true } or SessionStatement.LockTable { IsShared: false };

    /// <summary>True if it may change the result of currval.</summary>
    public bool MayTakeValues =>
        Part.FirstWritten is not null || Part.CallsRoutines
        || Script.QueryOf(Part.Statements[0])?.SequenceCalls.Any(static name => name is "nextval" or "setval") == true;

    public bool UsesAdvisoryLocks => (Granted & StatementNeeds.AdvisoryLocks) != StatementNeeds.None;

    public bool TakesAdvisoryLocks => Granted.HasFlag(StatementNeeds.TakesLocks);

    /// <summary>Null unless it is a COPY with only a piece of its data.</summary>
    public SqlCopyData? CopyPiece => Sql.Connection?.CopyData is { IsPiece: true } piece ? piece : null;

    /// <summary>True for a statement about the catalog, LOCK TABLE, and code that may have them. It is a step of its own.</summary>
    public bool IsDefinition =>
        Part.Statements[0] is DefinitionStatement or SessionStatement.LockTable || Granted.HasFlag(StatementNeeds.ChangesSchema);

    /// <summary>True also if one of its routines may write. The routine may have changed since this node has read it.</summary>
    public bool MayWrite => Writes || (Part.CallsRoutines && !Part.IsReadOnly) || Granted.HasFlag(StatementNeeds.Transaction);
}

/// <summary>The outcome of statements that were executed together.</summary>
/// <param name="Results">The results of those that have succeeded.</param>
/// <param name="Error">The error of the next one, or after all that of the commit. Its position counts in its own text.</param>
internal readonly record struct QueryOutcomes(ImmutableArray<SqlResult> Results, GeoError? Error)
{
    /// <summary>True if the other statements and the commit were left out. See <see cref="SqlBatchAnswer.IsPaused"/>.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Null unless the other statements and the commit were left out, because one of them must be sent in another form.</summary>
    public StatementRestart? Restart { get; init; }

    /// <summary>The values that the statements have got from sequences before the error, or null.</summary>
    public SqlSequenceValues? Taken { get; init; }
}
