using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>A statement of a batch that its transaction executes.</summary>
/// <param name="Command">The position of its command in the batch.</param>
/// <param name="Start">The index in the text of the command at which <paramref name="Sql"/> begins.</param>
/// <param name="Sql">The statement alone, with its parameters.</param>
/// <param name="Part">The parsed statement.</param>
internal sealed record SessionQuery(int Command, int Start, SqlText Sql, ScriptPart Part)
{
    public bool Writes =>
        Part.FirstWritten is not null
        || Part.Statements[0] is DefinitionStatement { Changes: true } or SessionStatement.LockTable { IsShared: false };

    /// <summary>True if it may change the result of currval.</summary>
    public bool MayTakeValues =>
        Part.FirstWritten is not null || Part.CallsRoutines || Query is { TakesValues: true } or { SetsSequences: true };

    public bool ReadsCurrentValues =>
        Query is { ReadsCurrentValues: true } || MayDo(CodeEffects.ReadsCurrentValues);

    /// <summary>Null unless it is a COPY with only a piece of its data.</summary>
    public SqlCopyData? CopyPiece => Sql.Connection?.CopyData is { IsPiece: true } piece ? piece : null;

    private QueryStatement? Query => Part.Statements[0] switch
    {
        ExplainStatement explain => explain.Statement,
        CreateTableAsStatement create => create.Query,
        var other => other as QueryStatement,
    };

    /// <summary>True for a statement about the catalog, LOCK TABLE, and code that may have them. It is a step of its own.</summary>
    public bool IsDefinition => Part.Statements[0] is DefinitionStatement or SessionStatement.LockTable || MayDo(CodeEffects.ChangesSchema);

    /// <summary>True also if one of its routines may write. The routine may have changed since this node has read it.</summary>
    public bool MayWrite => Writes || (Part.CallsRoutines && !Part.IsReadOnly);

    private bool MayDo(CodeEffects effect) => (Part.Effects & effect) == effect;
}

/// <summary>The outcome of statements that were executed together.</summary>
/// <param name="Results">The results of those that have succeeded.</param>
/// <param name="Error">The error of the next one, or after all that of the commit. Its position counts in its own text.</param>
internal readonly record struct QueryOutcomes(ImmutableArray<SqlResult> Results, GeoError? Error)
{
    /// <summary>True if the other statements and the commit were left out. See <see cref="SqlBatchAnswer.IsPaused"/>.</summary>
    public bool IsPaused { get; init; }
}
