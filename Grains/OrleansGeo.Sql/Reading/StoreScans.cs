using System.Runtime.InteropServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>Translates the read of a plan into scans of the store that do not overlap.</summary>
internal sealed class StoreScans
{
    private const int ConditionsMax = 16;

    // A longer value is left out of a condition, which travels with every request.
    private const int ConditionBytesMax = GeoLimits.KeyBytesMax;

    private readonly TableRead _read;
    private readonly TableDescriptor _table;
    private readonly ImmutableArray<SqlIndexColumn> _columns;
    private readonly ScanRequest _pattern;

    public StoreScans(TableRead read, string? region = null)
    {
        (_read, _table) = (read, StoreCatalog.InfoOf(read.Table));
        _columns = read.Table.KeyOf(read.Index);
        _pattern = new([], null, null, [.. read.Hints.Select(ConditionOf).OfType<ScanCondition>().Take(ConditionsMax)],
            read.Order == ReadOrder.Backward, 1, null)
        {
            Index = StoreCatalog.NameOf(read.Index),
            KnowsIndex = true,
            Columns = ColumnsToRead(),
            Region = region,
        };
    }

    private bool HasDerivedKeys => _columns.Any(static column => column.IsDerived);

    /// <summary>
    /// Returns the stored form of a value; null if no stored value equals it. A double is compared with a real without a conversion. To
    /// round it would move a bound, or make two keys one.
    /// </summary>
    public static Datum? Exactly(StoredType type, SqlValue value) =>
        type.Sql.Kind == TypeKind.Real && !value.IsNull && !value.AsDouble.Equals((float)value.AsDouble) ? null : type.TryStore(value);

    /// <summary>Returns the stored form of the prefix of a span; null if no row can have these values.</summary>
    public static ImmutableArray<Datum>? PrefixOf(TableRead read, RowLayout layout, IndexSpan span)
    {
        var prefix = new Datum[span.Prefix.Length];
        for (var i = 0; i < prefix.Length; i++)
        {
            var part = read.Index?.Columns[i] ?? new(read.Table.PrimaryKey[i]);
            if (Exactly(StoreIndexes.TypeOf(layout, part), span.Prefix[i]) is not { } stored
                || (stored.IsNull && !part.IsNullableIn(read.Table)))
            {
                return null;
            }

            prefix[i] = stored;
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(prefix);
    }

    /// <summary>Returns the scans, each with the position of the only span that it serves, or null.</summary>
    public List<(int? Span, ScanRequest Scan)> All()
    {
        var exact = new List<(int? Span, ScanRequest Scan)>(_read.Spans.Count);
        var isWidened = false;
        foreach (var (position, span) in _read.Spans.Index())
        {
            if (PrefixOf(_read, RowLayout.Of(_table), span) is { } prefix && !IsTooLong(prefix))
            {
                exact.Add((position, ScanOf(span, prefix, ref isWidened)));
            }
        }

        // Scans that read more than their spans could return a row twice.
        return !isWidened && !HasDerivedKeys ? exact :
        [
            .. exact.GroupBy(one => KeyOf(Folded(one.Scan.Prefix))).Select(static same => same.ToList())
                .SelectMany(same => MayOverlap(same) ? [(null, same[0].Scan with { From = null, To = null })] : same),
        ];

        bool MayOverlap(List<(int? Span, ScanRequest Scan)> same) =>
            same.Count > 1 && (isWidened || same.Exists(one => !one.Scan.Prefix.SequenceEqual(same[0].Scan.Prefix)));
    }

    private static Key KeyOf(ImmutableArray<Datum> values) => TableKeys.Row(long.MaxValue, long.MaxValue, values.AsSpan());

    private ImmutableArray<Datum> Folded(ImmutableArray<Datum> prefix) => [.. prefix.Select((value, i) => _columns[i] switch
    {
        { IsDerived: var isDerived } when !isDerived || value.IsNull => value,
        { Case: TextCase.Collated } when TypeAt(i).Sql.Kind == TypeKind.Citext => Datum.FromString(CitextBehavior.KeyOf(value.AsString())),
        { Case: TextCase.Collated, Column: var column } => Datum.FromBytes(TypeOf(column).Sql.Collation!.KeyOf(value.AsString())),
        var column => Datum.FromString(column.KeyOf(SqlValue.Text(value.AsString())).AsText),
    })];

    private StoredType TypeOf(int column) => RowLayout.Of(_table).Types[column];

    private StoredType TypeAt(int part) => StoreIndexes.TypeOf(RowLayout.Of(_table), _columns[part]);

    // A sort key can be longer or shorter than its text.
    private bool IsTooLong(ImmutableArray<Datum> values) =>
        TableKeys.Row(_table.Id, TableKeys.PrimaryIndex, (HasDerivedKeys ? Folded(values) : values).AsSpan()).Length
        > GeoLimits.KeyBytesMax;

    private ScanRequest ScanOf(IndexSpan span, ImmutableArray<Datum> prefix, ref bool isWidened)
    {
        if (prefix is [.. var head, var time] && !time.IsNull && TypeAt(head.Length) is { HasNanoseconds: true } type)
        {
            return _pattern with { Prefix = head, From = prefix, To = head.Add(type.LastOf(time)), IncludesTo = true };
        }

        var from = BoundOf(span.Lower, isLast: span.Lower is { Inclusive: false });
        var to = BoundOf(span.Upper, isLast: span.Upper is { Inclusive: true });
        isWidened |= (span.Lower is not null && from is null) || (span.Upper is not null && to is null);
        var scan = _pattern with
        {
            Prefix = prefix,
            From = from,
            To = to,
            ExcludesFrom = span.Lower is { Inclusive: false },
            IncludesTo = span.Upper is { Inclusive: true },
        };
        return span is { SkipsNulls: false, Lower: null, Upper: null } ? scan : WithoutNulls(scan);

        ImmutableArray<Datum>? BoundOf(SpanBound? bound, bool isLast) =>
            bound is { } given && TypeAt(prefix.Length) is var next && Exactly(next, given.Value) is { } stored
            && prefix.Add(isLast ? next.LastOf(stored) : stored) is var values && !IsTooLong(values) ? values : null;
    }

    // Nulls count as the least or the greatest value, as the order of their part says.
    private ScanRequest WithoutNulls(ScanRequest scan)
    {
        var nulls = scan.Prefix.Add(Datum.Null);
        if (!_columns[scan.Prefix.Length].IsNullableIn(_read.Table) || IsTooLong(nulls))
        {
            return scan;
        }

        var order = _read.Index!.OrderAt(scan.Prefix.Length);
        return (AreLeast: order.IsDescending == order.HasNullsLast, scan) switch
        {
            (AreLeast: true, { From: null }) => scan with { From = nulls, ExcludesFrom = true },
            (AreLeast: false, { To: null }) => scan with { To = nulls, IncludesTo = false },
            _ => scan,
        };
    }

    private ScanCondition? ConditionOf(ColumnCondition hint)
    {
        var (name, type) = (_table.Spec.Columns[hint.Column].Name, TypeOf(hint.Column));
        var isComparable = type.KeepsOrder || (type.Sql.Enum is not null && hint.Comparison == KeyComparison.Equal);
        if (!isComparable || hint.Values.Length > ScanCondition.ComparisonsMax / ConditionsMax
            || hint.Values.Sum(static value => value.Bytes) > ConditionBytesMax)
        {
            return null;
        }

        var tests = hint.Values.Select(value => Exactly(type, value) is { } stored ? TestOf(name, type, hint, stored) : null)
            .ToArray();
        return tests.Length == 0 || tests.Contains(null) ? null : tests.Aggregate(static (all, next) => all!.Or(next!));
    }

    private static ScanCondition? TestOf(string column, StoredType type, ColumnCondition hint, Datum value) => hint.Comparison switch
    {
        KeyComparison.Less => new(column, ScanOperator.Less, value),
        KeyComparison.LessOrEqual => new(column, ScanOperator.LessOrEqual, type.LastOf(value)),
        KeyComparison.Greater => new(column, ScanOperator.Greater, type.LastOf(value)),
        KeyComparison.GreaterOrEqual => new(column, ScanOperator.GreaterOrEqual, value),
        _ => type.HasNanoseconds ? null : new(column, ScanOperator.Equal, value),
    };

    // An empty list stands for all columns. The key of an index entry has no trailing zeros, so its decimals are read from the row.
    private ImmutableArray<string> ColumnsToRead()
    {
        var index = _table.Spec.Indexes.FirstOrDefault(index => index.Name == StoreCatalog.NameOf(_read.Index));
        var columns = _read.Columns.Remove(_read.Table.RowHandle);
        if (columns.Contains(_read.Table.RowVersion))
        {
            return [];
        }

        ImmutableArray<string> names = [.. columns.Select(column => _table.Spec.Columns[column].Name)];
        var hasDecimals = columns.Zip(names)
            .Any(column => TypeOf(column.First).Storage == DatumType.Decimal && index?.Columns.Contains(column.Second) == true);
        return names.IsEmpty ? [_table.Spec.PrimaryKey[0]] : hasDecimals ? [] : names;
    }
}
