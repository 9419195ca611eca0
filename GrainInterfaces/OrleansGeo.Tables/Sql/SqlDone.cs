namespace OrleansGeo.Tables;

/// <summary>The result of statements whose rows are not read.</summary>
public sealed class SqlDone
{
    internal SqlDone(long rowsChanged, ImmutableArray<string> notices, ResponseMeta meta) =>
        (RowsChanged, Notices, Meta) = (rowsChanged, notices, meta);

    /// <summary>
    /// The number of rows that all statements inserted, updated or deleted. As in PostgreSQL, writes inside <c>WITH</c> do not count.
    /// </summary>
    public long RowsChanged { get; }

    /// <summary>Remarks of the statements, such as that a table to drop did not exist.</summary>
    public ImmutableArray<string> Notices { get; }

    /// <summary>The cost of the call.</summary>
    public ResponseMeta Meta { get; }
}
