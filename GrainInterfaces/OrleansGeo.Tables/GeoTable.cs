using System.Linq.Expressions;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>
/// A table whose rows are objects of type <typeparamref name="TRow"/>. It is safe for concurrent use. Reads are strong by default. Calls
/// are retried, where that is safe, until <see cref="GeoClientOptions.Timeout"/>. All remaining failures are a <see cref="GeoException"/>.
/// </summary>
/// <typeparam name="TRow">A class or record whose public properties are the columns.</typeparam>
public sealed partial class GeoTable<TRow> : ITransactionTable
    where TRow : class
{
    // The local catalog of a node is enough to match a type with a table, even in a region that is cut off.
    private static readonly ReadBound s_known = ReadBound.BoundedStaleness(TimeSpan.FromDays(365));

    private readonly GeoClient _client;
    private readonly RowMap<TRow> _map;
    private readonly GeoSession? _session;
    private volatile TableFit<TRow>? _fit;

    internal GeoTable(GeoClient client, TableRef reference, RowMap<TRow> map, GeoSession? session) =>
        (_client, Reference, _map, _session) = (client, reference, map, session);

    /// <summary>The names of the database and the table.</summary>
    public TableRef Reference { get; }

    /// <summary>Reads a row by its key.</summary>
    /// <param name="key">The values of all primary key columns.</param>
    /// <param name="bound">The consistency; null for strong.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The row could not be read.</exception>
    public async Task<RowRead<TRow>> GetAsync(RowKey key, ReadBound? bound = null, CancellationToken cancellation = default)
    {
        await CheckAsync(cancellation);
        var result = await RunAsync<VersionedRow>(
            (store, options, token) => store.ReadRowAsync(Reference, key.Values, bound ?? ReadBound.Strong, options, token),
            null, null, cancellation);
        if (result.Error is { } error && !GeoException.IsAbsentRow(error))
        {
            throw Refused(error, result.Meta, null);
        }

        return ToRead(result.Value, result.Meta);
    }

    /// <summary>Reads many rows by their keys at one timestamp. The results are in the order of the keys.</summary>
    /// <exception cref="GeoException">The rows could not be read.</exception>
    public async Task<ImmutableArray<RowRead<TRow>>> GetManyAsync(
        IEnumerable<RowKey> keys, ReadBound? bound = null, CancellationToken cancellation = default)
    {
        var wanted = keys.Select(key => key.Values).ToImmutableArray();
        var (rows, meta) = await ReadAsync(
            (store, options, token) => store.ReadRowsAsync(Reference, wanted, bound ?? ReadBound.Strong, options, token), cancellation);
        return [.. rows.Items.Select(row => ToRead(row, meta))];
    }

    /// <summary>
    /// Creates a row. For null properties, including those of the key, the column's default is used. Throws
    /// <see cref="GeoConditionException"/> if a row with this key exists.
    /// </summary>
    /// <exception cref="GeoException">The write failed, or its outcome is unknown.</exception>
    public async Task<RowWritten<TRow>> InsertAsync(TRow row, WriteOptions? options = null, CancellationToken cancellation = default)
    {
        var fit = await FitAsync(cancellation);
        return await WriteAsync(WriteKind.Insert, fit.KeyOf(row), fit.ValuesOf(row, withNulls: false), options, cancellation);
    }

    /// <summary>
    /// Creates a row or replaces all its columns. A null property sets its column to null, and a column without a property gets its
    /// default. Use a patch to keep columns that the type does not have.
    /// </summary>
    /// <exception cref="GeoException">The write failed, or its outcome is unknown.</exception>
    public async Task<RowWritten<TRow>> PutAsync(TRow row, WriteOptions? options = null, CancellationToken cancellation = default)
    {
        var fit = await FitAsync(cancellation);
        return await WriteAsync(WriteKind.Put, fit.KeyOf(row), fit.ValuesOf(row, withNulls: true), options, cancellation);
    }

    /// <summary>Changes some columns of a row. Throws <see cref="GeoConditionException"/> if the row does not exist.</summary>
    /// <exception cref="GeoException">The write failed, or its outcome is unknown.</exception>
    public async Task<RowWritten<TRow>> PatchAsync(
        RowKey key, Patch<TRow> patch, WriteOptions? options = null, CancellationToken cancellation = default)
    {
        await CheckAsync(cancellation);
        return await WriteAsync(WriteKind.Merge, key.Values, patch.Values, options, cancellation);
    }

    /// <summary>Deletes a row. Throws <see cref="GeoConditionException"/> if the row does not exist.</summary>
    /// <exception cref="GeoException">The write failed, or its outcome is unknown.</exception>
    public async Task<RowWritten<TRow>> DeleteAsync(RowKey key, WriteOptions? options = null, CancellationToken cancellation = default)
    {
        await CheckAsync(cancellation);
        return await WriteAsync(WriteKind.Delete, key.Values, [], options, cancellation);
    }

    /// <summary>
    /// Adds to the current values of columns of a row. Throws <see cref="GeoConditionException"/> if the row does not exist, or a result
    /// does not fit its column.
    /// </summary>
    /// <exception cref="GeoException">The write failed, or its outcome is unknown.</exception>
    public async Task<RowWritten<TRow>> IncrementAsync(
        RowKey key, Increment<TRow> increment, WriteOptions? options = null, CancellationToken cancellation = default)
    {
        await CheckAsync(cancellation);
        return await WriteAsync(WriteKind.Increment, key.Values, increment.Values, options, cancellation);
    }

    /// <summary>
    /// Returns a scan of rows in key order at one timestamp; of all rows by default. No request is sent before it is enumerated.
    /// </summary>
    public TableScan<TRow> Scan(ScanQuery<TRow>? query = null, ReadBound? bound = null) =>
        new(this, query ?? new(), bound ?? ReadBound.Strong);

    /// <summary>Returns the rows that satisfy a predicate, which the nodes evaluate. No request is sent before they are read.</summary>
    /// <exception cref="GeoMappingException">The nodes cannot evaluate a part of the predicate. The message names it.</exception>
    public TableQuery<TRow> Where(Expression<Func<TRow, bool>> predicate) => new(this, new ScanQuery<TRow>().Where(predicate));

    /// <summary>Returns the change feed of the table. No request is sent before it is enumerated.</summary>
    /// <param name="start">Where the feed begins; null for the moment of its enumeration.</param>
    /// <param name="withBefore">Whether changes also have the row as it was before.</param>
    public ChangeFeed<TRow> Changes(ChangeStart? start = null, bool withBefore = false) =>
        new(this, _client, new(Reference.Database, Reference.Table, start ?? ChangeStart.Now, withBefore));

    /// <summary>Checks that the table exists and that the type matches it. Otherwise the first call does this.</summary>
    /// <exception cref="GeoMappingException">The type does not match the table.</exception>
    /// <exception cref="GeoException">The table does not exist, or no node could be reached.</exception>
    public async Task CheckAsync(CancellationToken cancellation = default) => await FitAsync(cancellation);

    internal async Task<TableInfo?> FindAsync(CancellationToken cancellation)
    {
        var result = await LookUpAsync(ReadBound.Strong, cancellation);
        return result.Error switch
        {
            null => result.Value,
            { Kind: GeoErrorKind.NotFound, Code: "table-not-found" } => null,
            { } error => throw GeoException.Of(error, result.Meta, null),
        };
    }

    /// <summary>Makes a read of the table, and throws if that fails.</summary>
    internal async Task<(TResult Value, ResponseMeta Meta)> ReadAsync<TResult>(
        RequestAttempt<TResult> attempt, CancellationToken cancellation)
        where TResult : class
    {
        await CheckAsync(cancellation);
        var result = await RunAsync(attempt, null, null, cancellation);
        if (!result.IsOk)
        {
            throw Refused(result.Error, result.Meta, null);
        }

        return (result.Value, result.Meta);
    }

    internal RowRead<TRow> ToRead(VersionedRow? row, ResponseMeta meta) =>
        row is null ? new(null, HlcTimestamp.Zero, meta) : new(_map.Read(row.Row), row.Version, meta);

    private async Task<RowWritten<TRow>> WriteAsync(
        WriteKind kind, ImmutableArray<Datum> key, ImmutableArray<KeyValuePair<string, Datum>> values, WriteOptions? options,
        CancellationToken cancellation)
    {
        var write = new RowWrite(kind, key, values, options?.Condition ?? Precondition.None);
        var requestId = options?.RequestId ?? _client.Requests.NewRequestId();
        var result = await RunAsync<WriteResult>(
            (store, terms, token) => store.WriteRowAsync(Reference, write, terms, token),
            requestId, written => written.Version, cancellation);
        if (result.Error is { } error)
        {
            throw Refused(error, result.Meta, requestId);
        }

        return new(
            result.Value!.Row is { } row ? _map.Read(row) : null, RowKey.OfValues(result.Value.Key), result.Value.Created,
            result.Value.Version, result.Meta);
    }

    private Task<GeoResult<TResult>> RunAsync<TResult>(
        RequestAttempt<TResult> attempt, string? requestId, Func<TResult, HlcTimestamp>? writtenAt, CancellationToken cancellation)
        where TResult : class => _client.RunAsync(attempt, _session, requestId, writtenAt, cancellation);

    internal async ValueTask<TableFit<TRow>> FitAsync(CancellationToken cancellation)
    {
        if (_fit is { } known)
        {
            return known;
        }

        var result = await LookUpAsync(s_known, cancellation);
        if (result.Error is { Kind: GeoErrorKind.NotFound })
        {
            result = await LookUpAsync(ReadBound.Strong, cancellation);
        }

        // The type may use former names and types, which a remote store sends only on request. Every such change raises the minimum.
        if (result.Value is { MinSchemaVersion: > 0 } changed && !TableFit<TRow>.HasColumns(_map, changed))
        {
            var history = await _client.Requests.RunAsync(
                (store, options, token) => store.GetTableHistoryAsync(Reference, s_known, options, token), null, null, cancellation);
            result = history.IsOk ? history : result;
        }

        return _fit = TableFit<TRow>.Of(_map, RequestLoop.ValueOf(result, null));
    }

    private Task<GeoResult<TableInfo>> LookUpAsync(ReadBound bound, CancellationToken cancellation) => _client.Requests.RunAsync(
        (store, options, token) => store.GetTableAsync(Reference, bound, options, token), null, null, cancellation);

    // After an invalid request, the definition of the table is read again: it may have been dropped and created again with other columns.
    private GeoException Refused(GeoError error, ResponseMeta meta, string? requestId)
    {
        var refused = GeoException.Of(error, meta, requestId);
        if (refused is GeoRequestException)
        {
            _fit = null;
        }

        return refused;
    }

    /// <summary>Returns the same table with another session. It keeps the result of the check of its type.</summary>
    internal GeoTable<TRow> InSession(GeoSession? session) => new(_client, Reference, _map, session) { _fit = _fit };

    void ITransactionTable.Forget() => _fit = null;
}
