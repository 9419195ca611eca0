using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

internal readonly record struct TypedValue(SqlType Type, SqlValue Value);

/// <summary>A statement that code executes.</summary>
/// <param name="Parsed">The only statement.</param>
/// <param name="Text">The text in which its offsets count.</param>
/// <param name="Parameters">Its parameters.</param>
/// <param name="RowsMax">The number of rows that the code needs. The others are only counted.</param>
internal sealed record CodeStatement(ImmutableArray<SqlStatement> Parsed, string Text, TypedValue[] Parameters, int RowsMax);

/// <summary>The result of a <see cref="CodeStatement"/>.</summary>
/// <param name="Shape">Its columns; null if it returns no rows.</param>
/// <param name="Rows">The rows that the code needs.</param>
/// <param name="Count">The number of rows that it has returned or changed; null for a statement of another kind.</param>
internal sealed record CodeRows(RecordShape? Shape, List<SqlValue[]> Rows, long? Count)
{
    /// <summary>The procedure of a CALL; null for other statements.</summary>
    public BoundRoutine? Procedure { get; init; }

    public static SqlException NoColumns() => new(SqlStates.InvalidCursorDefinition, "the statement returns no rows");
}

/// <summary>The rows of a FOR or an OPEN. They exist already, but take effect when PostgreSQL would compute them.</summary>
internal interface ICodeCursor : IDisposable
{
    RecordShape Shape { get; }

    /// <summary>Returns the number of rows that a FETCH or MOVE passes, and for a FETCH its row or null.</summary>
    /// <exception cref="CodeException">The query has failed on one of these rows.</exception>
    (long Count, SqlValue[]? Row) Move(SessionStatement.Fetch fetch);

    /// <summary>Reaches the rows that a FOR over a query reads ahead.</summary>
    /// <inheritdoc cref="Move" path="/exception"/>
    void Prefetch();

    /// <summary>Refuses to end the cursor if rows that the code has not reached have left effects.</summary>
    void RequireNoEffectsAhead();
}

/// <summary>The transaction in which one call of a routine runs. The code makes one request at a time.</summary>
internal interface ICodeHost
{
    /// <summary>The state that all calls within one statement of a client share.</summary>
    CodeState State { get; }

    /// <summary>The catalog after the last statement, with the search path of the routine.</summary>
    ISqlCatalog Catalog { get; }

    /// <summary>Runs a parser, perhaps twice, so that a long text delays no other statement. It throws to end the call.</summary>
    ValueTask<T> ParseAsync<T>(Func<T> parse);

    /// <summary>Executes a statement.</summary>
    /// <exception cref="CodeException">The statement has failed. Any other exception must end the call.</exception>
    ValueTask<CodeRows> ExecuteAsync(CodeStatement statement);

    /// <summary>Executes the query of a cursor.</summary>
    /// <param name="statement">The query.</param>
    /// <param name="scrolls">True for SCROLL, false for NO SCROLL, and null without either.</param>
    /// <inheritdoc cref="ExecuteAsync" path="/exception"/>
    ValueTask<ICodeCursor> OpenAsync(CodeStatement statement, bool? scrolls);

    /// <summary>Makes a savepoint, and returns its name.</summary>
    string AddSavepoint();

    /// <summary>Undoes the statements since a savepoint.</summary>
    ValueTask RollBackAsync(string savepoint);

    void RemoveSavepoint(string savepoint);

    /// <summary>Called after each bounded amount of work. It lets other work run, and throws to end the call.</summary>
    ValueTask YieldAsync();
}
