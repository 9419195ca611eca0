namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement that reads or changes only the state of a connection. Closed.</summary>
/// <param name="Tag">The name of the command in its answer.</param>
internal abstract record SessionStatement(string Tag) : SqlStatement(0, 0)
{
    /// <summary>SET, or RESET of one setting.</summary>
    /// <param name="Name">The name in lower case.</param>
    /// <param name="Value">Null for the default.</param>
    public sealed record Set(string Tag, string Name, string? Value, bool IsLocal) : SessionStatement(Tag);

    /// <summary>SET TRANSACTION, or with <paramref name="IsDefault"/> SET SESSION CHARACTERISTICS.</summary>
    public sealed record SetModes(TransactionModes Modes, bool IsDefault) : SessionStatement("SET");

    public sealed record ResetAll() : SessionStatement("RESET");

    public sealed record DiscardAll() : SessionStatement("DISCARD ALL");

    /// <summary>SHOW of one setting, whose name is in lower case, or with null of all.</summary>
    public sealed record Show(string? Name) : SessionStatement("SHOW");

    public sealed record Savepoint(string Name) : SessionStatement("SAVEPOINT");

    public sealed record Release(string Name) : SessionStatement("RELEASE");

    public sealed record RollBackTo(string Name) : SessionStatement("ROLLBACK");

    public sealed record LockTable(ImmutableArray<TableSyntax> Tables, bool NoWait) : SessionStatement("LOCK TABLE");

    /// <summary>Removes prepared statements or portals, which the connection has, or objects that cannot exist.</summary>
    /// <param name="Subject">The name of the prepared statement of a DEALLOCATE.</param>
    public sealed record Cleanup(string Tag, string? Subject = null) : SessionStatement(Tag);
}
