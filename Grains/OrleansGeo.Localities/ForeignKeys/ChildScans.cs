namespace OrleansGeo.Localities;

/// <summary>A row whose parent has given up its values.</summary>
/// <param name="Key">The key of the row.</param>
/// <param name="Columns">The columns that were read, by position.</param>
/// <param name="Parent">The parent.</param>
internal sealed record FoundChild(ImmutableArray<Datum> Key, Datum[] Columns, LostParent Parent)
{
    /// <summary>Returns null if the table does not allow its key.</summary>
    public RowLocations? RowIn(TableDescriptor table) => RowMapper.TryKey(table, Key, out var name) is null ? new(table, Key, name) : null;
}

/// <summary>
/// Finds the children of parents as a transaction sees them. The scanned spans belong to its reads, so the commit fails if others add a
/// child. READ COMMITTED keeps <see cref="AbsentChildren"/> instead. It uses the key or index that begins with most columns of the foreign
/// key; without one, it scans the whole table.
/// </summary>
internal sealed class ChildScans(GatewayServices core, OpenReads reads)
{
    /// <summary>Test builds only: the commit does not check the spans in which children were sought.</summary>
    public const string BugForgetsSpan = "foreign-keys.forgets-span";

    private const int ScansAtOnce = 128;
    private const int PageRows = 1_000;

    /// <summary>True if a search reads only the children of its parents.</summary>
    public static bool HasIndex(ForeignKey key) => new Search(key, [], readAt: null, needsWholeRows: false, region: null).IsExact;

    /// <summary>Returns the children, or at least so many of them. With a region, it returns only those that are there.</summary>
    /// <remarks>A cascade may postpone the search in other regions.</remarks>
    public async Task<(List<FoundChild> Children, GeoError? Error)> FindAsync(
        RequestState scope, TransactionState transaction, ForeignKey key, LostParent[] parents, int countMax, bool needsWholeRows,
        string? region = null, NearCascade? near = null)
    {
        if (region is null)
        {
            (region, var unread) = await new TenantReads(core, reads, transaction).FindRegionOfLostAsync(scope, key, parents);
            if (unread is not null)
            {
                return ([], unread);
            }
        }

        var first = region ?? near?.Postpone(key, parents);
        var search = await core.RunAsync(
            parents.Length > ScansAtOnce,
            () => new Search(key, parents, transaction.ReadAt, needsWholeRows, first) { OnlyRegion = region });
        var found = await FindAsync(scope, transaction, search, countMax);
        if (!search.IsExact && (found.Error is null || search.RowsSeen > 0))
        {
            core.TableUsage.AddSearch(key, search.RowsSeen, found.Children.Count);
        }

        return found;
    }

    /// <summary>Makes the postponed searches of a cascade, all at once. Returns true if they show that there are no children.</summary>
    public async Task<(bool AreNone, GeoError? Error)> ScanOtherRegionsAsync(
        RequestState scope, TransactionState transaction, NearCascade cascade)
    {
        var pages = new List<(Search Search, ScanPageBuilder Page, KeySpan Span)>();
        foreach (var (key, parents) in cascade.Postponed)
        {
            var search = new Search(key, parents, transaction.ReadAt, needsWholeRows: false, region: null);
            foreach (var scan in search.Prefixes.Select(search.Of))
            {
                if (TryPlan(scope, search, scan, out var everywhere, out _) is not null)
                {
                    return (false, null);
                }

                // The rule of a computed region may leave out some.
                foreach (var region in everywhere.Partitions.Select(static one => one.Region).Distinct().Except([cascade.Region]))
                {
                    if (TryPlan(scope, search, scan with { Region = region }, out var page, out var span) is not null)
                    {
                        return (false, null);
                    }

                    pages.Add((search, page, span));
                }
            }
        }

        var (left, error) = await ScanAsync(scope, transaction, pages.ConvertAll(static one => (one.Page, one.Span)));
        return (error is null && Array.TrueForAll(left, static rest => rest is not { IsEmpty: false })
            && !pages.Exists(static one => one.Search.ChildrenIn(one.Page).Any()), error);
    }

    private async Task<(List<FoundChild> Children, GeoError? Error)> FindAsync(
        RequestState scope, TransactionState transaction, Search search, int countMax)
    {
        var children = new List<FoundChild>();
        foreach (var (step, prefixes) in search.Prefixes.Chunk(ScansAtOnce).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            // The parents of a large deletion are mostly neighbours. Then one page has the children of all.
            (var isDone, GeoError? error) = (false, null);
            if (prefixes.Length >= ScansAtOnce && search.MayScanTogether)
            {
                (isDone, error) = await TryTogetherAsync(scope, transaction, search, prefixes, children);
            }

            if (!isDone)
            {
                error ??= await ScanEachAsync(scope, transaction, search, prefixes, children, countMax);
            }

            if (error is not null || children.Count >= countMax)
            {
                return (children, error);
            }
        }

        if (KeepsOnlyResult(transaction))
        {
            transaction.ChildSearches = transaction.ChildSearches.Add(ResultOf(scope, search, transaction.ReadAt ?? HlcTimestamp.Zero));
        }

        return (children, transaction.ReadAt < search.ReadableFrom
            ? OpenTransactionErrors.Conflict($"an index of {search.Key.Child.Spec.Name} is newer than the transaction")
            : null);
    }

    private async Task<(bool IsDone, GeoError? Error)> TryTogetherAsync(
        RequestState scope, TransactionState transaction, Search search, ImmutableArray<Datum>[] prefixes, List<FoundChild> children)
    {
        if (TryPlan(scope, search, search.Of(prefixes), out var page, out var span) is not null)
        {
            return (false, null);
        }

        var (left, error) = await ScanAsync(scope, transaction, [(page, span)]);
        var isDone = error is null && left[0] is not { IsEmpty: false };
        children.AddRange(isDone ? search.ChildrenIn(page) : []);
        return (isDone, error);
    }

    private async Task<GeoError?> ScanEachAsync(
        RequestState scope, TransactionState transaction, Search search, ImmutableArray<Datum>[] prefixes, List<FoundChild> children,
            int countMax)
    {
        var limit = search.IsExact ? Math.Min(PageRows, countMax) : PageRows;
        List<(ScanRequest Scan, KeySpan? Left)> open =
            [.. prefixes.Select(prefix => (search.Of(prefix) with { Limit = limit }, default(KeySpan?)))];
        while (open.Count > 0 && children.Count < countMax)
        {
            var pages = new List<(ScanRequest Scan, ScanPageBuilder Page, KeySpan Span)>();
            foreach (var (scan, rest) in open)
            {
                // No row can have values that are too large for its key.
                var invalid = TryPlan(scope, search, scan, out var page, out var span);
                if (invalid is null)
                {
                    pages.Add((scan, page, rest ?? span));
                }
                else if (invalid.Kind != GeoErrorKind.TooLarge)
                {
                    return invalid;
                }
            }

            var (left, error) = await ScanAsync(scope, transaction, pages.ConvertAll(static one => (one.Page, one.Span)));
            if (error is not null)
            {
                return error;
            }

            children.AddRange(pages.SelectMany(one => search.ChildrenIn(one.Page)));
            open = [.. pages.Select((one, i) => (one.Scan, Left: left[i])).Where(static one => one.Left is { IsEmpty: false })];
            if (open.Count > 0)
            {
                await Task.Yield();
            }
        }

        return null;
    }

    private async Task<(KeySpan?[] Left, GeoError? Error)> ScanAsync(
        RequestState scope, TransactionState transaction, List<(ScanPageBuilder Page, KeySpan Span)> pages)
    {
        var reader = !PlantedBug.Is(BugForgetsSpan) ? transaction
            : new(transaction.Handle, transaction.Database, new()) { Limits = transaction.Limits, Writes = transaction.Writes };
        var statement = KeepsOnlyResult(transaction) ? transaction.Reads.Statement : null;
        statement?.Purpose = ReadPurpose.Query;
        var (left, error) = await new OpenScans(core, reads).ScanAsync(scope, reader, pages);
        statement?.Purpose = ReadPurpose.Write;
        return (left, error
            ?? (scope.IsOver ? GatewayServices.Deadline("the deadline passed while the children of a foreign key were read")
            : RowRemoval.IsBatchFull(scope) ? OpenTransactionErrors.Conflict("the request has to remove expired rows first")
            : null));
    }

    private static bool KeepsOnlyResult(TransactionState transaction) => transaction.Reads.Statement is { ForgetsQueries: true };

    // The commit checks the rows instead of an index that does not contain every column of the key, because an update can make a row a
    // child and leave its index entry unchanged.
    private AbsentChildren ResultOf(RequestState scope, Search search, HlcTimestamp at)
    {
        var isUsable = search.Index is not { } used || Array.TrueForAll(search.Key.Columns, used.Holds);
        var (index, spans) = (isUsable ? search.Index : null, new List<KeySpan>());
        var neighbours = search.Prefixes.Chunk(1 + (search.Prefixes.Length / ScansAtOnce));
        foreach (var scan in isUsable ? neighbours.Select(search.Of) : [search.Pattern])
        {
            // A bound may be too large for a key, although values between the bounds are not.
            var whole = scan with { Index = index?.Spec.Name, Region = search.OnlyRegion };
            if (TryPlan(scope, search, whole, out var page, out var span) is null
                || (scan.Prefix.IsEmpty && TryPlan(scope, search, whole with { From = null, To = null }, out page, out span) is null))
            {
                spans.AddRange(page.PlacesOf(span));
            }
        }

        return new(search.Key, index, [.. spans], search.ParentNames, at);
    }

    private GeoError? TryPlan(RequestState scope, Search search, ScanRequest scan, out ScanPageBuilder page, out KeySpan span)
    {
        var table = search.Key.Child;
        var error = ScanPageBuilder.TryPlan(table, new(table.Database, table.Spec.Name), scan, core.Host, out page, out span, out _);
        page?.IsTimeUp = () => scope.IsOver;
        return error;
    }

    // The scans for some parents. Pure.
    private sealed class Search
    {
        private readonly Dictionary<Key, LostParent> _parents = [];
        private readonly RowLayout _layout;

        // Null unless the last value of each prefix may be padded. The scans are then spans, which can overlap.
        private readonly HashSet<Key>? _found;

        public Search(ForeignKey key, LostParent[] parents, HlcTimestamp? readAt, bool needsWholeRows, string? region)
        {
            (Key, _layout) = (key, RowLayout.Of(key.Child));
            var (index, prefix) = key.FindIndex(readAt);
            if (Array.FindIndex(prefix, column => key.MayBePadded[column]) is >= 0 and var padded)
            {
                (prefix, _found) = (prefix[..(padded + 1)], []);
            }

            var prefixes = new SortedDictionary<Key, ImmutableArray<Datum>>();
            foreach (var parent in parents)
            {
                ImmutableArray<Datum> values = [.. prefix.Select(column => parent.Values[column])];
                prefixes[RowReferences.NameOf(values.AsSpan())] = values;
                _parents[RowReferences.NameOf(parent.Values)] = parent;
            }

            (Prefixes, IsExact) = ([.. prefixes.Values], prefix.Length == key.Columns.Length && _found is null);
            (Index, ParentNames) = (index, [.. _parents.Keys]);
            Pattern = new([], null, null, [], false, PageRows, null)
            {
                Index = index?.Spec.Name,
                KnowsIndex = true,
                Columns = needsWholeRows ? [] : key.Spec.Columns,
                Region = region,
            };
        }

        public ForeignKey Key { get; }

        public ScanRequest Pattern { get; }

        /// <summary>The region that the commit checks; null for all, also if the others are searched later.</summary>
        public string? OnlyRegion { get; init; }

        /// <summary>The first values of the keys to scan, ascending.</summary>
        public ImmutableArray<Datum>[] Prefixes { get; }

        /// <summary>True if every row with one of the prefixes is a child.</summary>
        public bool IsExact { get; }

        public RowIndex? Index { get; }

        public Key[] ParentNames { get; }

        public HlcTimestamp ReadableFrom => Index?.State.ReadableFrom ?? HlcTimestamp.Zero;

        /// <summary>The rows of all pages so far.</summary>
        public long RowsSeen { get; private set; }

        /// <summary>Whether the span from one prefix to another has the children of all between them, and of no others.</summary>
        public bool MayScanTogether =>
            _found is null && Index?.Orders.Take(Prefixes[0].Length).DistinctBy(static order => order.IsDescending).Count() is not > 1;

        /// <summary>Returns the scan for one of the prefixes.</summary>
        public ScanRequest Of(ImmutableArray<Datum> prefix) =>
            _found is null ? Pattern with { Prefix = prefix } : Pattern with { Prefix = prefix[..^1], From = prefix, To = After(prefix) };

        /// <summary>Returns one scan that covers those for some ascending prefixes.</summary>
        public ScanRequest Of(ImmutableArray<Datum>[] prefixes) => prefixes is [var only] ? Of(only)
            : _found is null ? Pattern with { From = prefixes[0], To = prefixes[^1], IncludesTo = true }
            : Pattern with { From = prefixes[0], To = prefixes.Select(After).MaxBy(static end => RowReferences.NameOf(end.AsSpan())) };

        public IEnumerable<FoundChild> ChildrenIn(ScanPageBuilder page)
        {
            foreach (var row in page.End(null, HlcTimestamp.Zero).Rows)
            {
                RowsSeen++;
                Datum[] columns = [.. _layout.Table.Spec.Columns.Select(column => DatumWidening.To(column.Type, row.Row[column.Name]))];
                if (Key.ParentOf(columns) is { } values && _parents.TryGetValue(RowReferences.NameOf(values), out var parent)
                    && _found?.Add(RowReferences.NameOf(row.Key.AsSpan())) != false)
                {
                    yield return new(row.Key, columns, parent);
                }
            }
        }

        // The exclamation mark follows the space, so this is above the text with any number of spaces.
        private static ImmutableArray<Datum> After(ImmutableArray<Datum> prefix) =>
            prefix.SetItem(prefix.Length - 1, Datum.FromString($"{prefix[^1].AsString()}!"));
    }
}
