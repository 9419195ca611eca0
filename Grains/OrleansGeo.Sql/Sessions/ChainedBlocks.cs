using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The rules of AND CHAIN, which begins a block with the modes of the one that ends. Pure.</summary>
internal static class ChainedBlocks
{
    /// <summary>Fails if a statement has AND CHAIN, and no block may follow the current one.</summary>
    public static void Check(TransactionStatement control, SessionState state, bool hasTokenExpired)
    {
        if (control.Chains && !state.Block.IsExplicit)
        {
            throw new SqlException(SqlStates.NoActiveTransaction, $"{control.Tag} AND CHAIN can only be used in transaction blocks");
        }

        if (control.Chains && (hasTokenExpired || state.SystemTime is not null))
        {
            throw SqlException.Unsupported("AND CHAIN with an expired token, or after AS OF SYSTEM TIME,", control.Offset);
        }
    }

    /// <summary>Ends the block, and begins the next one if the statement asks for it.</summary>
    /// <param name="control">The statement that ends the block; null if an error does.</param>
    public static void End(SqlStatement? control, SessionState state, bool isCommitted, long nowUnixMicros)
    {
        var begin = control is TransactionStatement { Chains: true } chained
            ? chained with { Command = TransactionCommand.Begin, Modes = new(state[SessionSettings.Isolation], state.IsReadOnly) }
            : null;
        state.End(isCommitted);
        if (begin is not null)
        {
            state.Enter(begin, nowUnixMicros);
            state.Begin(begin);
        }
    }
}
