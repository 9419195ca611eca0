using System.ComponentModel;
using System.Runtime.CompilerServices;
using OrleansGeo.Sql;

namespace OrleansGeo.Tables;

/// <summary>
/// SQL on the tables of a database. The queries and writes of one call are one transaction. Calls are retried like those of tables, and
/// their writes take effect once.
/// </summary>
public static class GeoSql
{
    private const string HolesInScript = "A script has no parameters, so the holes would be read as SQL. Use ExecuteAsync.";

    /// <summary>
    /// Executes statements of which one returns rows: a query, or a write with <c>RETURNING</c>. The holes of the string become parameters,
    /// so their values are never read as SQL. A collection becomes an array, as in <c>$"SELECT * FROM orders WHERE id = ANY({ids})"</c>.
    /// </summary>
    /// <typeparam name="T">
    /// A simple type or a collection, for a result with one column; or a type with properties, each of which needs a column. Names are
    /// compared without their case and underscores.
    /// </typeparam>
    /// <param name="database">The database.</param>
    /// <param name="sql">The statements.</param>
    /// <param name="options">The options, or only a <see cref="ReadBound"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="FormatException">A hole has a format, or is inside quotes or a comment.</exception>
    /// <exception cref="GeoMappingException">
    /// A parameter or the result does not fit its type. If it is the result, the statements have taken effect.
    /// </exception>
    /// <exception cref="GeoException">A statement failed, or the outcome is unknown. See <see cref="GeoException.SqlState"/>.</exception>
    public static async Task<QueryRows<T>> QueryAsync<T>(
        this GeoDatabase database, FormattableString sql, SqlOptions? options = null, CancellationToken cancellation = default)
    {
        // A type that cannot be mapped is refused before anything is written.
        var read = SqlResultMap<T>.Reader;
        var (results, meta) = await SendAsync(database, SqlInterpolation.TextOf(sql), options, cancellation);
        var withRows = results.RemoveAll(static result => result.Columns.IsEmpty);
        if (withRows is not [var only])
        {
            throw new GeoMappingException(
                typeof(T), null, null, $"the text was executed, but {withRows.Length} statements of it return rows instead of one");
        }

        return new(read(only), meta);
    }

    /// <summary>Executes statements, and counts the changed rows. Holes become parameters, as in <see cref="QueryAsync"/>.</summary>
    /// <exception cref="FormatException">A hole has a format, or is inside quotes or a comment.</exception>
    /// <exception cref="GeoException">A statement failed, or the outcome is unknown. See <see cref="GeoException.SqlState"/>.</exception>
    public static async Task<SqlDone> ExecuteAsync(
        this GeoDatabase database, FormattableString sql, SqlOptions? options = null, CancellationToken cancellation = default) =>
        await CountAsync(database, SqlInterpolation.TextOf(sql), options, cancellation);

    /// <summary>
    /// Executes statements without parameters, such as a schema from a constant or a file. The whole text is read as SQL, so it must not
    /// contain input of users. A call with an interpolated string does not compile, unless its holes are constants.
    /// </summary>
    /// <exception cref="GeoException">A statement failed, or the outcome is unknown. See <see cref="GeoException.SqlState"/>.</exception>
    public static Task<SqlDone> ExecuteScriptAsync(
        this GeoDatabase database, string script, SqlOptions? options = null, CancellationToken cancellation = default) =>
        CountAsync(database, new(script, []), options, cancellation);

    /// <summary>The compiler chooses this overload for an interpolated string, and then reports an error.</summary>
    [Obsolete(HolesInScript, error: true)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<SqlDone> ExecuteScriptAsync(
        this GeoDatabase database, DefaultInterpolatedStringHandler script, SqlOptions? options = null,
        CancellationToken cancellation = default) => throw new NotSupportedException(HolesInScript);

    private static async Task<SqlDone> CountAsync(GeoDatabase database, SqlText sql, SqlOptions? options, CancellationToken cancellation)
    {
        var (results, meta) = await SendAsync(database, sql, options, cancellation);
        var changed = results.Sum(static one => one.Command is "INSERT" or "UPDATE" or "DELETE" or "MERGE" ? one.RowCount ?? 0 : 0);
        return new(changed, [.. results.SelectMany(static result => result.Notices.Concat(result.Warnings))], meta);
    }

    private static async Task<(ImmutableArray<SqlResult> Results, ResponseMeta Meta)> SendAsync(
        GeoDatabase database, SqlText sql, SqlOptions? options, CancellationToken cancellation)
    {
        var client = (options?.Timeout ?? TimeoutOf(sql, database.Client.Options)) is { } timeout
            ? database.Client.WithTimeout(timeout)
            : database.Client;
        var requestId = sql.MayWrite ? options?.RequestId ?? client.Requests.NewRequestId() : null;
        var result = await client.RunAsync<SqlResults>(
            (store, terms, token) => store.ExecuteSqlAsync(database.Name, sql, options?.Bound ?? ReadBound.Strong, terms, token),
            database.Session, requestId, null, cancellation);
        return (RequestLoop.ValueOf(result, requestId).Items, result.Meta);
    }

    // A change of a schema waits for its job, such as the filling of an index.
    private static TimeSpan? TimeoutOf(SqlText sql, GeoClientOptions client) => !sql.MayChangeSchema ? null
        : client.Timeout > GeoClientOptions.AttemptTimeoutMax ? client.Timeout : GeoClientOptions.AttemptTimeoutMax;
}
