using System.Linq.Expressions;
using OrleansGeo.Tables.Mapping;
using OrleansGeo.Tables.Predicates;

namespace OrleansGeo.Tables;

/// <summary>A table as transactions use it.</summary>
internal interface ITransactionTable
{
    TableRef Reference { get; }

    /// <summary>Checks that the row type matches the table.</summary>
    Task CheckAsync(CancellationToken cancellation = default);

    /// <summary>Makes the next call check again.</summary>
    void Forget();
}

/// <summary>
/// The reads, conditions and writes of a transaction, for any tables of its database. Reads and conditions see the rows as they are before
/// the writes. Each row can be written only once. No request is sent before all steps are added.
/// </summary>
public sealed class TransactionSteps
{
    private readonly string _database;
    private readonly ImmutableArray<TransactionRead>.Builder _reads = ImmutableArray.CreateBuilder<TransactionRead>();
    private readonly ImmutableArray<TransactionCondition>.Builder _conditions = ImmutableArray.CreateBuilder<TransactionCondition>();
    private readonly List<Func<CancellationToken, ValueTask<TransactionWrite>>> _writes = [];
    private readonly HashSet<ITransactionTable> _tables = [];

    internal TransactionSteps(string database) => _database = database;

    internal IEnumerable<ITransactionTable> Tables => _tables;

    /// <summary>Reads a row, which <see cref="TransactionDone.Read"/> returns afterwards.</summary>
    public TransactionSteps Read<TRow>(GeoTable<TRow> table, RowKey key)
        where TRow : class
    {
        _reads.Add(new(NameOf(table), key.Values));
        return this;
    }

    /// <summary>
    /// Requires that a comparison of the property's column with a value is true. It is false if the row does not exist or the column is
    /// null.
    /// </summary>
    /// <exception cref="GeoMappingException">The lambda does not name a column, or the value does not have its type.</exception>
    public TransactionSteps Require<TRow, TValue>(
        GeoTable<TRow> table, RowKey key, Expression<Func<TRow, TValue>> property, ScanOperator comparison, TValue literal)
        where TRow : class => Require(table, key, row => row.Compare(property, comparison, literal));

    /// <summary>Requires that the row exists and satisfies a condition.</summary>
    /// <exception cref="GeoMappingException">A lambda does not name a column, or a literal does not have its type.</exception>
    public TransactionSteps Require<TRow>(GeoTable<TRow> table, RowKey key, Func<ConditionBuilder<TRow>, ScanCondition> condition)
        where TRow : class => Add(new TransactionCondition.Field(NameOf(table), key.Values, condition(new())));

    /// <summary>Requires that the row exists and satisfies a predicate: <c>order => order.Total >= 5</c>.</summary>
    /// <exception cref="GeoMappingException">The nodes cannot evaluate a part of the predicate. The message names it.</exception>
    public TransactionSteps Require<TRow>(GeoTable<TRow> table, RowKey key, Expression<Func<TRow, bool>> predicate)
        where TRow : class =>
        Add(new TransactionCondition.Field(NameOf(table), key.Values, PredicateTranslator<TRow>.Translate(predicate)));

    /// <summary>Requires that no other program has taken a lock of this database, so that a former holder cannot write.</summary>
    public TransactionSteps RequireLock(GeoLock held) => held.Require(this);

    /// <summary>Requires that the row exists.</summary>
    public TransactionSteps RequireExists<TRow>(GeoTable<TRow> table, RowKey key)
        where TRow : class => Add(new TransactionCondition.Existence(NameOf(table), key.Values, true));

    /// <summary>Requires that the row does not exist.</summary>
    public TransactionSteps RequireAbsent<TRow>(GeoTable<TRow> table, RowKey key)
        where TRow : class => Add(new TransactionCondition.Existence(NameOf(table), key.Values, false));

    /// <summary>
    /// Requires that the row has this version, as returned by an earlier read or write, so that it has not changed since.
    /// </summary>
    public TransactionSteps RequireVersion<TRow>(GeoTable<TRow> table, RowKey key, HlcTimestamp version)
        where TRow : class => Add(new TransactionCondition.VersionIs(NameOf(table), key.Values, version));

    /// <summary>Creates a row, like <see cref="GeoTable{TRow}.InsertAsync"/>.</summary>
    public TransactionSteps Insert<TRow>(GeoTable<TRow> table, TRow row)
        where TRow : class => Write(table, WriteKind.Insert, fit => (fit.KeyOf(row), fit.ValuesOf(row, withNulls: false)));

    /// <summary>Creates a row or replaces all its columns, like <see cref="GeoTable{TRow}.PutAsync"/>.</summary>
    public TransactionSteps Put<TRow>(GeoTable<TRow> table, TRow row)
        where TRow : class => Write(table, WriteKind.Put, fit => (fit.KeyOf(row), fit.ValuesOf(row, withNulls: true)));

    /// <summary>Changes some columns of a row, which must exist.</summary>
    public TransactionSteps Patch<TRow>(GeoTable<TRow> table, RowKey key, Patch<TRow> patch)
        where TRow : class => Write(table, WriteKind.Merge, _ => (key.Values, patch.Values));

    /// <summary>Deletes a row, which must exist.</summary>
    public TransactionSteps Delete<TRow>(GeoTable<TRow> table, RowKey key)
        where TRow : class => Write(table, WriteKind.Delete, _ => (key.Values, []));

    /// <summary>Adds to columns of a row, which must exist.</summary>
    public TransactionSteps Increment<TRow>(GeoTable<TRow> table, RowKey key, Increment<TRow> increment)
        where TRow : class => Write(table, WriteKind.Increment, _ => (key.Values, increment.Values));

    /// <summary>Adds to one column of a row, which must exist.</summary>
    /// <exception cref="GeoMappingException">The lambda does not name a numeric column.</exception>
    public TransactionSteps Increment<TRow, TValue>(
        GeoTable<TRow> table, RowKey key, Expression<Func<TRow, TValue>> property, TValue by)
        where TRow : class => Increment(table, key, new Increment<TRow>().By(property, by));

    internal async Task<TransactionRequest> BuildAsync(TransactionIsolation isolation, CancellationToken cancellation)
    {
        foreach (var table in _tables)
        {
            await table.CheckAsync(cancellation);
        }

        var writes = ImmutableArray.CreateBuilder<TransactionWrite>(_writes.Count);
        foreach (var write in _writes)
        {
            writes.Add(await write(cancellation));
        }

        return new(isolation, _reads.ToImmutable(), _conditions.ToImmutable(), writes.MoveToImmutable());
    }

    private TransactionSteps Add(TransactionCondition condition)
    {
        _conditions.Add(condition);
        return this;
    }

    private TransactionSteps Write<TRow>(
        GeoTable<TRow> table, WriteKind kind,
        Func<TableFit<TRow>, (ImmutableArray<Datum> Key, ImmutableArray<KeyValuePair<string, Datum>> Values)> parts)
        where TRow : class
    {
        var name = NameOf(table);
        _writes.Add(async cancellation =>
        {
            var (key, values) = parts(await table.FitAsync(cancellation));
            return new(name, new(kind, key, values, Precondition.None));
        });
        return this;
    }

    private string NameOf<TRow>(GeoTable<TRow> table)
        where TRow : class
    {
        var reference = table.Reference;
        if (!string.Equals(reference.Database, _database, StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"a transaction of the database {_database} cannot use the table {reference.Table} of the database {reference.Database}",
                nameof(table));
        }

        _tables.Add(table);
        return reference.Table;
    }
}

/// <summary>The options of a one-shot transaction.</summary>
public sealed record TransactionOptions
{
    /// <summary>The isolation from concurrent transactions.</summary>
    public TransactionIsolation Isolation { get; init; } = TransactionIsolation.Serializable;

    /// <summary>The id of the transaction, like <see cref="WriteOptions.RequestId"/>.</summary>
    public string? RequestId { get; init; }
}

/// <summary>The options of an open transaction.</summary>
public sealed record OpenOptions
{
    /// <summary>The isolation from concurrent transactions.</summary>
    public TransactionIsolation Isolation { get; init; } = TransactionIsolation.Serializable;

    /// <summary>True if the transaction only reads.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>Reads the rows as of this timestamp, from a nearby replica if possible, and allows no writes.</summary>
    public HlcTimestamp? AsOf { get; init; }

    /// <summary>How long the transaction may be idle before it ends; null for <see cref="GeoLimits.IdleTimeoutDefault"/>.</summary>
    public TimeSpan? IdleTimeout { get; init; }

    internal TransactionBegin ToBegin() => new(Isolation, ReadOnly, AsOf, IdleTimeout);
}

/// <summary>A row that a transaction wrote.</summary>
/// <param name="Key">The key, with default values filled in.</param>
/// <param name="Created">True if the row did not exist before.</param>
public readonly record struct RowChange(RowKey Key, bool Created);

/// <summary>The result of a transaction.</summary>
public sealed class TransactionDone
{
    private readonly TransactionRequest _request;
    private readonly TransactionResult _result;

    internal TransactionDone(TransactionRequest request, TransactionResult result, ResponseMeta meta)
    {
        (_request, _result, Meta) = (request, result, meta);
        Writes = [.. result.Writes.Select(written => new RowChange(RowKey.OfValues(written.Key), written.Created))];
    }

    /// <summary>The timestamp of the transaction, which is the version of all rows that it wrote.</summary>
    public HlcTimestamp CommitTimestamp => _result.CommitTimestamp;

    /// <summary>The rows that were written, in the order of the steps.</summary>
    public ImmutableArray<RowChange> Writes { get; }

    /// <summary>The cost of the transaction.</summary>
    public ResponseMeta Meta { get; }

    /// <summary>The number of round trips between regions, over all attempts.</summary>
    public int RoundTrips => Meta.RoundTrips;

    /// <summary>Returns a row that the transaction read, as it was before the writes.</summary>
    /// <exception cref="ArgumentException">The transaction did not read this row.</exception>
    /// <exception cref="GeoMappingException">A value does not fit the row type.</exception>
    public RowRead<TRow> Read<TRow>(GeoTable<TRow> table, RowKey key)
        where TRow : class
    {
        for (var i = 0; i < _request.Reads.Length; i++)
        {
            var (name, values) = _request.Reads[i];
            if (string.Equals(name, table.Reference.Table, StringComparison.Ordinal) && values.AsSpan().SequenceEqual(key.Values.AsSpan()))
            {
                return table.ToRead(_result.Reads[i], Meta);
            }
        }

        throw new ArgumentException($"the transaction did not read the row {key} of {table.Reference.Table}", nameof(key));
    }
}
