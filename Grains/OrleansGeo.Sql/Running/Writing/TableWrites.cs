using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Converts the changes of one statement in one table to writes of whole rows, and orders them so that keys and unique values are given up
/// before they are taken. Columns that an UPDATE does not assign keep their stored values exactly. Pure.
/// </summary>
/// <param name="described">The table.</param>
/// <param name="target">The table that gets the writes: the same, or its successor.</param>
/// <param name="prepared">The statement.</param>
/// <param name="isDivided">The writes may need several steps. Only within one step can two rows exchange unique values.</param>
internal sealed class TableWrites(SqlTable described, TableDescriptor target, PreparedPart prepared, bool isDivided)
{
    private readonly RowLayout _layout = RowLayout.Of(target);
    private readonly List<StepWrite> _rows = new(1);
    private List<StepWrite>? _removals;
    private long _bytes;
    private int _position;

    public TableDescriptor Table => _layout.Table;

    public bool IsDivided => isDivided;

    /// <inheritdoc cref="TransactionAccess.ShowsResults"/>
    public bool ShowsResults { get; init; }

    /// <inheritdoc cref="TransactionAccess.LocksShownUuids"/>
    public bool LocksShownUuids { get; init; }

    /// <summary>Adds changes.</summary>
    /// <param name="changes">The changes, with their positions in the statement.</param>
    /// <param name="keys">The key of each update among them.</param>
    /// <param name="stored">The row of each update.</param>
    public void Add(ReadOnlySpan<(int Index, RowChange Item)> changes, ImmutableArray<Datum>[] keys, FoundValue?[] stored)
    {
        var next = 0;
        foreach (var (position, change) in changes)
        {
            _position = position;
            switch (change)
            {
                case RowChange.Insert insert:
                    var isShown = insert.IsReturned && ShowsResults;
                    _rows.Add(Map(WriteKind.Insert, Stored(insert.Values), namesRegion: true) with
                    {
                        RandomColumns = isShown && !LocksShownUuids ? [] : insert.RandomColumns,
                        IsShown = isShown,
                    });
                    break;
                case RowChange.Update update:
                    Add(update, _layout.AsStored(keys[next]), stored[next++] ?? throw TransactionAccess.WrongAssumption());
                    break;
                default:
                    Remove(RowHandles.KeyOf(((RowChange.Delete)change).Row));
                    break;
            }
        }
    }

    public StepWrite[] InOrder() => _removals is null ? [.. _rows] : [.. _removals, .. _rows];

    /// <summary>Converts a <see cref="BlindUpdate"/>.</summary>
    public KeyWrite PatchOf(RowChange.Update update) => Map(new(
        WriteKind.Merge, RowHandles.KeyOf(update.Row),
        [.. update.Columns.Zip(update.Values, (column, value) => KeyValuePair.Create(_layout.Column(column).Name, Stored(column, value)))],
        Precondition.None)).Write;

    /// <summary>Refuses a row that could not be inserted into an empty table.</summary>
    public void Check(SqlValue[] values) => Map(WriteKind.Insert, Stored(values), namesRegion: true);

    private Datum[] Stored(SqlValue[] values)
    {
        var stored = new Datum[values.Length];
        for (var position = 0; position < stored.Length; position++)
        {
            stored[position] = Stored(position, values[position]);
        }

        return stored;
    }

    // The store would take a null in a key or in the region as a request for the default.
    private Datum Stored(int position, SqlValue value)
    {
        if (value.IsNull && !described.Columns[position].IsNullable)
        {
            throw new StoreFailedException(RowErrors.NullIn(Table, position));
        }

        return _layout.Types[position].Store(value);
    }

    private void Add(RowChange.Update update, ImmutableArray<Datum> key, FoundValue before)
    {
        var row = _layout.Decode(key.AsSpan(), before.Key, before.Value);
        var (changesUnique, changesParentKey, changesKey, changesRegion) = (false, false, false, false);
        for (var i = 0; i < update.Columns.Length; i++)
        {
            var position = update.Columns[i];

            // A trigger assigns every column, also one whose stored value SQL sees rounded.
            var isKept = !described.Triggers.IsEmpty && _layout.Types[position].ToSql(row[position], prepared.Context) == update.Values[i];
            var after = isKept ? row[position] : Stored(position, update.Values[i]);
            changesKey |= _layout.KeyPositions.Contains(position);
            changesRegion |= after != row[position] && position == _layout.Regions?.Position;
            changesUnique |= after != row[position] && IsUnique(position, onlyKeys: false);
            changesParentKey |= after != row[position] && IsUnique(position, onlyKeys: true);
            row[position] = after;
        }

        if ((changesUnique && isDivided) || (changesKey && RowHandles.Of(_layout.KeyOf(row)) != update.Row))
        {
            Remove(key);
            _rows.Add(Map(WriteKind.Insert, row, namesRegion: true) with { Replaces = _removals![^1].Row.Name });
        }
        else
        {
            var put = Map(WriteKind.Put, row, namesRegion: changesRegion);
            _rows.Add(changesUnique ? put with { ChangesUniqueValue = true, ChangesParentKey = changesParentKey } : put);
        }
    }

    private bool IsUnique(int position, bool onlyKeys)
    {
        foreach (var index in _layout.Indexes)
        {
            if ((onlyKeys ? index.IsKey : index.Spec.Unique) && index.HasColumn(position))
            {
                return true;
            }
        }

        return false;
    }

    private void Remove(ImmutableArray<Datum> key) => (_removals ??= []).Add(Map(new(WriteKind.Delete, key, [], Precondition.None)));

    private StepWrite Map(WriteKind kind, Datum[] row, bool namesRegion) =>
        Accept(StepWrite.TryMapRow(_layout, kind, row, namesRegion, out var write) ?? CheckInSession(row), write);

    private GeoError? CheckInSession(Datum[] row) =>
        _layout.Constraints.DependOn(prepared.Context.Times) ? _layout.Constraints.CheckWith(prepared.Context.Times, row) : null;

    private StepWrite Map(RowWrite given) =>
        Accept(StepWrite.TryMap(Table, given with { HasCheckedValues = true }, id: [], prepared.Plan.CallerRegion, out var write), write);

    private StepWrite Accept(GeoError? error, StepWrite write)
    {
        if (error is null && (_bytes += write.Write.Value.Length) > TransactionLimits.OfStatements.BytesMax)
        {
            error = TransactionRefusals.TooLarge(_bytes, TransactionLimits.OfStatements.BytesMax);
        }

        if (error is null)
        {
            return write with { Position = _position };
        }

        // SQL repeats a statement after a conflict, and so do its clients.
        throw new StoreFailedException(
            RowErrors.OfRefusal(_layout.Regions?.AsFinalIfDropped(error, prepared.Plan.DatabaseRegions) ?? error));
    }
}
