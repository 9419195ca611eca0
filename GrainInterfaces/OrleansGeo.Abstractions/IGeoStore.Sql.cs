using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo;

public partial interface IGeoStore
{
    /// <summary>Executes statements of SQL on the tables of a database. Those that read and write rows are one transaction.</summary>
    internal sealed Task<GeoResult<SqlResults>> ExecuteSqlAsync(
        string database, SqlText sql, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ExecuteSql(database, sql, bound), options, cancellation);

    /// <summary>Executes commands of a connection.</summary>
    internal sealed Task<GeoResult<SqlBatchAnswer>> ExecuteSqlBatchAsync(
        string database, SqlBatch batch, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ExecuteSqlBatch(database, batch), options, cancellation);

    /// <summary>Executes statements in the open transaction of a connection, which this node has or begins.</summary>
    internal sealed Task<GeoResult<SqlStepAnswer>> StepSqlBlockAsync(
        string database, ImmutableArray<SqlText> statements, SqlStep step, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new StepSqlBlock(database, statements, step), options, cancellation);

    /// <summary>Does the same with the properties of the step that are not encoded.</summary>
    internal sealed Task<GeoResult<SqlStepAnswer>> StepSqlBlockWithReadsAsync(
        string database, ImmutableArray<SqlText> statements, SqlStep step, SqlReadSet? globalReads, bool mayStream, bool mayPause,
        bool mayOutlastCall, SqlLargeWrite? large, bool mayRunLong, RequestOptions options, CancellationToken cancellation) => AskAsync(
        new StepSqlBlockWithReads(database, statements, step, globalReads, mayStream, mayPause, mayOutlastCall, large, mayRunLong),
        options, cancellation);

    /// <summary>Cancels the running batch of the connection with a cancel key, on the node with an id.</summary>
    internal sealed Task<GeoResult<SqlCancelAnswer>> CancelSqlAsync(
        int node, long key, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CancelSql(node, key), options, cancellation);

    /// <summary>Returns the next piece of a large result, or ends its query. See <see cref="SqlEncodedRows.Rest"/>.</summary>
    internal sealed Task<GeoResult<SqlResult>> FetchSqlRowsAsync(
        string database, ImmutableArray<byte> stream, bool ends, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new FetchSqlRows(database, stream, ends), options, cancellation);

    /// <summary>Binds one statement. The types of parameters that are zero or missing are inferred.</summary>
    internal sealed Task<GeoResult<SqlDescription>> DescribeSqlAsync(
        string database, SqlSession session, string text, ImmutableArray<int> parameterTypes, RequestOptions options,
        CancellationToken cancellation) =>
        AskAsync(new DescribeSql(database, session, text, parameterTypes), options, cancellation);
}
