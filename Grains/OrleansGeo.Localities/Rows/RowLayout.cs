using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>The columns of a table, as needed to convert rows. Created once for each <see cref="TableDescriptor"/>.</summary>
internal sealed class RowLayout
{
    private static readonly ConditionalWeakTable<TableDescriptor, RowLayout> s_layouts = [];
    private readonly Dictionary<string, int> _positions = new(StringComparer.Ordinal);
    private readonly Datum[] _missing;
    private readonly ColumnHistory?[] _histories;
    private readonly (string Name, int Position)[] _formerNames;
    private readonly int[] _widened;
    private readonly int[] _spelledKeyIds;
    private readonly bool _hasSortKeys;

    // Found at the first use, so that a node that never writes the table does not load ICU.
    private StrongBox<GeoError?>? _indexRefusal;

    private RowLayout(TableDescriptor table)
    {
        Table = table;
        var columns = table.Spec.Columns;
        for (var i = 0; i < columns.Length; i++)
        {
            _positions.Add(columns[i].Name, i);
        }

        Types = [.. columns.Select(TypeOf)];
        var all = Enumerable.Range(0, columns.Length);
        _histories = [.. all.Select(table.HistoryOf)];
        _widened = [.. all.Where(position => _histories[position]?.FormerType is not null)];
        _formerNames = [.. all.SelectMany(position => (_histories[position]?.FormerNames ?? []).Select(name => (name, position)))];
        foreach (var (name, position) in _formerNames)
        {
            _positions.Add(name, position);
        }

        KeyPositions = [.. table.Spec.PrimaryKey.Select(name => _positions[name])];
        Regions = table.Spec.Locality is TableLocality.RegionalByRow locality
            ? new(table, locality, KeyPositions, PositionOf, Types)
            : null;

        // The region follows from where the row is stored, and is not stored with it. Ids ascend with positions, because new columns are
        // always added at the end. The row codec requires that order.
        Invariant.Holds(all.All(position => position == 0 || table.ColumnIds[position] > table.ColumnIds[position - 1]));
        ValuePositions = [.. all.Where(position => Array.IndexOf(KeyPositions, position) < 0 && position != Regions?.Position)];
        ValueIds = [.. ValuePositions.Select(position => table.ColumnIds[position])];
        SpelledKeyPositions = [.. KeyPositions.Where(position => Types[position] is { IsDeclared: true, HasSpellings: true }).Order()];
        _spelledKeyIds = [.. SpelledKeyPositions.Select(position => table.ColumnIds[position])];
        _missing = [.. ValuePositions.Select(Missing)];
        _missing = Array.TrueForAll(_missing, static value => value.IsNull) ? [] : _missing;
        Indexes = [.. table.Spec.Indexes.Zip(table.IndexStates, (spec, state) => new RowIndex(this, spec, state))];
        _hasSortKeys = Types.Any(static type => type.Sql.Collation is { IsDeterministic: false });
        Expiry = RowExpiry.Of(this);
        HasCallingRules = CallingRules.AreIn(table.Spec);
        FirstKey = table.Partitions.IsEmpty ? default : TableKeys.Span(table.Partitions[0].Id).Start;
    }

    /// <summary>The table.</summary>
    public TableDescriptor Table { get; }

    /// <summary>The type of each column.</summary>
    public ImmutableArray<StoredType> Types { get; }

    /// <summary>Positions of the key columns in the table, in the key's order.</summary>
    public int[] KeyPositions { get; }

    /// <summary>
    /// Positions of the key columns that keep their spelling, ascending. A key has 1.5 for 1.50, so a row stores such a value again.
    /// </summary>
    public int[] SpelledKeyPositions { get; }

    /// <summary>Maps rows to partitions; null unless the table is regional by row.</summary>
    public RowRegions? Regions { get; }

    /// <summary>Positions of the columns that are stored with a row, in the table's order.</summary>
    public int[] ValuePositions { get; }

    /// <summary>Ids of the columns of <see cref="ValuePositions"/>; ascending.</summary>
    public int[] ValueIds { get; }

    /// <summary>The table's secondary indexes, in their order.</summary>
    public ImmutableArray<RowIndex> Indexes { get; }

    /// <summary>The first <see cref="RowIndex.Refusal"/>. No row can be written while there is one.</summary>
    public GeoError? IndexRefusal => _hasSortKeys ? (_indexRefusal ??= new(FindIndexRefusal())).Value : null;

    /// <summary>True if one of the indexes <see cref="RowIndex.IsCostly"/>.</summary>
    public bool HasCostlyIndexes => Indexes.Any(static index => index.IsCostly);

    /// <summary>True if it has <see cref="CallingRules"/>.</summary>
    public bool HasCallingRules { get; }

    /// <summary>The least key of the first partition.</summary>
    public Key FirstKey { get; }

    /// <summary>When rows expire; null if they never do.</summary>
    public RowExpiry? Expiry { get; }

    /// <summary>The declared types and checks. They are bound at the first use, so a node that only reads never pays for them.</summary>
    public RowConstraints Constraints => field ??= new(this);

    /// <summary>The defaults that a gateway has to generate.</summary>
    public RowDefaults Defaults => field ??= new(this);

    /// <summary>The foreign keys of the table, and those that refer to it.</summary>
    public RowReferences References => field ??= new(this);

    /// <summary>Returns the layout of a table.</summary>
    public static RowLayout Of(TableDescriptor table) => s_layouts.GetValue(table, static table => new(table));

    /// <summary>Returns the type of a valid column.</summary>
    public static StoredType TypeOf(ColumnSpec column) => column.SqlType is null ? StoredType.Of(column.Type)
        : StoredType.Declared(TypeRecords.In(column) ?? SchemaExpressions.ParseType(column.SqlType));

    /// <summary>Returns the position of a column by its name or a former name, or -1.</summary>
    public int PositionOf(string column) => _positions.TryGetValue(column, out var position) ? position : -1;

    /// <summary>Returns the column at a position.</summary>
    public ColumnSpec Column(int position) => Table.Spec.Columns[position];

    /// <summary>True when a request may give values of a type for a column: of its own type, or of that before it was widened.</summary>
    public bool Accepts(int position, DatumType type) => type == Column(position).Type || type == _histories[position]?.FormerType;

    /// <summary>Returns the error for a long decimal, NaN or an infinity in a request, unless its column can hold it.</summary>
    public GeoError? CheckDeclared(int position, Datum value, string field) => Types[position].Allows(value) ? null : new(
        GeoErrorKind.Unprocessable, "wrong-type",
        $"the value for {Column(position).Name}: {DatumText.WhyUndeclaredRefuses(value)}", field);

    /// <summary>Does the same for a value that rows are compared with. It must be a value of the declared type.</summary>
    public GeoError? CheckBound(int position, Datum value, string field)
    {
        try
        {
            Types[position].Respell(value);
            return CheckDeclared(position, value, field);
        }
        catch (SqlException error)
        {
            return WrongValue(Column(position).Name, error.Message, field);
        }
    }

    /// <summary>Returns the error for a value that a column cannot have.</summary>
    public static GeoError WrongValue(string column, string reason, string field) =>
        new(GeoErrorKind.Unprocessable, "wrong-type", $"the value for {column}: {reason}", field);

    /// <summary>Returns a key, or its first values, as it is stored. So it is the same in every answer, however it was spelled.</summary>
    public ImmutableArray<Datum> AsStored(ImmutableArray<Datum> key)
    {
        for (var i = 0; i < Math.Min(key.Length, KeyPositions.Length); i++)
        {
            var stored = Types[KeyPositions[i]].AsStored(key[i]);
            if (stored.IsChangedByKey || stored != key[i])
            {
                key = key.SetItem(i, stored.AsKey());
            }
        }

        return key;
    }

    /// <summary>Returns the error for a new value that the declared type of its column refuses.</summary>
    public GeoError? CheckNew(int position, Datum value)
    {
        try
        {
            Types[position].CheckNew(value);
            return null;
        }
        catch (SqlException error)
        {
            return new RowViolation(error.State, Column(position).Name, null) { Message = error.Message }.ToError(Table);
        }
    }

    /// <summary>True when a null may be written to a column.</summary>
    public bool AcceptsNull(int position) => Column(position).Nullable && _histories[position]?.NullCheck is null;

    /// <summary>True when every write computes a column from others.</summary>
    public bool IsGenerated(int position) => Column(position).GeneratedAs is not null;

    /// <summary>True when the mapping of a write computes a column, and so ignores a value for it.</summary>
    public bool IsComputedByMapper(int position) => Column(position) is { GeneratedAs: not null, Tree: not { NeedsSql: true } };

    /// <summary>True when a column has several names.</summary>
    public bool HasFormerNames(int position) => _histories[position] is { FormerNames.IsEmpty: false };

    /// <summary>
    /// Returns the text from which the generated values of a column are derived: the name with which it was created. Its id is added if an
    /// older column was created with that name too.
    /// </summary>
    public string GeneratorNameOf(int position)
    {
        var name = FirstNameOf(position);
        for (var older = 0; older < position; older++)
        {
            if (_histories[older]?.FirstName == name)
            {
                return string.Create(CultureInfo.InvariantCulture, $"{name}#{Table.ColumnIds[position]}");
            }
        }

        // No name may look like one with an id.
        return name.Contains('#') ? $"{name}#" : name;
    }

    /// <summary>
    /// Returns the value of a column in a row that does not store it; not for key columns. If the column was added after the row was
    /// written, this is the default with which it was added, else null. Later changes of the column do not change it.
    /// </summary>
    public Datum Missing(int position)
    {
        foreach (var added in Table.AddedDefaults)
        {
            if (added.ColumnId == Table.ColumnIds[position])
            {
                return added.Value;
            }
        }

        return Column(position).Nullable ? Datum.Null : Column(position).Default ?? Datum.Null;
    }

    /// <summary>
    /// Returns all columns of a stored row by position. A column that is not stored has the value of <see cref="Missing"/>. The region is
    /// that of the partition in which the row is stored.
    /// </summary>
    public Datum[] Decode(ReadOnlySpan<Datum> key, Key stored, ReadOnlySpan<byte> value)
    {
        var row = Decode(key, value);
        if (Regions is { IsInKey: false, Position: >= 0 } regions)
        {
            row[regions.Position] = Datum.FromString(regions.PartitionOf(stored).Region);
        }

        return row;
    }

    /// <inheritdoc cref="Decode(ReadOnlySpan{Datum}, Key, ReadOnlySpan{byte})"/>
    public Datum[] Decode(FoundValue row) => Decode(RowMapper.KeyOf(row.Key).AsSpan(), row.Key, row.Value);

    /// <summary>Does the same without the region, unless that is part of the key.</summary>
    public Datum[] Decode(ReadOnlySpan<Datum> key, ReadOnlySpan<byte> value)
    {
        var row = new Datum[Table.Spec.Columns.Length];
        for (var i = 0; i < KeyPositions.Length; i++)
        {
            row[KeyPositions[i]] = key[i];
        }

        var stored = RowCodec.DecodeColumns(value, ValueIds, _missing);
        for (var i = 0; i < stored.Length; i++)
        {
            row[ValuePositions[i]] = stored[i];
        }

        var spelled = _spelledKeyIds.Length == 0 ? [] : RowCodec.DecodeColumns(value, _spelledKeyIds);
        for (var i = 0; i < spelled.Length; i++)
        {
            row[SpelledKeyPositions[i]] = spelled[i].IsNull ? row[SpelledKeyPositions[i]] : spelled[i];
        }

        foreach (var position in _widened)
        {
            row[position] = DatumWidening.To(Column(position).Type, row[position]);
        }

        return row;
    }

    /// <summary>Does the same for some columns only, and with the region. A position beyond the last column gives a null.</summary>
    public Datum[] Decode(ReadOnlySpan<Datum> key, FoundValue row, ReadOnlySpan<int> positions)
    {
        Span<Range> fields = stackalloc Range[Types.Length];
        RowCodec.FindFields(row.Value, Table.ColumnIds.AsSpan(), fields);
        var values = new Datum[positions.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = positions[i] < fields.Length ? Decode(positions[i], key, row.Key, row.Value.AsSpan(fields[positions[i]])) : default;
        }

        return values;
    }

    /// <summary>Returns the key of a row that is given by position.</summary>
    public ImmutableArray<Datum> KeyOf(ReadOnlySpan<Datum> row)
    {
        var key = new Datum[KeyPositions.Length];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = row[KeyPositions[i]];
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(key);
    }

    /// <summary>Returns an index by name; null when there is none.</summary>
    public RowIndex? IndexOf(string name)
    {
        foreach (var index in Indexes)
        {
            if (string.Equals(index.Spec.Name, name, StringComparison.Ordinal))
            {
                return index;
            }
        }

        return null;
    }

    /// <summary>True for an insert whose key gets a random UUID. Each such insert creates a new row.</summary>
    public bool IsKeyGeneratedFor(RowWrite write)
    {
        if (write.Kind != WriteKind.Insert || write.Key.Length != KeyPositions.Length)
        {
            return false;
        }

        for (var i = 0; i < KeyPositions.Length; i++)
        {
            if (write.Key[i].IsNull && Column(KeyPositions[i]).HasRandomUuid)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the positions of the columns to which a valid write gives a random UUID. No other row has these values.</summary>
    public IEnumerable<int> RandomColumnsOf(RowWrite write)
    {
        for (var position = 0; position < Types.Length && write.Kind is WriteKind.Put or WriteKind.Insert; position++)
        {
            var inKey = Array.IndexOf(KeyPositions, position);
            if (Column(position).HasRandomUuid
                && (inKey >= 0 ? write.Key[inKey].IsNull : write.Values.All(value => PositionOf(value.Key) != position)))
            {
                yield return position;
            }
        }
    }

    /// <summary>
    /// True when the gateway has to read a row before it writes it. Besides <see cref="DependsOnStoredRow"/>, this holds in a global table
    /// if the row may be expired: the write may be refused for that only after the row is removed in every region.
    /// </summary>
    public bool IsReadBefore(RowWrite write) => DependsOnStoredRow(write)
        || (Expiry is not null && Table.Spec.Locality is TableLocality.Global
            && write is not { Kind: WriteKind.Put or WriteKind.Insert, Precondition: { IfExists: false, IfMatch.IsEmpty: true } });

    /// <summary>True when a range cannot execute a write alone, because index entries or constraints depend on the stored row.</summary>
    public bool DependsOnStoredRow(RowWrite write) =>
        IsIndexTouchedBy(write) || Constraints.NeedsStoredRow(write) || References.IsTouchedBy(write) || Table.HasTriggersFor(write.Kind);

    /// <summary>True when a write may change index entries of its row.</summary>
    public bool IsIndexTouchedBy(RowWrite write)
    {
        foreach (var index in Indexes)
        {
            if (index.IsTouchedBy(write))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Creates a row from its columns by position, by default without nulls. Values follow again under former names.</summary>
    public Row ToRow(ReadOnlySpan<Datum> row, bool withNulls = false)
    {
        var values = new List<KeyValuePair<string, Datum>>(row.Length);
        for (var i = 0; i < row.Length; i++)
        {
            if (withNulls || !row[i].IsNull)
            {
                values.Add(new(Column(i).Name, _widened.Length == 0 ? row[i] : AsReturned(i, row[i])));
            }
        }

        foreach (var (name, position) in _formerNames)
        {
            if (withNulls || !row[position].IsNull)
            {
                values.Add(new(name, AsReturned(position, row[position])));
            }
        }

        return new(values);
    }

    private Datum Decode(int position, ReadOnlySpan<Datum> key, Key stored, ReadOnlySpan<byte> field)
    {
        var inKey = Array.IndexOf(KeyPositions, position);
        if (inKey < 0 && position == Regions?.Position)
        {
            return Datum.FromString(Regions.PartitionOf(stored).Region);
        }

        var isStored = !field.IsEmpty && (inKey < 0 || SpelledKeyPositions.Contains(position));
        var value = isStored ? RowCodec.ReadField(field) : inKey < 0 ? Missing(position) : Datum.Null;
        value = value.IsNull && inKey >= 0 ? key[inKey] : value;
        return _histories[position]?.FormerType is null ? value : DatumWidening.To(Column(position).Type, value);
    }

    // Old clients can read 5.00 only as 5.
    private Datum AsReturned(int position, Datum value) =>
        _histories[position] is { ReturnsFormerType: true, FormerType: { } former }
        && DatumWidening.Back(former, value.WithoutTrailingZeros()) is var narrow && narrow.Type == former ? narrow : value;

    private string FirstNameOf(int position) => _histories[position]?.FirstName ?? Column(position).Name;

    private GeoError? FindIndexRefusal() => Indexes.Select(static index => index.Refusal).FirstOrDefault(static error => error is not null);
}
