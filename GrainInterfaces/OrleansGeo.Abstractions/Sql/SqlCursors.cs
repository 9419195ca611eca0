namespace OrleansGeo.Sql;

/// <summary>The cursors of a connection. The node uses them during a batch, and the SQL port between batches.</summary>
internal interface ISqlCursors : IDisposable
{
    /// <summary>The <see cref="SqlResult.Subject"/> of a FETCH whose cursor has chosen the binary format.</summary>
    const string BinaryRows = "binary";

    /// <summary>Their approximate memory.</summary>
    long Bytes { get; }

    /// <summary>Returns the columns of a cursor; null if there is no such cursor.</summary>
    ImmutableArray<SqlResultColumn>? ColumnsOf(string name);

    /// <summary>Closes a cursor. Returns false if there is none.</summary>
    bool Close(string name);

    /// <summary>Closes the cursors that end with their transaction.</summary>
    void EndBlock(bool isCommitted);
}

/// <summary>The services of the SQL port for the cursors of one connection. The node calls them during a batch, on any thread.</summary>
internal interface ISqlCursorPort : ITemporarySpace
{
    /// <summary>True if the client has made a portal with Bind. Portals and cursors share their names.</summary>
    bool HasPortal(string name);
}
