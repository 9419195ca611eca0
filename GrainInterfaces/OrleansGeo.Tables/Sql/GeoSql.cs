using OrleansGeo.Sql;

namespace OrleansGeo.Tables;

/// <summary>Queries of SQL on the tables of a database.</summary>
public static class GeoSql
{
    /// <summary>
    /// Executes one query. The holes of the string become parameters, so their values are never read as SQL. A collection becomes an array,
    /// as in <c>$"SELECT * FROM orders WHERE id = ANY({ids})"</c>.
    /// </summary>
    /// <typeparam name="T">
    /// A simple type, for a query with one column; or a type with properties, each of which needs a column. Names are compared without
    /// their case and underscores.
    /// </typeparam>
    /// <param name="database">The database.</param>
    /// <param name="sql">The query.</param>
    /// <param name="bound">The consistency; null for strong.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoMappingException">A parameter or the result does not fit its type.</exception>
    /// <exception cref="GeoException">The query failed. The facts of its error have <c>sqlstate</c> and <c>position</c>.</exception>
    public static async Task<QueryRows<T>> QueryAsync<T>(
        this GeoDatabase database, FormattableString sql, ReadBound? bound = null, CancellationToken cancellation = default)
    {
        var text = SqlInterpolation.TextOf(sql);
        var result = await database.Client.RunAsync<SqlResults>(
            (store, options, token) => store.ExecuteSqlAsync(database.Name, text, bound ?? ReadBound.Strong, options, token),
            database.Session, null, null, cancellation);
        return !result.IsOk ? throw GeoException.Of(result.Error, result.Meta, null)
            : result.Value.Items is [var only] ? new(SqlResultMap<T>.Read(only), result.Meta)
            : throw new GeoMappingException(typeof(T), null, null, $"the text has {result.Value.Items.Length} statements instead of one");
    }
}
