using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Optimizing;

namespace OrleansGeo.Localities;

/// <summary>The entry of a row in an index.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Value">The columns of the row that are not in the key.</param>
/// <param name="IsSole">Whether no other row may have the same entry, in any partition.</param>
internal readonly record struct IndexEntry(Key Key, byte[] Value, bool IsSole)
{
    /// <summary>Returns the refusal of a write that would create this entry if the entry is too large, else null.</summary>
    /// <param name="position">The position of the write.</param>
    /// <param name="index">The index.</param>
    public RangeOutcome.Refused? CheckSize(int position, RowIndex index) =>
        Key.Length > GeoLimits.KeyBytesMax ? new(position, RefusalReason.TooLarge, HlcTimestamp.Zero) { Index = index.State.Id }

        // The entry holds columns of the row and its key. Clients treat it as a row that is too large.
        : Value.Length > RowLimit.BytesMax ? new(position, RefusalReason.TooLarge, HlcTimestamp.Zero)
        : null;
}

/// <summary>
/// A secondary index of a table. Computes the entry of a row, and decodes what an entry contains of its row.
/// <para>
/// Entries are stored next to the rows, in the same partition, under the id of the index. The key of an entry has the values of the index's
/// columns, followed by the rest of the row's key. In a unique index, the rest is in the value instead, unless one of the columns is null.
/// So equal values have the same entry, and null is equal to nothing, unless the index says that nulls are not distinct. Pure.
/// </para>
/// <para>
/// For <c>lower(column)</c>, the key has the folded text, for <c>lowercase(column)</c> and citext the text in lower case, and for a
/// nondeterministic collation its sort key. The entry then does not contain the column itself, unless it is in the row's key or is stored.
/// The same holds for the columns of an expression. A row for which the predicate is not true has no entry. See docs/adr/0071.
/// </para>
/// </summary>
internal sealed class RowIndex
{
    /// <summary>Test builds only: a write that changes only columns of a predicate or expression leaves the entry alone.</summary>
    public const string BugIgnoresInputs = "indexes.ignores-inputs";

    private readonly RowLayout _layout;
    private readonly int[] _columns;
    private readonly int[] _inputs;
    private readonly bool[] _isDerived;
    private readonly bool _isComputed;
    private readonly int[] _restOfKey;
    private readonly int[] _spelled;
    private readonly int[] _values;
    private readonly int[] _valueIds;
    private readonly bool[] _contains;

    internal RowIndex(RowLayout layout, IndexSpec spec, IndexState state)
    {
        (_layout, Spec, State) = (layout, spec, state);
        _columns = [.. spec.Columns.Select(one => IndexSpec.IsExpression(one) ? -1 : layout.PositionOf(IndexSpec.ColumnOf(one)))];
        _inputs = [.. _columns.Where(static position => position >= 0).Union(spec.Inputs.Select(layout.PositionOf))];
        _isDerived = [.. spec.Columns.Select((one, i) => _columns[i] < 0 || IndexSpec.IsLower(one) || TypeAt(i).Sql.HasLooseEquality)];
        _isComputed = spec.IsComputed;
        Orders = [.. spec.Orders.Select(static order => new PartOrder(order.IsDescending, HasNullsLast: !order.HasNullsFirst))];
        int[] exact = [.. _columns.Where((_, i) => !_isDerived[i])];
        _restOfKey = [.. layout.KeyPositions.Except(exact)];
        var storing = spec.Storing.Select(layout.PositionOf);

        // Keys drop the spelling of values, such as trailing zeros. So the value of the entry contains those that its key changes.
        var spelledKey = layout.SpelledKeyPositions.Where(position => !spec.Unique || exact.Contains(position));
        _spelled = [.. _columns.Except(layout.KeyPositions).Where(at => at >= 0 && KeepsSpelling(layout.Types[at])), .. spelledKey];

        // Ids ascend with positions, as the row codec requires.
        _values = [.. (spec.Unique ? _restOfKey.Concat(storing) : storing).Union(_spelled).Order()];
        _valueIds = [.. _values.Select(position => layout.Table.ColumnIds[position])];
        _contains = new bool[layout.Table.Spec.Columns.Length];
        foreach (var position in exact.Concat(_restOfKey).Concat(_values))
        {
            _contains[position] = true;
        }

        // If the values determine the partition of the row, or the row itself, they have to be compared only there.
        IsUniqueInPartition = layout.Regions is not { } regions || _restOfKey.Length == 0
            || (regions.FollowsFrom(exact) && !regions.Partitions.Any(layout.Table.SharesRegion));
        ExactPositions = exact;
        IsUniqueInTenant = !spec.NullsNotDistinct && TenantKeys.AreInOneRegion(layout.Table, exact);
    }

    /// <summary>The definition of the index.</summary>
    public IndexSpec Spec { get; }

    /// <summary>The columns in which rows with equal entries have equal stored values.</summary>
    public int[] ExactPositions { get; }

    /// <summary>The state of the index.</summary>
    public IndexState State { get; }

    /// <summary>The order of each part in the keys; empty if all have the default.</summary>
    public ImmutableArray<PartOrder> Orders { get; }

    /// <summary>Its predicate and expressions. They are bound at the first use.</summary>
    public IndexExpressions Expressions => field ??= new(Spec, _layout.Table.Spec);

    /// <summary>True if the entry of one row can take milliseconds. Several rows must then be indexed beside the node's thread.</summary>
    public bool IsCostly => _isComputed && Expressions.AreCostly;

    /// <summary>True if it is unique in all rows and has no expression, so that a foreign key could refer to it.</summary>
    public bool IsKey => Spec.Unique && !_isComputed;

    /// <summary>True when values that are unique in each partition are unique in the whole table.</summary>
    public bool IsUniqueInPartition { get; }

    /// <summary>True if the same holds for rows that are with their parents. A row that moves there must be checked again.</summary>
    public bool IsUniqueInTenant { get; }

    /// <summary>The position of the column of each value that the key of every entry has; -1 for a derived value.</summary>
    public int[] KeyPositions => [.. _columns.Select((position, i) => _isDerived[i] ? -1 : position), .. Spec.Unique ? [] : _restOfKey];

    /// <summary>The error for all uses of the index if this node would compute other keys than it has; otherwise null.</summary>
    public GeoError? Refusal => _columns.Select((_, i) => KeyCollationAt(i)?.KeyRefusal).FirstOrDefault(static why => why is not null)
        is { } reason
            ? new GeoError(GeoErrorKind.Unprocessable, "wrong-collation", $"the index {Spec.Name} cannot be used, because {reason}")
                .WithState(SqlStates.WrongObjectState)
            : null;

    /// <summary>True when the column at a position decides the key of an entry, or whether there is one.</summary>
    public bool HasColumn(int position) =>
        Array.IndexOf(_isComputed && PlantedBug.Is(BugIgnoresInputs) ? _columns : _inputs, position) >= 0;

    /// <summary>True if each row has an entry in which the columns at some positions are not null.</summary>
    public bool HasAllRowsWith(int[] positions) => Spec.Predicate is null
        || new Implication(positions.Select(at => new Not(new IsNull(new ColumnRef(at, _layout.Types[at].Sql)))))
            .Proves(Expressions.Predicate!.Bound);

    public PartOrder OrderAt(int part) => part < Orders.Length ? Orders[part] : default;

    /// <summary>Returns the type in which a part is stored, or sought if it is a folded text.</summary>
    public StoredType TypeAt(int part) => _columns[part] < 0 ? Expressions.Types[part]! : _layout.Types[_columns[part]];

    /// <summary>Returns the bytes that all entries with these first values share. Each must have its form in a key.</summary>
    public Key KeyWith(long partition, ReadOnlySpan<Datum> values) => TableKeys.Entry(partition, State.Id, values, Orders.AsSpan());

    /// <summary>True when an entry contains the column at a position.</summary>
    public bool Holds(int position) => _contains[position] || position == _layout.Regions?.Position;

    /// <summary>Computes the entry that a write or a build gives to a row. Returns null, or the reason why the row is refused.</summary>
    /// <param name="row">The row, by position.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="entry">The entry; null if the row has none.</param>
    public RowViolation? TryNewEntry(ReadOnlySpan<Datum> row, long partition, out IndexEntry? entry) =>
        TryEntry(row, partition, CompiledCheck.WorkBytesMax, out entry);

    /// <summary>Does the same for a stored row.</summary>
    public RowViolation? TryNewEntry(FoundValue row, out IndexEntry? entry) =>
        TryNewEntry(_layout.Decode(row), TableKeys.TableOf(row.Key.Span), out entry);

    /// <summary>
    /// Returns the entry of an existing row, given by position, in a partition; null if it has none. An expression can fail only for a row
    /// written before an index that is still being built. Such a row has no entry.
    /// </summary>
    public IndexEntry? EntryOf(ReadOnlySpan<Datum> row, long partition) =>
        TryEntry(row, partition, IndexExpressions.StoredWorkBytesMax, out var entry) is null ? entry : null;

    /// <summary>Does the same for a stored row.</summary>
    public IndexEntry? EntryOf(FoundValue row) => EntryOf(_layout.Decode(row), TableKeys.TableOf(row.Key.Span));

    /// <summary>Returns all places where a row with the same values may have its entry, including the place of this entry.</summary>
    public ImmutableArray<Key> PlacesOf(IndexEntry entry) => entry.IsSole && !IsUniqueInPartition && _layout.Regions is { } regions
        ? regions.InAll(regions.NameOf(entry.Key)) : [entry.Key];

    /// <summary>Returns what an entry contains of its row, by position; null for other columns.</summary>
    public Datum[] Decode(Key entry, ReadOnlySpan<byte> value)
    {
        var isEntry = TableKeys.TryDecodeRow(entry.Span, out _, out var index, out var key);
        Invariant.Holds(isEntry && index == State.Id);
        var row = new Datum[_contains.Length];
        for (var i = 0; i < key.Length; i++)
        {
            if (i >= _columns.Length || !_isDerived[i])
            {
                row[i < _columns.Length ? _columns[i] : _restOfKey[i - _columns.Length]] = key[i];
            }
        }

        var stored = RowCodec.DecodeColumns(value, _valueIds);
        for (var i = 0; i < stored.Length; i++)
        {
            row[_values[i]] = stored[i].IsNull ? row[_values[i]] : stored[i];
        }

        if (_layout.Regions is { Position: >= 0 } regions)
        {
            row[regions.Position] = Datum.FromString(regions.PartitionOf(entry).Region);
        }

        return row;
    }

    /// <summary>Returns the stored key of the row of an entry.</summary>
    public Key RowOf(Key entry, ReadOnlySpan<byte> value) => RowOf(entry.Span, value);

    /// <summary>Does the same for the bytes of a key.</summary>
    public Key RowOf(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> value)
    {
        if (!Spec.Unique && _restOfKey.Length == _layout.KeyPositions.Length)
        {
            return TableKeys.RowOfEntry(entry, State.Id, _columns.Length, _restOfKey.Length);
        }

        var key = new Key(entry.ToArray());
        return RowOf(key, Decode(key, value));
    }

    /// <summary>Does the same for a decoded entry.</summary>
    public Key RowOf(Key entry, ReadOnlySpan<Datum> row) =>
        TableKeys.Row(TableKeys.TableOf(entry.Span), TableKeys.PrimaryIndex, _layout.KeyOf(row).AsSpan());

    /// <summary>Returns the key of the row of an entry.</summary>
    public ImmutableArray<Datum> KeyOf(Key entry, ReadOnlySpan<byte> value) => _layout.KeyOf(Decode(entry, value));

    /// <summary>
    /// True when a write may change the entry of its row. While the index is being filled, every write creates the entry. So the backfill
    /// need not create one for a row that is written, however often that happens.
    /// </summary>
    public bool IsTouchedBy(RowWrite write)
    {
        if (write.Kind is not (WriteKind.Merge or WriteKind.Increment) || State.Phase == IndexPhase.Filling)
        {
            return true;
        }

        foreach (var (name, _) in write.Values)
        {
            if (_layout.PositionOf(name) is >= 0 and var position && (_contains[position] || HasColumn(position)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns the bytes that all entries with these first values share, in the partition whose keys identify rows. The error is null when
    /// the values are valid.
    /// </summary>
    /// <param name="values">The values.</param>
    /// <param name="field">The field of the request that has them.</param>
    /// <param name="prefix">The bytes.</param>
    /// <param name="knowsIndex">See <see cref="ScanRequest.KnowsIndex"/>.</param>
    public GeoError? TryPrefix(ImmutableArray<Datum> values, string field, out Key prefix, bool knowsIndex = false)
    {
        prefix = default;
        if (_layout.IndexRefusal is not null && Refusal is { } refused)
        {
            return refused;
        }

        if (values.Length > _columns.Length)
        {
            return new(
                GeoErrorKind.Unprocessable,
                "wrong-key-length",
                $"the index {Spec.Name} has {_columns.Length} columns ({string.Join(", ", Spec.Columns)}), not {values.Length}",
                field);
        }

        var key = new Datum[values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            if (_columns[i] < 0 || (knowsIndex && IndexSpec.IsLowerCase(Spec.Columns[i])))
            {
                key[i] = values[i];
                continue;
            }

            var column = _layout.Column(_columns[i]);
            if (!values[i].IsNull && !_layout.Accepts(_columns[i], values[i].Type))
            {
                return new(
                    GeoErrorKind.Unprocessable, "wrong-type", $"the column {column.Name} holds {DatumText.Expected(column.Type)}", field);
            }

            if (_layout.CheckBound(_columns[i], values[i], field) is { } invalid)
            {
                return invalid;
            }

            key[i] = InKey(_layout.Types[_columns[i]].AsLiteral(DatumWidening.To(column.Type, values[i])), i);
        }

        prefix = KeyWith(_layout.Table.Id, key);
        return RowMapper.CheckSize(prefix, field);
    }

    private static bool KeepsSpelling(StoredType type) =>
        type is { Storage: DatumType.Decimal } or { IsDeclared: true, HasSpellings: true };

    private RowViolation? TryEntry(ReadOnlySpan<Datum> row, long partition, long workBytesMax, out IndexEntry? entry)
    {
        entry = null;
        try
        {
            var inputs = _isComputed ? new CheckInputs(row.Length, workBytesMax) : null;
            if (inputs is null || Expressions.Predicate?.Evaluate(row, inputs) is null or { IsNull: false, IsTrue: true })
            {
                entry = CreateEntry(row, partition, inputs);
            }

            return null;
        }
        catch (SqlException error) when (_isComputed)
        {
            return RowViolation.OfIndex(Spec.Name, error);
        }
    }

    private IndexEntry CreateEntry(ReadOnlySpan<Datum> row, long partition, CheckInputs? inputs)
    {
        var isSole = Spec.Unique;
        var key = new Datum[_columns.Length + _restOfKey.Length];
        for (var i = 0; i < _columns.Length; i++)
        {
            key[i] = _columns[i] < 0 ? TypeAt(i).Store(Expressions.Parts[i]!.Evaluate(row, inputs!)) : InKey(row[_columns[i]], i);
            isSole &= !key[i].IsNull || Spec.NullsNotDistinct;
        }

        for (var i = 0; i < _restOfKey.Length; i++)
        {
            key[_columns.Length + i] = row[_restOfKey[i]];
        }

        var values = new ColumnValue[_values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var value = row[_values[i]];
            var isInKey = Array.IndexOf(_spelled, _values[i]) >= 0 && !value.IsChangedByKey;
            values[i] = new(_valueIds[i], isInKey ? Datum.Null : value);
        }

        return new(KeyWith(partition, isSole ? key.AsSpan(0, _columns.Length) : key), RowCodec.Encode(values), isSole);
    }

    private Collation? KeyCollationAt(int column) =>
        _columns[column] >= 0 && _layout.Types[_columns[column]].Sql.Collation is { IsDeterministic: false } collation ? collation : null;

    private Datum InKey(Datum value, int column) => _isDerived[column] && !value.IsNull ? Folded(value.AsString(), column) : value;

    private Datum Folded(string text, int column) => KeyCollationAt(column) is { } collation ? Datum.FromBytes(collation.KeyOf(text))
        : !IndexSpec.IsLower(Spec.Columns[column]) ? Datum.FromString(CitextBehavior.KeyOf(text))
        : Datum.FromString(IndexSpec.IsLowerCase(Spec.Columns[column]) ? LowerCase.Of(text) : CaseFolding.Fold(text));
}
