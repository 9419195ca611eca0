using System.Buffers.Binary;
using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Computes what the successor of a table stores for a row. The result depends only on the row and its number, also for random values.
/// So the copy of a row that changes can be found and removed again. That does not hold for a user's function, so a table whose conversion
/// <see cref="NeedsSql"/> is closed first. Pure; one thread at a time may use it.
/// </summary>
internal sealed class RowConversion
{
    private readonly RowLayout _from;
    private readonly RowLayout _to;
    private readonly ImmutableArray<ColumnOrigin> _origins;
    private readonly ImmutableArray<byte> _salt;
    private readonly Func<Prng, EvaluationContext> _contextWith;
    private readonly Evaluator?[] _evaluators;
    private readonly (int Position, Expression Value)[] _calling;
    private readonly ImmutableArray<BoundCheck> _callingChecks;
    private readonly int[] _inputs;
    private readonly EvaluationContext? _sharedContext;
    private readonly bool _mayKeyCollide;
    private readonly RowIndex[] _mayCollide;

    /// <summary>Compiles the conversions.</summary>
    /// <param name="work">The tables.</param>
    /// <param name="salt">Random bytes, from which the random values of all rows follow.</param>
    /// <param name="contextWith">Returns the context of expressions, with the same time for each row.</param>
    public RowConversion(RowWork.Replace work, ImmutableArray<byte> salt, Func<Prng, EvaluationContext> contextWith)
    {
        (_from, _to, _origins) = (RowLayout.Of(work.Former), RowLayout.Of(work.Table), work.Origins);
        (_salt, _contextWith) = (salt, contextWith);
        Expression?[] expressions = [.. _origins.Select(static origin => origin.Conversion ?? DefaultOf(origin.Added))];
        _calling =
            [.. expressions.Index().Where(static one => one.Item?.NeedsSession() == true).Select(static one => (one.Index, one.Item!))];
        _callingChecks = [.. (_to.Constraints.Calling?.Checks ?? []).Where(IsNewOrConverted)];
        NeedsSql = _calling.Length > 0 || !_callingChecks.IsEmpty
            || work.Table.Spec.Columns.Where((_, position) => !HasValue(position)).Any(CallingRules.IsGenerated);
        var inputs = new SortedSet<int>();
        _evaluators = Array.ConvertAll(
            expressions, one => one is null ? null : ExpressionCompiler.Compile(one.NeedsSession() ? Constant.Null : one, Input));
        _inputs = [.. inputs];
        _sharedContext = Array.Exists(expressions, static one => one is { IsVolatile: true }) ? null : contextWith(new(0));
        _mayKeyCollide = _to.Regions is { FollowsFromKey: false } && !IsKnownUnique(IndexSpec.ElementsOf(work.Table.Spec.PrimaryKey));
        var acrossRegions = _to.Indexes.Where(static index => index is { Spec.Unique: true, IsUniqueInPartition: false });
        _mayCollide = [.. acrossRegions.Where(index => index.Spec.NullsNotDistinct || !IsKnownUnique(index.Spec.Columns))];

        int Input(int position)
        {
            inputs.Add(position);
            return position;
        }
    }

    /// <summary>True if a value or a check calls a function or reads the session, so that rows need <see cref="TryAddAsync"/>.</summary>
    public bool NeedsSql { get; }

    /// <summary>True if a new column has a sequence or is the hidden key, so that each row needs a number.</summary>
    public bool NeedsNumbers => _origins.Any(origin => origin.Added is { } added && (added.Sequence is not null || IsHiddenKey(added)));

    /// <summary>Returns the partition of the successor for a stored row of the table. The row keeps its region.</summary>
    public long PartitionFor(Key stored) => _to.Regions is null ? _to.Table.Id
        : _to.Table.PartitionIn(_from.Regions?.PartitionOf(stored).Region ?? _from.Table.HomeRegion)!.Id;

    /// <summary>Adds the inserts of a row and of its index entries. Returns null, or the reason why the row does not fit.</summary>
    /// <param name="row">The stored row.</param>
    /// <param name="number">The number of values that its sequences hand out before those of this row.</param>
    /// <param name="writes">Receives the inserts.</param>
    public GeoError? TryAdd(FoundValue row, long number, List<KeyWrite> writes)
    {
        var key = RowMapper.KeyOf(row.Key);
        Datum[] values;
        try
        {
            values = Convert(row, _from.Decode(key.AsSpan(), row.Key, row.Value), number);
        }
        catch (SqlException error)
        {
            return Fault(key, error.State, error.Message);
        }

        return TryAdd(row, values, writes);
    }

    /// <summary>Does the same for a conversion that <see cref="NeedsSql"/>.</summary>
    /// <exception cref="SqlException">An expression fails.</exception>
    public async ValueTask<GeoError?> TryAddAsync(FoundValue row, long number, List<KeyWrite> writes, TreeEvaluation sql)
    {
        var key = RowMapper.KeyOf(row.Key);
        var before = _from.Decode(key.AsSpan(), row.Key, row.Value);
        var values = Convert(row, before, number);
        foreach (var (position, value) in _calling)
        {
            values[position] = _to.Types[position].Store(await sql.EvaluateAsync(value, _from, before));
        }

        if (_to.Constraints.Calling is { } rules && await rules.CompleteAsync(values, sql, HasValue, _callingChecks) is { } violation)
        {
            return Fault(key, violation.State, $"it {violation.Description}");
        }

        return TryAdd(row, values, writes);
    }

    /// <summary>Returns the keys in other partitions that must be free for an insert of <c>TryAdd</c> to be unique.</summary>
    public IEnumerable<Key> RivalsOf(KeyWrite insert)
    {
        if ((!_mayKeyCollide && _mayCollide.Length == 0) || !TableKeys.TryDecodeRow(insert.Key.Span, out _, out var id, out var columns))
        {
            return [];
        }

        var mayCollide = id == TableKeys.PrimaryIndex ? _mayKeyCollide
            : Array.Find(_mayCollide, index => index.State.Id == id) is { } unique
                && (unique.Spec.NullsNotDistinct || !Array.Exists(columns, static value => value.IsNull));
        return mayCollide ? _to.Regions!.InAll(_to.Regions.NameOf(insert.Key)).Remove(insert.Key) : [];
    }

    /// <summary>Returns the error for a key of the successor that two rows need.</summary>
    public GeoError Duplicate(Key taken)
    {
        TableKeys.TryDecodeRow(taken.Span, out _, out var id, out var values);
        var (spec, index) = (_to.Table.Spec, _to.Indexes.FirstOrDefault(one => one.State.Id == id && one.Spec.Unique)?.Spec);
        return DraftServices.Violation(
            SqlStates.UniqueViolation,
            $"{(index is null ? $"the key {spec.KeyName()}" : $"the index {index.Name}")} must be unique, but two rows would have "
            + $"{Show(values)} in {string.Join(", ", index?.Columns ?? spec.PrimaryKey)}");
    }

    private static Expression? DefaultOf(ColumnSpec? added) =>
        added is { Sequence: null } && RowDefaults.IsGenerated(added) ? RowDefaults.Bind(added) : null;

    private static string Show(IEnumerable<Datum> values) =>
        string.Join('/', values.Select(static value => value.IsNull ? "null" : DatumText.Format(value)));

    private static GeoError Fault(ImmutableArray<Datum> key, string state, string why) =>
        DraftServices.Violation(state, $"the row {Show(key)} cannot be rewritten: {why}");

    private GeoError? TryAdd(FoundValue row, Datum[] values, List<KeyWrite> writes)
    {
        var key = RowMapper.KeyOf(row.Key);
        if (RowMapper.TryMapRow(_to, WriteKind.Insert, values, out _, out var write) is { } refused)
        {
            return Fault(key, refused.Facts?.GetValueOrDefault(SqlFacts.State) ?? SqlStates.LimitExceeded, refused.Detail);
        }

        var partition = PartitionFor(row.Key);
        write = _to.Regions is not { } regions ? write
            : write with { Key = regions.In(regions.Partitions.First(one => one.Id == partition), write.Key) };
        writes.Add(write);
        var stored = _to.Indexes.IsEmpty ? [] : _to.Decode(RowMapper.KeyOf(write.Key).AsSpan(), write.Key, write.Value.Span);
        foreach (var index in _to.Indexes)
        {
            if (index.TryNewEntry(stored, partition, out var found) is { } failure)
            {
                return Fault(key, failure.State, $"it {failure.Description}");
            }

            if (found is not { } entry)
            {
                continue;
            }

            if (entry.CheckSize(0, index) is not null)
            {
                return Fault(key, SqlStates.LimitExceeded, $"its entry in the index {index.Spec.Name} would be too large");
            }

            writes.Add(new(WriteKind.Insert, entry.Key, entry.Value, Precondition.None));
        }

        return null;
    }

    // As in PostgreSQL, a generated column keeps or converts its stored values. Its function may have been replaced since.
    private bool HasValue(int position) => _origins[position].Position >= 0;

    // As in PostgreSQL, other checks are not made again. One that reads the clock could fail for a row that once passed it.
    private bool IsNewOrConverted(BoundCheck check) => !check.Condition.ColumnIds().All(position => _origins[position].KeepsValues)
        || !_from.Table.Spec.Checks.Any(former => former.Name == check.Name && _to.Table.Spec.Checks.Contains(former));

    private Datum[] Convert(FoundValue row, Datum[] before, long number)
    {
        var (values, arguments) = (new Datum[_origins.Length], _inputs.Length == 0 ? [] : new SqlValue[before.Length]);
        var context = _sharedContext ?? _contextWith(new(BinaryPrimitives.ReadUInt64LittleEndian(RequestIds.Hash(NameOf(row)).AsSpan())));
        foreach (var position in _inputs)
        {
            arguments[position] = _from.Types[position].ToSql(before[position], context);
        }

        for (var i = 0; i < values.Length; i++)
        {
            values[i] = (_evaluators[i], _origins[i].Added) switch
            {
                ({ } evaluator, _) => _to.Types[i].Store(context.EvaluateBounded(evaluator, arguments)),
                (_, null) => before[_origins[i].Position],
                (_, { Sequence: not null } column) => ValueOf(column, number),
                (_, { } column) when IsHiddenKey(column) => _to.Types[i].Store(SqlValue.Uuid(RowIds.OfCopiedRow(number))),
                (_, { HasRandomUuid: true } column) => Datum.FromUuid(RowMapper.GeneratedUuid(NameOf(row), column.Name)),
                (_, var column) => column.Default ?? Datum.Null,
            };
        }

        return values;
    }

    private static Datum ValueOf(ColumnSpec column, long number)
    {
        var (value, limits) = (column.Sequence!.ValueAfter(number), SequenceCounter.LimitsOf(column));
        if (!limits.Cycles && !limits.Contain(value))
        {
            throw new SqlException(SqlStates.SequenceExhausted, $"the sequence of {column.Name} has reached its limit");
        }

        return Datum.FromInt64(limits.ValueAt(value, column.Sequence.Increment));
    }

    private bool IsHiddenKey(ColumnSpec column) => column is { Hidden: true, HasRandomUuid: true } && _to.Table.IsKey(column.Name);

    private byte[] NameOf(FoundValue row) => [.. _salt, .. row.Key.Span];

    // True if the table has kept these values unique across its partitions, or if one of them is a new random UUID.
    private bool IsKnownUnique(ImmutableArray<string> elements)
    {
        // An expression has the same values only if its columns do, so it counts for nothing.
        elements = elements.RemoveAll(IndexSpec.IsExpression);
        ColumnOrigin[] origins = [.. elements.Select(element => _origins[_to.PositionOf(IndexSpec.ColumnOf(element))])];
        var unique = _from.Indexes.Where(static index => index.IsKey).Select(static index => index.Spec.Columns);
        return Array.Exists(origins, static origin => origin.Added is { HasRandomUuid: true })
            || (Array.TrueForAll(origins, static origin => origin.KeepsValues)
                && unique.Append(IndexSpec.ElementsOf(_from.Table.Spec.PrimaryKey)).Any(columns => columns.All(elements.Contains)));
    }
}
