namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement that reads or changes only the state of a connection. Closed.</summary>
/// <param name="Tag">The name of the command in its answer.</param>
internal abstract record SessionStatement(string Tag) : SqlStatement(0, 0)
{
    /// <summary>SET, or RESET of one setting.</summary>
    /// <param name="Name">The name in lower case.</param>
    /// <param name="Value">Null for the default.</param>
    public sealed record Set(string Tag, string Name, string? Value, bool IsLocal) : SessionStatement(Tag)
    {
        /// <summary>The changes that come first. Only <see cref="DoSettings"/> has several.</summary>
        public ImmutableArray<Set> Earlier { get; init; } = [];
    }

    /// <summary>SET TRANSACTION, or with <paramref name="IsDefault"/> SET SESSION CHARACTERISTICS.</summary>
    public sealed record SetModes(TransactionModes Modes, bool IsDefault) : SessionStatement("SET")
    {
        /// <summary>True for SET TRANSACTION SNAPSHOT, whose timestamp is the <see cref="TransactionModes.AsOfSystemTime"/>.</summary>
        public bool ImportsSnapshot { get; init; }
    }

    public sealed record ResetAll() : SessionStatement("RESET");

    public sealed record DiscardAll() : SessionStatement("DISCARD ALL");

    /// <summary>SHOW of one setting, whose name is in lower case, or with null of all.</summary>
    public sealed record Show(string? Name) : SessionStatement("SHOW");

    public sealed record Savepoint(string Name) : SessionStatement("SAVEPOINT");

    public sealed record Release(string Name) : SessionStatement("RELEASE");

    public sealed record RollBackTo(string Name) : SessionStatement("ROLLBACK");

    public sealed record LockTable(ImmutableArray<TableSyntax> Tables, bool NoWait) : SessionStatement("LOCK TABLE")
    {
        /// <summary>True for ACCESS SHARE, which is the lock of a query.</summary>
        public bool IsShared { get; init; }
    }

    /// <summary>PREPARE.</summary>
    /// <param name="Types">The types of the first parameters.</param>
    /// <param name="Text">The statement, which begins at <paramref name="Start"/>.</param>
    public sealed record Prepare(Identifier Name, ImmutableArray<TypeSyntax> Types, string Text, int Start) : SessionStatement("PREPARE");

    public sealed record Execute(Identifier Name, ImmutableArray<ExpressionSyntax> Arguments) : SessionStatement("EXECUTE")
    {
        /// <summary>A query for the arguments. An index in its text plus <c>Start</c> is the index in the text of the statement.</summary>
        public (string Text, int Start) ArgumentQuery { get; init; }

        /// <summary>True if the arguments call a user's function or use a sequence.</summary>
        public bool HasCalls { get; init; }
    }

    /// <summary>FETCH or MOVE.</summary>
    public sealed record Fetch(string Cursor, FetchDirection Direction, long Count, bool IsMove)
        : SessionStatement(IsMove ? "MOVE" : "FETCH")
    {
        /// <summary>The count of ALL.</summary>
        public const long All = long.MaxValue;
    }

    public sealed record Close(string Cursor) : SessionStatement("CLOSE CURSOR");

    /// <summary>Removes prepared statements or portals, which the connection has, or objects that cannot exist.</summary>
    /// <param name="Subject">The name of the prepared statement of a DEALLOCATE.</param>
    public sealed record Cleanup(string Tag, string? Subject = null) : SessionStatement(Tag);
}
