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
    /// <summary>The memory of the rows.</summary>
    public long Bytes { get; init; }

    /// <summary>The procedure of a CALL; null for other statements.</summary>
    public BoundRoutine? Procedure { get; init; }
}

/// <summary>The transaction in which one call of a routine runs. The code makes one request at a time.</summary>
internal interface ICodeHost
{
    /// <summary>The state that all calls within one statement of a client share.</summary>
    CodeState State { get; }

    /// <summary>The catalog after the last statement, with the search path of the routine.</summary>
    ISqlCatalog Catalog { get; }

    /// <summary>Executes a statement.</summary>
    /// <exception cref="CodeException">The statement has failed. Any other exception must end the call.</exception>
    ValueTask<CodeRows> ExecuteAsync(CodeStatement statement);

    /// <summary>Makes a savepoint, and returns its name.</summary>
    string AddSavepoint();

    /// <summary>Undoes the statements since a savepoint.</summary>
    ValueTask RollBackAsync(string savepoint);

    void RemoveSavepoint(string savepoint);

    /// <summary>Called after each bounded amount of work. It lets other work run, and throws to end the call.</summary>
    ValueTask YieldAsync();
}
