using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The reason for a commit.</summary>
internal enum CommitCause
{
    /// <summary>There is no commit.</summary>
    None,

    /// <summary>The statement COMMIT.</summary>
    Statement,

    /// <summary>The batch ends, and with it a block without BEGIN.</summary>
    EndOfBatch,
}

/// <summary>Whether a change of the schema is a step of its block, if it is transactional.</summary>
internal enum DefinitionPlace : byte
{
    /// <summary>Never, because no draft can make it.</summary>
    Alone,

    /// <summary>If its transaction has other statements.</summary>
    WithOthers,

    /// <summary>Also without others, because its commit must depend on advisory locks.</summary>
    UnderLocks,

    /// <summary>Always, because only a draft can change temporary tables.</summary>
    InBlock,
}

/// <summary>Work that a <see cref="BatchMachine"/> asks of its node. Each names the method that takes its outcome.</summary>
internal abstract record SessionAction
{
    private SessionAction()
    {
    }

    /// <summary>Parse a text; see <see cref="BatchMachine.Parsed"/>.</summary>
    public sealed record Parse(string Text) : SessionAction;

    /// <summary>Check that the caller may write; see <see cref="BatchMachine.Admitted"/>.</summary>
    public sealed record AdmitWrite(SessionQuery Query) : SessionAction;

    /// <summary>The same for a change of the schema; see <see cref="BatchMachine.AdmittedDefinition"/>.</summary>
    public sealed record AdmitDefinition(Define Definition) : SessionAction;

    /// <summary>Execute queries and writes in the block; see <see cref="BatchMachine.Ran"/>.</summary>
    /// <param name="Queries">The statements, perhaps none.</param>
    /// <param name="Commit">Why the transaction commits after them.</param>
    /// <param name="MayStream">True if only a commit can follow in the batch, so that an error may still follow the rows of a
    /// result. Also true for a DECLARE, whose rows are collected before the next statement.</param>
    public sealed record Run(SessionQuery[] Queries, CommitCause Commit, bool MayStream) : SessionAction;

    /// <summary>Evaluate the AS OF SYSTEM TIME of a block; see <see cref="BatchMachine.FoundSystemTime"/>.</summary>
    public sealed record FindSystemTime(SqlText Sql, ScriptPart Part, SqlStatement Statement) : SessionAction;

    /// <summary>Find the form of the data that a COPY needs; see <see cref="BatchMachine.AskForData"/>.</summary>
    public sealed record DescribeCopy(SessionQuery Query) : SessionAction;

    /// <summary>Execute a statement about the catalog outside of the block; see <see cref="BatchMachine.Defined"/>.</summary>
    public sealed record Define(SqlText Sql, ScriptPart Part, DefinitionStatement Statement) : SessionAction;

    /// <summary>Execute LOCK TABLE; see <see cref="BatchMachine.Completed"/>.</summary>
    public sealed record LockTables(SqlText Sql, SessionQuery Query, SessionStatement.LockTable Statement) : SessionAction;

    /// <summary>Execute PREPARE, or bind EXECUTE; see <see cref="BatchMachine.Completed"/> and <see cref="BatchMachine.Bound"/>.</summary>
    public sealed record UsePrepared(SqlText Sql, ScriptPart Part, SessionStatement Statement) : SessionAction;

    /// <summary>Execute FETCH, MOVE or CLOSE; see <see cref="BatchMachine.Completed"/>.</summary>
    public sealed record UseCursor(SessionStatement Statement, SqlConnection Connection, bool IsSimple) : SessionAction;

    /// <summary>Remove the prepared statements that a result names, and then pass it to <see cref="BatchMachine.Completed"/>.</summary>
    public sealed record Deallocate(SqlResult Result) : SessionAction;

    /// <summary>Discard the open transaction; see <see cref="SessionState.NoteRollback"/>.</summary>
    public sealed record RollBack : SessionAction;

    /// <summary>Release the locks after a savepoint, and then pass the result to <see cref="BatchMachine.Completed"/>.</summary>
    public sealed record ReleaseRows(SqlResult Result) : SessionAction;

    /// <summary>Release the locks of tables. It has no outcome.</summary>
    public sealed record ReleaseTables(SqlTableLocks Locks) : SessionAction;
}
