namespace OrleansGeo.Localities;

/// <summary>
/// Reads rows by key from tables that are regional by row.
/// <para>
/// <b>Strong:</b> if the region follows from the key, only that partition is read. Otherwise the partition of this node's region is read
/// first, without a wide-area hop. If the row is not there, all partitions are read at once, and the first one that has the row answers. A
/// row is in one partition at a time, so a row that is found anywhere is the row. That no partition has the row must be true at one moment:
/// otherwise the row might move from a partition that is not read yet to one that was.
/// </para>
/// <para><b>Stale:</b> all partitions are read at the one timestamp of the read, each from a replica in this region.</para>
/// </summary>
internal sealed class RegionalReads(GatewayServices core, TransactionReads transactionReads, RowReads rows)
{
    /// <summary>Test builds only: a row counts as missing when no partition had it, although each was read at another time.</summary>
    public const string BugManyMoments = "partitions.many-moments";

    private const int HintStalenessMs = 10_000;

    /// <summary>Receives the rows that were read from another region; null when nothing does.</summary>
    public Rehoming? Rehoming { get; set; }

    /// <summary>Reads a row.</summary>
    public async Task<GeoResult<VersionedRow>> ReadAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, Key name, ReadBound bound)
    {
        var regions = RowLayout.Of(table).Regions!;
        var (home, error) = regions.PartitionOf(key.AsSpan());
        if (error is not null)
        {
            return scope.Fail<VersionedRow>(error);
        }

        if (home is not null)
        {
            return await rows.ReadAtAsync(scope, table, key, regions.In(home, name), bound);
        }

        if (bound is not ReadBound.StrongRead)
        {
            return RowReads.First(await ReadStaleAsync(scope, table, [name], [key], bound), table);
        }

        return await ReadNearAsync(scope, new(table, key, name)) ?? await ReadEverywhereAsync(scope, new(table, key, name));
    }

    /// <summary>Reads many rows at one timestamp.</summary>
    public async Task<GeoResult<Listing<VersionedRow?>>> ReadManyAsync(
        RequestState scope, TableDescriptor table, Key[] names, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound)
    {
        var regions = RowLayout.Of(table).Regions!;
        if (regions.FollowsFromKey)
        {
            var places = new Key[names.Length];
            for (var i = 0; i < places.Length; i++)
            {
                var (home, error) = regions.PartitionOf(keys[i].AsSpan());
                if (home is null)
                {
                    return scope.Fail<Listing<VersionedRow?>>(error!);
                }

                places[i] = regions.In(home, names[i]);
            }

            return await rows.ReadManyAtAsync(scope, table, places, keys, bound);
        }

        if (bound is ReadBound.StrongRead)
        {
            return await ReadStrongAsync(scope, [.. names.Select((name, i) => new RowLocations(table, keys[i], name))]);
        }

        return await ReadStaleAsync(scope, table, names, keys, bound);
    }

    /// <summary>
    /// Returns where each row was a moment ago, according to replicas in this region; null for a row that they do not have.
    /// </summary>
    public async Task<ImmutableArray<Key?>> FindRecentPlacesAsync(RequestState scope, IReadOnlyList<RowLocations> wanted)
    {
        var seen = new Key?[wanted.Count];
        foreach (var table in Enumerable.Range(0, wanted.Count).GroupBy(i => wanted[i].Table.Id))
        {
            var all = table.SelectMany(i => wanted[i].Places.Select(place => (Row: i, Place: place))).ToArray();
            if (await TryReadAsync(all))
            {
                continue;
            }

            // Some time after a region was lost, no replica here is fresh enough for its partition. Read each partition on its own, so that
            // the others still answer.
            foreach (var partition in all.GroupBy(static one => TableKeys.TableOf(one.Place.Span)))
            {
                await TryReadAsync([.. partition]);
            }
        }

        return [.. seen];

        async Task<bool> TryReadAsync((int Row, Key Place)[] places)
        {
            var found = await rows.ReadManyAtAsync(
                scope.Fork(), wanted[places[0].Row].Table, [.. places.Select(static one => one.Place)],
                [.. places.Select(one => wanted[one.Row].Key)], new ReadBound.Bounded(HintStalenessMs, LocalOnly: true));
            for (var i = 0; found.IsOk && i < places.Length; i++)
            {
                seen[places[i].Row] = found.Value.Items[i] is null ? seen[places[i].Row] : places[i].Place;
            }

            return found.IsOk;
        }
    }

    /// <summary>Returns the stored keys to read first: where each row was a moment ago, else in this node's region.</summary>
    public async Task<IEnumerable<Key>> FindLikelyPlacesAsync(RequestState scope, IReadOnlyList<RowLocations> wanted)
    {
        var seen = await FindRecentPlacesAsync(scope, wanted);
        return wanted.Select((row, i) => seen[i] ?? row.In(core.Host.Self.Region)).OfType<Key>().Distinct();
    }

    /// <summary>Returns true when replicas in this region show that a stored key had no row a moment ago.</summary>
    public async Task<bool> WasAbsentAsync(RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, Key place)
    {
        var then = await rows.ReadManyAtAsync(
            scope.Fork(), table, [place], [key], new ReadBound.Bounded(HintStalenessMs, LocalOnly: true));
        return then.IsOk && then.Value.Items[0] is null;
    }

    /// <summary>Returns whether a row was in this node's region that long ago; true when that is not known.</summary>
    public async Task<bool> WasHereAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, Key name, TablePartition here, long agoMs)
    {
        var place = RowLayout.Of(table).Regions!.In(here, name);
        var then = await rows.ReadManyAtAsync(scope, table, [place], [key], new ReadBound.Exact(agoMs));
        return !then.IsOk || then.Value.Items[0] is not null;
    }

    // Null when the row is not in this region, or the read failed.
    private async Task<GeoResult<VersionedRow>?> ReadNearAsync(RequestState scope, RowLocations row)
    {
        if (row.In(core.Host.Self.Region) is not { } near)
        {
            return null;
        }

        var end = await core.AskAsync(scope, near, new RangeOperation.Get([near], null));
        return end.Outcome is RangeOutcome.Found { Values: [{ Value: not null } stored] } found
            ? Answer(scope, row, stored, found.ReadAt)
            : null;
    }

    // An expired row is removed before its key is used in another partition. So no other partition has to be asked.
    private static GeoResult<VersionedRow> Answer(RequestState scope, RowLocations row, FoundValue stored, HlcTimestamp readAt)
    {
        scope.AddTimestamp(readAt);
        return RowMapper.ToRow(row.Table, row.Key, ExpiredRows.Visible(scope, row.Table, stored, readAt)) is { } here
            ? scope.Ok(here, "strong", readAt)
            : scope.Fail<VersionedRow>(RowReads.NoRow(row.Table), "strong", readAt);
    }

    private async Task<GeoResult<VersionedRow>> ReadEverywhereAsync(RequestState scope, RowLocations row)
    {
        scope.Schema.IsReliedOn = true;
        for (var round = 0; !scope.IsOver; round++)
        {
            var from = HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session);
            var parts = row.Places.Select(_ => scope.Fork()).ToArray();
            var open = row.Places.Select((place, i) => parts[i].FinishAsync(ReadPlaceAsync(parts[i], place, from))).ToList();
            var (earliest, latest, error) = (HlcTimestamp.Max, HlcTimestamp.Zero, (GeoError?)null);
            while (open.Count > 0)
            {
                var first = await Task.WhenAny(open);
                open.Remove(first);
                var (part, found, readAt, unread) = await first;
                if (found.Value is not null)
                {
                    scope.Join([part]);
                    Rehoming?.Note(row.Table, row.Key, found, null);
                    return Answer(scope, row, found, readAt);
                }

                error ??= unread;
                (earliest, latest) = (HlcTimestamp.Earlier(earliest, readAt), HlcTimestamp.Later(latest, readAt));
            }

            scope.Join(parts);
            if (error is not null)
            {
                return scope.Fail<VersionedRow>(error);
            }

            core.Host.TryObserve(latest);
            var refresh = new Refreshed(true, true, null);
            if (earliest != latest && !PlantedBug.Is(BugManyMoments))
            {
                refresh = await transactionReads.RefreshAsync(scope, new(row.Places, [], null), earliest, latest, isNewest: false);
            }

            if (refresh.Error is not null || refresh.Holds)
            {
                scope.AddTimestamp(latest);
                return scope.Fail<VersionedRow>(refresh.Error ?? RowReads.NoRow(row.Table), "strong", latest);
            }

            await core.BackOffAsync(scope, round);
        }

        return scope.Fail<VersionedRow>(GatewayServices.Deadline("the row kept moving between regions until the deadline"));
    }

    private async Task<(RequestState Part, FoundValue Found, HlcTimestamp ReadAt, GeoError? Error)> ReadPlaceAsync(
        RequestState part, Key place, HlcTimestamp from)
    {
        var end = await core.AskAsync(part, place, new RangeOperation.TransactionalGet([place], from, HlcTimestamp.Max));
        if (end.Outcome is RangeOutcome.TransactionalRows first
            && ExpiredRows.FindMissedExpiry(part, first, HlcTimestamp.Max) is var missed && missed > HlcTimestamp.Zero)
        {
            end = await core.AskAsync(part, place, new RangeOperation.TransactionalGet([place], missed, HlcTimestamp.Max));
        }

        return end.Outcome is RangeOutcome.TransactionalRows read
            ? (part, read.Rows[0], read.ReadAt, null)
            : (part, new(place, HlcTimestamp.Zero, null), from, end.Error ?? CatalogReader.Unexpected(end.Outcome));
    }

    private async Task<GeoResult<Listing<VersionedRow?>>> ReadStrongAsync(RequestState scope, RowLocations[] wanted)
    {
        scope.Schema.IsReliedOn = true;
        var from = HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session);
        Key[] likely = [.. await FindLikelyPlacesAsync(scope, wanted)];
        (Dictionary<Key, FoundValue>? found, var at, GeoError? error) = (null, from, null);
        if (likely.Length == 0)
        {
            found = [];
        }
        else
        {
            (found, at, error) = await transactionReads.ReadAsync(scope, likely, from, false);
        }

        if (found is null || Array.Exists(wanted, row => row.FoundIn(found) is null))
        {
            Key[] everywhere = [.. wanted.SelectMany(row => row.Places).Distinct()];
            from = HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session);
            (found, at, error) = await transactionReads.ReadAsync(scope, everywhere, from, false);
        }

        if (found is null)
        {
            return scope.Fail<Listing<VersionedRow?>>(error!);
        }

        scope.AddTimestamp(at);
        var rowsFound = wanted.Select(row => row.FoundIn(found) is { } here
            ? RowMapper.ToRow(row.Table, row.Key, ExpiredRows.Visible(scope, row.Table, here, at))
            : null);
        return scope.Ok(new Listing<VersionedRow?>([.. rowsFound]), "strong", at);
    }

    private async Task<GeoResult<Listing<VersionedRow?>>> ReadStaleAsync(
        RequestState scope, TableDescriptor table, Key[] names, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound)
    {
        scope.Schema.IsReliedOn = true;
        var regions = RowLayout.Of(table).Regions!;
        var each = regions.Partitions.Length;
        Key[] places = [.. names.SelectMany(name => regions.InAll(name))];
        var all = await rows.ReadManyAtAsync(scope, table, places, [.. keys.SelectMany(key => Enumerable.Repeat(key, each))], bound);
        return !all.IsOk ? all : all with
        {
            Value = new([.. Enumerable.Range(0, names.Length).Select(
                i => all.Value.Items.AsSpan(i * each, each).ToArray().FirstOrDefault(row => row is not null))]),
        };
    }
}
