using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>Builds one page of a scan.</summary>
internal sealed class ScanPageBuilder
{
    // If few rows meet the conditions, a page ends after so many examined rows, with a token to continue.
    private const int ExaminedRowsMax = 100_000;

    private readonly IGatewayHost _host;
    private readonly TableDescriptor _table;
    private readonly ScanRequest _scan;
    private readonly RowFilter _filter;
    private readonly TableRef _name;
    private readonly List<VersionedRow> _rows = [];
    private readonly RowLayout _layout;
    private readonly RowIndex? _index;
    private readonly bool[]? _wanted;
    private readonly bool _filtersEntries;
    private int _bytes;
    private int _examined;
    private int _expired;
    private bool _isFull;

    private ScanPageBuilder(
        IGatewayHost host, TableDescriptor table, TableRef name, ScanRequest scan, RowFilter filter,
        ImmutableArray<TablePartition> partitions)
    {
        (_host, _name, Partitions) = (host, name, partitions);
        (_table, _scan, _filter, _layout) = (table, scan, filter, RowLayout.Of(table));
        _index = scan.Index is { } index ? _layout.IndexOf(index) : null;
        Descending = scan.Descending != (_index is { Orders.IsEmpty: false } && !scan.KnowsIndex && OrderedSpans.Descends(_index, scan));
        _wanted = scan.Columns.IsEmpty ? null
            : [.. table.Spec.Columns.Select((_, position) => scan.Columns.Any(name => _layout.PositionOf(name) == position))];
        if (_index is not null)
        {
            _filtersEntries = filter.AreAllOn(_index.Holds);

            // Only the row shows whether it is expired.
            NeedsRows = _wanted is null || !_filtersEntries || _layout.Expiry is not null
                || Enumerable.Range(0, _wanted.Length).Any(position => _wanted[position] && !_index.Holds(position));
        }
    }

    /// <summary>The error for a page token that this cluster has not issued for the query.</summary>
    public static GeoError BadPage { get; } = new(
        GeoErrorKind.Invalid, "bad-page",
        "the page token belongs to another query or cluster; send it with the parameters of the first page", "page");

    /// <summary>The index entries do not have all values, so their rows have to be read too.</summary>
    public bool NeedsRows { get; }

    /// <summary>The scan can match only one row, in whatever partition it is.</summary>
    public bool IsOfOneRow => _index is { Spec.Unique: true } && _scan.Prefix.Length == _index.Spec.Columns.Length
        && _scan.Prefix.All(static value => !value.IsNull);

    /// <summary>True if a region has some of its partitions but not all, and is enough if it has the one row.</summary>
    public bool MayEndIn(string region) =>
        IsOfOneRow && Partitions.Any(one => one.Region == region) && Partitions.Any(one => one.Region != region);

    /// <summary>The oldest timestamp at which the index of the scan is complete; zero without an index.</summary>
    public HlcTimestamp ReadableFrom => _index?.State.ReadableFrom ?? HlcTimestamp.Zero;

    /// <summary>Returns the error of a scan at an older timestamp than the index has.</summary>
    public GeoError TooYoung() => new(
        GeoErrorKind.TooOld,
        "index-too-young",
        $"the index {_index!.Spec.Name} did not exist then; the oldest timestamp at which it can be read is {ReadableFrom}",
        "index",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add("oldest", ReadableFrom.ToString()));

    /// <summary>The keys are read from the greatest to the least.</summary>
    public bool Descending { get; }

    /// <summary>The table.</summary>
    public TableDescriptor Table => _table;

    /// <summary>The secondary index, or null.</summary>
    public RowIndex? Index => _index;

    /// <summary>The partitions that are read in parallel; empty unless the table is regional by row.</summary>
    public ImmutableArray<TablePartition> Partitions { get; }

    /// <summary>
    /// Returns the stored spans of a span of keys without a partition; the span itself unless the table is regional by row.
    /// </summary>
    public IEnumerable<KeySpan> PlacesOf(KeySpan span) =>
        _layout.Regions is { } regions ? Partitions.Select(partition => regions.In(partition, span)) : [span];

    /// <summary>Merges the answers of several partitions into one.</summary>
    public (ImmutableArray<FoundValue> Rows, KeySpan? Resume) Merge(
        IEnumerable<(TablePartition Partition, ImmutableArray<FoundValue> Rows, KeySpan? Resume)> parts, KeySpan span) =>
        PartitionPages.Merge(_layout.Regions!, parts, span, Descending);

    /// <summary>Returns true when the page has to end, however few rows it has; null if only its limits end it.</summary>
    public Func<bool>? IsTimeUp { get; set; }

    /// <summary>The page also takes expired rows that are still stored. Only for a scan without an index.</summary>
    public bool IncludesExpired { get; set; }

    /// <summary>If set, it gets the keys of the expired rows that the page leaves out, and the caller removes these.</summary>
    public List<Key>? Expired { get; set; }

    /// <summary>Called with each stored row, or entry of the index, that the page takes.</summary>
    public Action<FoundValue>? OnTaken { get; set; }

    public bool IsFull => _isFull || _rows.Count >= _scan.Limit || _examined >= ExaminedRowsMax || IsTimeUp?.Invoke() is true;

    /// <summary>The number of rows to ask for if replicas do not apply the conditions.</summary>
    public int RowsWanted => RowsWantedIf(areAllTaken: _scan.Where.IsEmpty);

    /// <summary>The maximum number of rows that are read at a time for index entries.</summary>
    public int LookedUpMax { get; set; } = 1_000;

    public int BytesWanted => GeoLimits.PageBytesMax;

    /// <summary>True if replicas have all that they need to decide which rows belong to the scan.</summary>
    public bool CanReplicasCount => !NeedsRows && CanReplicasSelect;

    private bool CanReplicasSelect => _index is null || _filtersEntries;

    /// <summary>Returns the operation that reads the next rows of a stored span.</summary>
    public RangeOperation.Scan ScanOf(KeySpan place, HlcTimestamp? at) => _scan.Where.IsEmpty || !CanReplicasSelect
        ? new(place, at, Descending, RowsWanted, BytesWanted)
        : new(place, at, Descending, RowsWantedIf(areAllTaken: true), BytesWanted)
        {
            Fragment = ScanFragment.Of(_layout, _index, _scan.Where, place.Start) with
            {
                // What one partition examines beyond the end of the page is examined again for the next one.
                SkippedMax = Math.Clamp(ExaminedRowsMax - _examined, 1, Partitions.Length > 1 ? GeoLimits.PageRowsMax : int.MaxValue),
            },
        };

    /// <summary>Returns the operation that counts the rows of a stored span. Only if <see cref="CanReplicasCount"/>.</summary>
    public RangeOperation.Scan CountOf(KeySpan place, HlcTimestamp at) => new(place, at, false, GeoLimits.PageRowsMax, BytesWanted)
    {
        Fragment = (ScanFragment.Of(_layout, _index, _scan.Where, place.Start) with { Expiry = _layout.Expiry }).With(Fragment.Count),
    };

    /// <summary>Counts rows as examined that a replica has left out.</summary>
    public void NoteSkipped(int rows) => _examined += rows;

    /// <summary>Plans the first or next page of a scan. Returns null, or the error that prevents it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="name">Its name.</param>
    /// <param name="scan">The request.</param>
    /// <param name="host">The node, whose keys sign page tokens.</param>
    /// <param name="page">An empty page.</param>
    /// <param name="span">The span that is left to read.</param>
    /// <param name="pinned">The timestamp of the previous pages; null for the first page.</param>
    public static GeoError? TryPlan(
        TableDescriptor table, TableRef name, ScanRequest scan, IGatewayHost host, out ScanPageBuilder page, out KeySpan span,
        out HlcTimestamp? pinned)
    {
        (page, span, pinned) = (null!, default, null);
        if ((CheckLimit(scan) ?? CheckColumns(table, scan) ?? TrySpan(table, scan, out span)) is { } invalid)
        {
            return invalid;
        }

        var partitions = ImmutableArray<TablePartition>.Empty;
        if ((RowFilter.TryCreate(table, scan.Where, out var filter)
            ?? PartitionPages.TryChoose(table, scan, out partitions)) is { } senseless)
        {
            return senseless;
        }

        page = new(host, table, name, scan, filter, partitions);
        if (scan.PageToken is not { } text)
        {
            return null;
        }

        if (PageToken.TryOpen(TokenKeys.Of(host, text), text) is not { } token || token.TableId != table.Id
            || !token.QueryHash.AsSpan().SequenceEqual(PageToken.HashOf(name, scan).AsSpan()) || token.SchemaVersion > table.SchemaVersion)
        {
            return BadPage;
        }

        if (!token.ColumnIds.IsEmpty && !token.ColumnIds.SequenceEqual(page.NamedColumnIds()))
        {
            return new(
                GeoErrorKind.Unprocessable, "column-replaced",
                "another column has taken a name that the scan uses since its first page; begin the scan again", "page");
        }

        (span, pinned) = (token.Rest, token.At);
        return null;
    }

    /// <summary>Removes all rows, because the page is read again at another timestamp.</summary>
    public void Restart()
    {
        _rows.Clear();
        (_bytes, _examined, _isFull) = (0, 0, false);
    }

    /// <summary>Returns the stored keys of the rows that have to be read, each with the key that the user sees.</summary>
    /// <param name="entries">The index entries that were read.</param>
    public Dictionary<Key, ImmutableArray<Datum>> ToLookUp(ImmutableArray<FoundValue> entries)
    {
        var rows = new Dictionary<Key, ImmutableArray<Datum>>();
        foreach (var entry in NeedsRows ? entries : [])
        {
            var held = _index!.Decode(entry.Key, entry.Value);
            if (!_filtersEntries || _filter.Matches(held))
            {
                rows[_index.RowOf(entry.Key, held)] = _layout.KeyOf(held);
            }
        }

        return rows;
    }

    /// <summary>
    /// Shortens the answer of a range, so that a strong scan of a global table has about one batch of expired rows to remove before it
    /// answers. Returns the rows that stay, and the part of the span after them.
    /// </summary>
    /// <param name="strong">The request, if the scan is strong; else null.</param>
    /// <param name="answer">The rows, or entries of the index, and the part of the span that was not read.</param>
    /// <param name="span">The span.</param>
    /// <param name="at">The timestamp at which they were read.</param>
    /// <param name="indexedRows">The rows that were read for <see cref="ToLookUp"/>; null if they were not read yet.</param>
    public (ImmutableArray<FoundValue> Rows, KeySpan? Resume) UpToRemovalLimit(
        RequestState? strong, (ImmutableArray<FoundValue> Rows, KeySpan? Resume) answer, KeySpan span, HlcTimestamp at,
        Dictionary<Key, FoundValue>? indexedRows = null)
    {
        if (strong is null || _layout.Expiry is not { } expiry || _table.Spec.Locality is not TableLocality.Global || IncludesExpired)
        {
            return answer;
        }

        var room = RowRemoval.BatchRows - (strong.Whole.RowsToRemove?.Count ?? 0);
        for (var i = 0; i < answer.Rows.Length - 1; i++)
        {
            var one = answer.Rows[i];
            var row = _index is null ? one : indexedRows?.GetValueOrDefault(_index.RowOf(one.Key, one.Value));
            if (row is not null && expiry.IsExpired(row, at) && --room <= 0)
            {
                return (answer.Rows[..(i + 1)], Descending ? new KeySpan(span.Start, one.Key) : new KeySpan(one.Key.Successor, span.End));
            }
        }

        return answer;
    }

    /// <summary>Returns the answer of a range without the rows that are expired at its timestamp. Index entries stay.</summary>
    /// <param name="strong">The request, if the scan is strong; else null.</param>
    /// <param name="rows">The rows, or entries of the index.</param>
    /// <param name="at">The timestamp at which they were read.</param>
    public ImmutableArray<FoundValue> WithoutExpired(RequestState? strong, ImmutableArray<FoundValue> rows, HlcTimestamp at)
    {
        if (_layout.Expiry is null || _index is not null || IncludesExpired)
        {
            return rows;
        }

        var left = rows.RemoveAll(row => ExpiredRows.Visible(Expired is null ? strong : null, _table, row, at).Value is null);
        Expired?.AddRange(rows.Select(static row => row.Key).Except(left.Select(static row => row.Key)));
        _examined += rows.Length - left.Length;
        _expired += rows.Length - left.Length;
        return left;
    }

    /// <summary>Does the same for the rows that were read for <see cref="ToLookUp"/>.</summary>
    public Dictionary<Key, FoundValue> WithoutExpired(RequestState? strong, Dictionary<Key, FoundValue> rows, HlcTimestamp at) =>
        _layout.Expiry is null
            ? rows
            : rows.Values.OrderBy(static row => row.Key)
                .ToDictionary(static row => row.Key, row => ExpiredRows.Visible(strong, _table, row, at));

    /// <summary>Adds rows until the page is full. Returns the part of the span that is left.</summary>
    /// <param name="rows">Every row, or entry of the index, of the part of the span that was read.</param>
    /// <param name="resume">The part that was not read; null for none.</param>
    /// <param name="span">The span.</param>
    /// <param name="indexedRows">The rows that were read for <see cref="ToLookUp"/>.</param>
    public KeySpan? Take(
        ImmutableArray<FoundValue> rows, KeySpan? resume, KeySpan span, IReadOnlyDictionary<Key, FoundValue>? indexedRows = null)
    {
        foreach (var row in rows)
        {
            _examined++;
            if (Read(row, indexedRows) is not var (key, stored, columns, bytes) || !_filter.Matches(columns))
            {
                continue;
            }

            if (_rows.Count > 0 && _bytes + bytes > GeoLimits.PageBytesMax)
            {
                _isFull = true;
                return Descending ? new(span.Start, NameOf(row.Key).Successor) : new(NameOf(row.Key), span.End);
            }

            _bytes += bytes;
            for (var i = 0; i < _wanted?.Length; i++)
            {
                columns[i] = _wanted[i] ? columns[i] : Datum.Null;
            }

            _rows.Add(new(key, stored?.Version ?? HlcTimestamp.Zero, _layout.ToRow(columns)) { Stamp = RowStamp.Find(stored?.Value) });
            OnTaken?.Invoke(row);
            if (_rows.Count >= _scan.Limit)
            {
                return rows[^1].Key == row.Key ? resume
                    : Descending ? new(span.Start, NameOf(row.Key))
                    : new(NameOf(row.Key).Successor, span.End);
            }
        }

        return resume;
    }

    // Null when the index entry already shows that the conditions do not hold, or when it has no row.
    private (ImmutableArray<Datum> Key, FoundValue? Stored, Datum[] Columns, int Bytes)? Read(
        FoundValue row, IReadOnlyDictionary<Key, FoundValue>? indexedRows)
    {
        if (_index is null)
        {
            var own = RowMapper.KeyOf(row.Key);
            return (own, row, _layout.Decode(own.AsSpan(), row.Key, row.Value), row.Key.Length + row.Value!.Length);
        }

        var held = _index.Decode(row.Key, row.Value);
        var key = _layout.KeyOf(held);
        if (!NeedsRows)
        {
            return (key, null, held, row.Key.Length + row.Value!.Length);
        }

        var found = indexedRows!.GetValueOrDefault(_index.RowOf(row.Key, held));
        _expired += found is { Value: null } ? 1 : 0;
        return found is { Value: { } value }
            ? (key, found, _layout.Decode(key.AsSpan(), found.Key, value), found.Key.Length + value.Length)
            : null;
    }

    // Most rows may fail the conditions or be expired, so ask for more rows than the page needs.
    private int RowsWantedIf(bool areAllTaken) => Math.Min(
        areAllTaken ? _scan.Limit - _rows.Count + _expired : GeoLimits.PageRowsMax, NeedsRows ? LookedUpMax : GeoLimits.PageRowsMax);

    private Key NameOf(Key stored) => _layout.Regions?.NameOf(stored) ?? stored;

    public ScanPage End() => new([], null);

    public ScanPage End(KeySpan? rest, HlcTimestamp at) => new([.. _rows], rest is not { IsEmpty: false } left ? null
        : new PageToken(_table.Id, _table.SchemaVersion, PageToken.HashOf(_name, _scan), at, left)
        {
            ColumnIds = NamedColumnIds(),
        }.Seal(TokenKeys.Current(_host)));

    private ImmutableArray<int> NamedColumnIds()
    {
        var names = _scan.Where.SelectMany(NamesIn).Concat(_scan.Columns).Distinct();
        return [.. names.Select(name => _table.ColumnIds[_layout.PositionOf(name)])];

        static IEnumerable<string> NamesIn(ScanCondition one) => one.IsGroup ? one.Operands.SelectMany(NamesIn) : [one.Column];
    }

    private static GeoError? CheckLimit(ScanRequest scan) => scan.Limit is >= 1 and <= GeoLimits.PageRowsMax
        ? null
        : new(GeoErrorKind.Invalid, "bad-limit", $"the limit must be between 1 and {GeoLimits.PageRowsMax}", "limit");

    private static GeoError? CheckColumns(TableDescriptor table, ScanRequest scan)
    {
        foreach (var column in scan.Columns)
        {
            if (table.IndexOf(column) < 0)
            {
                return new(
                    GeoErrorKind.Unprocessable, "unknown-column", $"the table {table.Spec.Name} has no column {DatumText.Quote(column)}",
                    "columns");
            }
        }

        return scan.Index is not { } name ? null
            : RowLayout.Of(table).IndexOf(name) is not { } index ? IndexErrors.NoIndex(table, name)
            : !scan.KnowsIndex && index.Spec.IsComputed ? IndexErrors.OnlyForSql(index.Spec)
            : index.State.Phase == IndexPhase.Ready ? null
            : new(GeoErrorKind.Unprocessable, "index-not-ready", $"the index {name} is being built or removed and cannot be read", "index");
    }

    private static GeoError? TryPrefix(
        TableDescriptor table, ScanRequest scan, ImmutableArray<Datum> values, string field, out Key prefix) =>
        scan.Index is { } index
            ? RowLayout.Of(table).IndexOf(index)!.TryPrefix(values, field, out prefix, scan.KnowsIndex)
            : RowMapper.TryPrefix(table, values, field, out prefix);

    /// <summary>Finds the keys of a scan, without a partition. Returns null, or the error in its bounds.</summary>
    public static GeoError? TrySpan(TableDescriptor table, ScanRequest scan, out KeySpan span)
    {
        span = default;
        if (TryPrefix(table, scan, scan.Prefix, "prefix", out var prefix) is { } badPrefix)
        {
            return badPrefix;
        }

        span = new(prefix, prefix.PrefixEnd);
        if (scan.From is { } from)
        {
            if (TryPrefix(table, scan, from, "from", out var start) is { } badFrom)
            {
                return badFrom;
            }

            start = scan.ExcludesFrom ? start.PrefixEnd : start;
            span = span with { Start = start > span.Start ? start : span.Start };
        }

        if (scan.To is { } to)
        {
            if (TryPrefix(table, scan, to, "to", out var end) is { } badTo)
            {
                return badTo;
            }

            end = scan.IncludesTo ? end.PrefixEnd : end;
            span = span with { End = end < span.End ? end : span.End };
        }

        return scan.Index is { } name && RowLayout.Of(table).IndexOf(name) is { Orders.IsEmpty: false } ordered
            ? OrderedSpans.TryFind(ordered, scan, out span)
            : null;
    }
}
