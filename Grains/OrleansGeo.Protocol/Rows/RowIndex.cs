using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>The entry of a row in an index.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Value">The columns of the row that are not in the key.</param>
/// <param name="IsSole">Whether no other row may have the same entry, in any partition.</param>
internal readonly record struct IndexEntry(Key Key, byte[] Value, bool IsSole)
{
    /// <summary>Returns the refusal of a write that would create this entry if the entry is too large, else null.</summary>
    /// <param name="position">The position of the write.</param>
    /// <param name="index">The id of the index.</param>
    public RangeOutcome.Refused? CheckSize(int position, long index) =>
        Key.Length > GeoLimits.KeyBytesMax ? new(position, RefusalReason.TooLarge, HlcTimestamp.Zero) { Index = index }

        // The entry holds columns of the row and its key. Clients treat it as a row that is too large.
        : Value.Length > GeoLimits.RowBytesMax ? new(position, RefusalReason.TooLarge, HlcTimestamp.Zero)
        : null;
}

/// <summary>
/// A secondary index of a table. Computes the entry of a row, and decodes what an entry contains of its row.
/// <para>
/// Entries are stored next to the rows, in the same partition, under the id of the index. The key of an entry has the values of the index's
/// columns, followed by the rest of the row's key. In a unique index, the rest is in the value instead, unless one of the columns is null.
/// So equal values have the same entry, and null is equal to nothing. Pure.
/// </para>
/// <para>
/// For <c>lower(column)</c>, the key has the folded text, for <c>lowercase(column)</c> the text in lower case, and for a collation that is
/// not deterministic its sort key. The entry then does not contain the column itself, unless that is also in the row's key or is stored.
/// </para>
/// </summary>
internal sealed class RowIndex
{
    private readonly RowLayout _layout;
    private readonly int[] _columns;
    private readonly bool[] _isFolded;
    private readonly int[] _restOfKey;
    private readonly int[] _spelled;
    private readonly int[] _values;
    private readonly int[] _valueIds;
    private readonly bool[] _contains;

    internal RowIndex(RowLayout layout, IndexSpec spec, IndexState state)
    {
        (_layout, Spec, State) = (layout, spec, state);
        _columns = [.. spec.ColumnNames().Select(layout.PositionOf)];
        _isFolded = [.. spec.Columns.Select((element, i) => IndexSpec.IsLower(element) || KeyCollationAt(i) is not null)];
        int[] exact = [.. _columns.Where((_, i) => !_isFolded[i])];
        _restOfKey = [.. layout.KeyPositions.Except(exact)];
        var storing = spec.Storing.Select(layout.PositionOf);

        // Keys drop the spelling of values, such as trailing zeros. So the value of the entry contains those that its key changes.
        var spelledKey = layout.SpelledKeyPositions.Where(position => !spec.Unique || exact.Contains(position));
        _spelled = [.. _columns.Except(layout.KeyPositions).Where(position => KeepsSpelling(layout.Types[position])), .. spelledKey];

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
    }

    /// <summary>The definition of the index.</summary>
    public IndexSpec Spec { get; }

    /// <summary>The state of the index.</summary>
    public IndexState State { get; }

    /// <summary>True when values that are unique in each partition are unique in the whole table.</summary>
    public bool IsUniqueInPartition { get; }

    /// <summary>The position of the column of each value that the key of every entry has; -1 for a folded text.</summary>
    public int[] KeyPositions => [.. _columns.Select((position, i) => _isFolded[i] ? -1 : position), .. Spec.Unique ? [] : _restOfKey];

    /// <summary>The error for all uses of the index if this node would compute other keys than it has; otherwise null.</summary>
    public GeoError? Refusal => _columns.Select((_, i) => KeyCollationAt(i)?.KeyRefusal).FirstOrDefault(static why => why is not null)
        is { } reason
            ? new GeoError(GeoErrorKind.Unprocessable, "wrong-collation", $"the index {Spec.Name} cannot be used, because {reason}")
                .WithState(SqlStates.WrongObjectState)
            : null;

    /// <summary>True when the index is defined on the column at a position.</summary>
    public bool HasColumn(int position) => Array.IndexOf(_columns, position) >= 0;

    /// <summary>True when an entry contains the column at a position.</summary>
    public bool Holds(int position) => _contains[position] || position == _layout.Regions?.Position;

    /// <summary>Returns the entry of a row, given by position, in a partition.</summary>
    public IndexEntry EntryOf(ReadOnlySpan<Datum> row, long partition)
    {
        var isSole = Spec.Unique;
        var key = new Datum[_columns.Length + _restOfKey.Length];
        for (var i = 0; i < _columns.Length; i++)
        {
            key[i] = InKey(row[_columns[i]], i);
            isSole &= !key[i].IsNull;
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

        var columns = isSole ? key.AsSpan(0, _columns.Length) : key;
        return new(TableKeys.Row(partition, State.Id, columns), RowCodec.Encode(values), isSole);
    }

    /// <summary>Returns the entry of a stored row.</summary>
    public IndexEntry EntryOf(FoundValue row) => EntryOf(
        _layout.Decode(RowMapper.KeyOf(row.Key).AsSpan(), row.Key, row.Value), TableKeys.TableOf(row.Key.Span));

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
            if (i >= _columns.Length || !_isFolded[i])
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

    /// <summary>Returns the stored key of the row of an entry, given the decoded entry.</summary>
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
            if (_layout.PositionOf(name) is >= 0 and var position && (_contains[position] || _columns.AsSpan().Contains(position)))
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
    public GeoError? TryPrefix(ImmutableArray<Datum> values, string field, out Key prefix)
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

        for (var i = 0; i < values.Length; i++)
        {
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
        }

        var widened = values.Select((value, i) =>
            _layout.Types[_columns[i]].AsLiteral(DatumWidening.To(_layout.Column(_columns[i]).Type, value)));
        prefix = TableKeys.Row(_layout.Table.Id, State.Id, [.. widened.Select(InKey)]);
        return RowMapper.CheckSize(prefix, field);
    }

    private static bool KeepsSpelling(StoredType type) =>
        type is { Storage: DatumType.Decimal } or { IsDeclared: true, HasSpellings: true };

    private Collation? KeyCollationAt(int column) =>
        _layout.Types[_columns[column]].Sql.Collation is { IsDeterministic: false } collation ? collation : null;

    private Datum InKey(Datum value, int column) => _isFolded[column] && !value.IsNull ? Folded(value.AsString(), column) : value;

    private Datum Folded(string text, int column) => KeyCollationAt(column) is { } collation ? Datum.FromBytes(collation.KeyOf(text))
        : Datum.FromString(IndexSpec.IsLowerCase(Spec.Columns[column]) ? LowerCase.Of(text) : CaseFolding.Fold(text));
}
