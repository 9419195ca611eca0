using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo;

public partial interface IGeoStore
{
    /// <summary>Executes statements of SQL on the tables of a database. Those that read and write rows are one transaction.</summary>
    internal sealed Task<GeoResult<SqlResults>> ExecuteSqlAsync(
        string database, SqlText sql, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ExecuteSql(database, sql, bound), options, cancellation);
}
