using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo;

public partial interface IGeoStore
{
    /// <summary>Executes queries of SQL on the tables of a database. All of them read at one timestamp.</summary>
    internal sealed Task<GeoResult<SqlResults>> ExecuteSqlAsync(
        string database, SqlText sql, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ExecuteSql(database, sql, bound), options, cancellation);
}
