namespace OrleansGeo.Localities;

/// <summary>
/// Reads rows by key.
/// <para><b>Strong, one range:</b> the leaseholder answers at a timestamp that it chooses. Linearizable.</para>
/// <para>
/// <b>Strong, several ranges:</b> all leaseholders are asked at once. Each chooses a timestamp at or above every write to those keys that
/// it has acknowledged. The highest of these timestamps is that of the read, and ranges that answered below it are asked again at it. So
/// the answer shows one moment, has every write that was acknowledged before the read began, and costs one or two round trips to the
/// farthest leaseholder. It is not strictly serializable: of two writes to different ranges, made one after the other <i>while</i> the read
/// runs, the answer may have only the later one. This can happen when the clocks of their leaseholders differ and no client carried a
/// session from one write to the other.
/// </para>
/// <para><b>Stale:</b> all ranges are read at the one timestamp of a <see cref="FixedReadTimestamp"/>.</para>
/// </summary>
internal sealed class RowReads(
    GatewayServices core, CatalogReader catalog, FixedTimestampReads fixedReads, TransactionReads transactionReads)
{
    private readonly PastNames _names = new(core, fixedReads);
    private RegionalReads? _regional;

    /// <summary>Reads rows of tables that are regional by row.</summary>
    public RegionalReads Regional => _regional ??= new(core, transactionReads, this);

    public async Task<GeoResult<VersionedRow>> ReadAsync(RequestState scope, TableRef name, ImmutableArray<Datum> key, ReadBound bound)
    {
        var (table, error) = await catalog.TableToReadAsync(scope, name, bound);
        (table, error) = table is null ? (table, error) : catalog.AsOfInPresentForm(scope, table, (bound as ReadBound.At)?.Timestamp);
        if (table is null)
        {
            return scope.Fail<VersionedRow>(error!);
        }

        if (RowMapper.TryKey(table.Info, key, out var rowKey) is { } refused)
        {
            return scope.Fail<VersionedRow>(refused);
        }

        var reading = bound is ReadBound.StrongRead || PastReads.IsUnchanged(table)
            ? ReadAsync(scope, table.Info, key, rowKey, bound)
            : ReadPastAsync(scope, table, key, rowKey, bound);
        var row = await reading;
        if (!PastNames.AreInDoubt(scope, table, bound, row))
        {
            return row;
        }

        return await CheckNamesAsync(scope, new(name, table, bound), key, row);
    }

    // Methods of their own, so that other reads do not allocate the closures.
    private Task<GeoResult<VersionedRow>> CheckNamesAsync(
        RequestState scope, NamedRead read, ImmutableArray<Datum> key, GeoResult<VersionedRow> row) =>
        _names.CheckAsync(scope, read, row, later => ReadAsync(scope, read.Name, key, later));

    private Task<GeoResult<VersionedRow>> ReadPastAsync(
        RequestState scope, TableRecord table, ImmutableArray<Datum> key, Key rowKey, ReadBound bound) =>
        PastReads.RunAsync(core, scope, table, (bound, null), (then, when) => ReadAsync(scope, then, key, rowKey, when));

    private Task<GeoResult<VersionedRow>> ReadAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, Key rowKey, ReadBound bound) =>
        table.Spec.Locality is TableLocality.RegionalByRow
            ? Regional.ReadAsync(scope, table, key, rowKey, bound)
            : ReadAtAsync(scope, table, key, rowKey, bound);

    /// <summary>Reads the row that is stored under a key.</summary>
    public async Task<GeoResult<VersionedRow>> ReadAtAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, Key rowKey, ReadBound bound)
    {
        if (bound is not ReadBound.StrongRead)
        {
            return First(await ReadStaleAsync(scope, table, [rowKey], [key], bound), table);
        }

        var (found, readAt, error) = await FindAsync(scope, table, rowKey);
        return found is null ? scope.Fail<VersionedRow>(error!)
            : RowMapper.ToRow(table, key, found) is { } row ? scope.Ok(row, "strong", readAt)
            : scope.Fail<VersionedRow>(NoRow(table), "strong", readAt);
    }

    /// <summary>Reads what is stored under a key, with strong consistency. An expired row has no value.</summary>
    public async ValueTask<(FoundValue? Found, HlcTimestamp ReadAt, GeoError? Error)> FindAsync(
        RequestState scope, TableDescriptor table, Key rowKey)
    {
        var end = await core.AskAsync(scope, rowKey, new RangeOperation.Get([rowKey], null));
        if (end.Outcome is not RangeOutcome.Found found)
        {
            return (null, default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        scope.AddTimestamp(found.ReadAt);
        return (ExpiredRows.Visible(scope, table, found.Values[0], found.ReadAt), found.ReadAt, null);
    }

    public async Task<GeoResult<Listing<VersionedRow?>>> ReadManyAsync(
        RequestState scope, TableRef name, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound)
    {
        if (keys.Length > GeoLimits.PageRowsMax)
        {
            return scope.Fail<Listing<VersionedRow?>>(new(
                GeoErrorKind.TooLarge, "too-many-keys", $"the request has {keys.Length} keys; the limit is {GeoLimits.PageRowsMax}",
                    "keys"));
        }

        var (table, error) = await catalog.TableToReadAsync(scope, name, bound);
        (table, error) = table is null ? (table, error) : catalog.AsOfInPresentForm(scope, table, (bound as ReadBound.At)?.Timestamp);
        if (table is null)
        {
            return scope.Fail<Listing<VersionedRow?>>(error!);
        }

        var rowKeys = new Key[keys.Length];
        for (var i = 0; i < rowKeys.Length; i++)
        {
            if (RowMapper.TryKey(table.Info, keys[i], out rowKeys[i]) is { } invalid)
            {
                return scope.Fail<Listing<VersionedRow?>>(invalid);
            }
        }

        GeoResult<Listing<VersionedRow?>> rows;
        if (rowKeys.Length == 0)
        {
            rows = scope.Ok(new Listing<VersionedRow?>([]));
        }
        else
        {
            rows = await PastReads.RunAsync(
                core, scope, table, (bound, null), (then, when) => then.Spec.Locality is TableLocality.RegionalByRow
                    ? Regional.ReadManyAsync(scope, then, rowKeys, keys, when)
                    : ReadManyAtAsync(scope, then, rowKeys, keys, when));
        }

        if (!PastNames.AreInDoubt(scope, table, bound, rows))
        {
            return rows;
        }

        return await _names.CheckAsync(scope, new(name, table, bound), rows, later => ReadManyAsync(scope, name, keys, later));
    }

    /// <summary>Reads the rows that are stored under some keys.</summary>
    public Task<GeoResult<Listing<VersionedRow?>>> ReadManyAtAsync(
        RequestState scope, TableDescriptor table, Key[] rowKeys, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound) =>
        bound is ReadBound.StrongRead
            ? ReadStrongAsync(scope, table, rowKeys, keys)
            : ReadStaleAsync(scope, table, rowKeys, keys, bound);

    private async Task<GeoResult<Listing<VersionedRow?>>> ReadStrongAsync(
        RequestState scope, TableDescriptor table, Key[] rowKeys, ImmutableArray<ImmutableArray<Datum>> keys)
    {
        while (true)
        {
            var (groups, missing) = await GroupAsync(scope, rowKeys, localOnly: false);
            if (missing is not null)
            {
                return scope.Fail<Listing<VersionedRow?>>(missing);
            }

            var failed = await AskAllAsync(scope, groups, null, AskLeaseholderAsync);
            if (failed is null)
            {
                var readAt = new HlcTimestamp(groups.Max(group => group.Found!.ReadAt.Value));
                core.Host.TryObserve(readAt);
                var behind = groups.FindAll(group => group.Found!.ReadAt < readAt);
                failed = await AskAllAsync(scope, behind, readAt, AskLeaseholderAsync);
                if (failed is null)
                {
                    return scope.Ok(ToListing(scope, table, groups, keys), "strong", readAt);
                }
            }

            if (failed.Value.Outcome is not RangeOutcome.Moved || scope.IsOver)
            {
                return scope.Fail<Listing<VersionedRow?>>(failed.Value.Error ?? CatalogReader.Unexpected(failed.Value.Outcome));
            }
        }
    }

    private async Task<GeoResult<Listing<VersionedRow?>>> ReadStaleAsync(
        RequestState scope, TableDescriptor table, Key[] rowKeys, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound)
    {
        while (true)
        {
            var (groups, missing) = await GroupAsync(scope, rowKeys, FixedTimestampReads.IsLocalOnly(bound));
            if (missing is not null)
            {
                return scope.Fail<Listing<VersionedRow?>>(missing);
            }

            FixedReadTimestamp pin;
            GeoError? error;
            if (bound is ReadBound.Bounded bounded)
            {
                (pin, error) = await fixedReads.BoundedAsync(bounded, groups.ConvertAll(group => group.Range), scope);
            }
            else
            {
                (pin, error) = fixedReads.Named(bound, scope);
            }

            if (error is not null)
            {
                return scope.Fail<Listing<VersionedRow?>>(error);
            }

            fixedReads.RequireSchemaAt(scope, table, pin.At);
            var end = await AskAllAsync(scope, groups, pin);
            if (end is null)
            {
                scope.AddTimestamp(pin.At);
                return scope.Ok(ToListing(null, table, groups, keys), pin.Consistency, pin.At, fixedReads.StalenessMs(pin));
            }

            if (end.Value.Outcome is not RangeOutcome.Moved || scope.IsOver)
            {
                return scope.Fail<Listing<VersionedRow?>>(end.Value.Error ?? CatalogReader.Unexpected(end.Value.Outcome), pin.Consistency);
            }
        }
    }

    /// <summary>Reads stored keys at a fixed timestamp. Returns the rows, or the result of a failed call.</summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, CallEnd Failed)> ReadPinnedAsync(
        RequestState scope, Key[] keys, FixedReadTimestamp pin)
    {
        var (rows, failed) = await LookUpAsync(scope, keys, [.. Enumerable.Range(0, keys.Length)], pin);
        return (rows?.ToDictionary(static found => found.Key), failed);
    }

    /// <summary>Does the same, and returns the row of each key. Replicas get the keys in the order of the given positions.</summary>
    public async Task<(FoundValue[]? Rows, CallEnd Failed)> LookUpAsync(RequestState scope, Key[] keys, int[] order, FixedReadTimestamp pin)
    {
        while (true)
        {
            var (groups, missing) = await GroupAsync(scope, keys, pin.LocalOnly, order);
            if (missing is not null)
            {
                return (null, new(null, missing));
            }

            var end = await AskAllAsync(scope, groups, pin);
            if (end is null)
            {
                var rows = new FoundValue[keys.Length];
                foreach (var group in groups)
                {
                    for (var i = 0; i < group.Keys.Length; i++)
                    {
                        rows[group.Positions[i]] = group.Found!.Values[i];
                    }
                }

                return (rows, default);
            }

            if (end.Value.Outcome is not RangeOutcome.Moved || scope.IsOver)
            {
                return (null, end.Value);
            }
        }
    }

    // Groups keys by range. If a range is not known, the directory is refreshed, unless only local replicas may be asked.
    private async Task<(List<KeyGroup> Groups, GeoError? Error)> GroupAsync(
        RequestState scope, Key[] rowKeys, bool localOnly, int[]? order = null)
    {
        var (parts, error) = await KeysByRange.ByRangeAsync(core, scope, rowKeys, order ?? Enumerable.Range(0, rowKeys.Length), localOnly);
        return parts is null
            ? ([], error ?? fixedReads.TooFresh(HlcTimestamp.Zero))
            : (parts.ConvertAll(part => new KeyGroup(part.Range, part.Of(rowKeys), part.Positions)), null);
    }

    private Task<CallEnd?> AskAllAsync(RequestState scope, List<KeyGroup> groups, FixedReadTimestamp pin) =>
        AskAllAsync(scope, groups, pin.At, (part, get) => fixedReads.AskAsync(part, get.Keys[0], false, pin, get));

    private Task<CallEnd> AskLeaseholderAsync(RequestState scope, RangeOperation.Get get) => core.AskAsync(scope, get.Keys[0], get);

    // Asks all groups at once. Null when all have answered, else the first failure.
    private static async Task<CallEnd?> AskAllAsync(
        RequestState scope, List<KeyGroup> groups, HlcTimestamp? at, Func<RequestState, RangeOperation.Get, Task<CallEnd>> ask)
    {
        var parts = new RequestState[groups.Count];
        var calls = new Task<CallEnd>[groups.Count];
        for (var i = 0; i < calls.Length; i++)
        {
            parts[i] = scope.Fork();
            calls[i] = parts[i].FinishAsync(ask(parts[i], new(groups[i].Keys, at)));
        }

        CallEnd? failed = null;
        for (var i = 0; i < calls.Length; i++)
        {
            var end = await calls[i];
            if (end.Outcome is RangeOutcome.TooHeavy heavy && scope.ShorterRead?.Ends(end) != true)
            {
                end = await parts[i].FinishAsync(HeavyReads.ReadInPartsAsync(parts[i], new(groups[i].Keys, at), heavy.Keys, ask));
            }

            if (end.Outcome is RangeOutcome.Found found)
            {
                groups[i].Found = found;
                parts[i].AddTimestamp(found.ReadAt);
            }
            else if (failed is null || end.Outcome is not RangeOutcome.Moved)
            {
                failed = end;
            }
        }

        scope.Join(parts);
        return failed;
    }

    private static Listing<VersionedRow?> ToListing(
        RequestState? strong, TableDescriptor table, List<KeyGroup> groups, ImmutableArray<ImmutableArray<Datum>> keys)
    {
        var rows = new VersionedRow?[keys.Length];
        foreach (var group in groups)
        {
            for (var i = 0; i < group.Keys.Length; i++)
            {
                var position = group.Positions[i];
                var row = ExpiredRows.Visible(strong, table, group.Found!.Values[i], group.Found.ReadAt);
                rows[position] = RowMapper.ToRow(table, keys[position], row);
            }
        }

        return new([.. rows]);
    }

    /// <summary>Returns the only row of a listing.</summary>
    public static GeoResult<VersionedRow> First(GeoResult<Listing<VersionedRow?>> listing, TableDescriptor table) => !listing.IsOk
        ? new(null, listing.Error, listing.Meta)
        : new(listing.Value.Items[0], listing.Value.Items[0] is null ? NoRow(table) : null, listing.Meta);

    /// <summary>Returns the error for a row that does not exist.</summary>
    public static GeoError NoRow(TableDescriptor table) =>
        new(GeoErrorKind.NotFound, "row-not-found", $"{table.Spec.Name} has no row with this key", "key");

    /// <summary>The keys of a read that one range holds.</summary>
    private sealed record KeyGroup(RangeDescriptor Range, ImmutableArray<Key> Keys, List<int> Positions)
    {
        public RangeOutcome.Found? Found { get; set; }
    }
}
