using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Explain;

/// <summary>The result of planning a request.</summary>
/// <param name="Work">The calls that the request makes; null when it is refused whatever the rows are.</param>
/// <param name="Error">Why it is refused.</param>
/// <param name="Obstacle">Why it would be refused in the present state; null when no obstacle is known.</param>
internal readonly record struct Planned(RequestWork? Work, GeoError? Error = null, string? Obstacle = null)
{
    /// <summary>Whether the obstacle is that a row is missing.</summary>
    public bool LacksRow { get; init; }

    public static Planned Refused(GeoError error) => new(null, error);
}

/// <summary>
/// Plans reads and scans. <see cref="RowReads"/>, <see cref="RegionalReads"/>, <see cref="FixedTimestampReads"/> and
/// <see cref="TableScans"/> explain which ranges are asked, and in which order.
/// </summary>
internal sealed class ExplainedReads(GatewayServices core, FixedTimestampReads pins, LastKnownRows known, TableScans scans)
{
    public async Task<Planned> ReadAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound)
    {
        var rows = new RowLocations[keys.Length];
        for (var i = 0; i < rows.Length; i++)
        {
            var invalid = RowMapper.TryKey(table, keys[i], out var name)
                ?? RowLayout.Of(table).Regions?.PartitionOf(keys[i].AsSpan()).Error;
            if (invalid is not null)
            {
                return Planned.Refused(invalid);
            }

            rows[i] = new(table, keys[i], name);
        }

        Key[] places = [.. rows.SelectMany(static row => row.Places)];
        if (bound is not ReadBound.StrongRead)
        {
            return await StaleAsync(scope, ranges, ranges.Holding(places), bound);
        }

        if (Array.Exists(rows, static row => row.HasSeveralPlaces))
        {
            return new(await SearchAsync(scope, ranges, rows, places));
        }

        return new(Strong(ranges, ranges.Holding(places)));
    }

    /// <summary>Plans the first page, or the page of a token. Further ranges are read one by one while the page is not full.</summary>
    public async Task<Planned> ScanAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, ScanRequest scan, ReadBound bound)
    {
        var name = new TableRef(table.Database, table.Spec.Name);
        if (ScanPageBuilder.TryPlan(
            table, name, scan, core.Host, out var page, out var span, out var pinned) is { } invalid)
        {
            return Planned.Refused(invalid);
        }

        bound = pinned is { } moment ? new ReadBound.At(moment) : bound;
        var planned = await ScanAsync(scope, ranges, page, span, bound);
        if (planned.Work is not { } work || scan.Index is null)
        {
            return planned;
        }

        var rows = await KnownAsync(scope, table, name, scan);
        var near = table.PartitionIn(core.Host.Self.Region);
        if (bound is ReadBound.StrongRead && near is not null && page.MayEndIn(near.Region))
        {
            var here = await ScanAsync(scope, ranges, table, scan with { Region = near.Region }, bound);
            if (rows.Any(row => TableKeys.TableOf(row.Span) == near.Id))
            {
                return here;
            }

            work = RequestWork.Then(here.Work!, work);
        }

        if (!page.NeedsRows || rows.Length == 0)
        {
            return planned with { Work = work };
        }

        Planned rowReads;
        if (bound is ReadBound.StrongRead)
        {
            rowReads = new(ranges.Read(rows));
        }
        else
        {
            rowReads = await StaleAsync(scope, ranges, ranges.Holding(rows), bound);
        }

        return rowReads.Work is { } more ? planned with { Work = RequestWork.Then(work, more) } : rowReads;
    }

    // Returns the keys of the rows on a page of an index scan, as nearby replicas know them.
    private async Task<Key[]> KnownAsync(RequestState scope, TableDescriptor table, TableRef name, ScanRequest scan)
    {
        var regions = RowLayout.Of(table).Regions;
        ImmutableArray<string> columns = regions is null ? table.Spec.PrimaryKey : table.Spec.PrimaryKey.Add(regions.Name);
        var page = await scans.ScanAsync(scope.Fork(), name, scan with { Columns = columns, PageToken = null }, LastKnownRows.Bound);
        return
        [
            .. (page.Value?.Rows ?? []).Select(row => RowMapper.TryKey(table, row.Key, out var key) is not null ? (Key?)null
                : regions is null ? key
                : new RowLocations(table, row.Key, key).In(row.Row[regions.Name].AsString())).OfType<Key>(),
        ];
    }

    private async Task<Planned> ScanAsync(
        RequestState scope, ExplainedRanges ranges, ScanPageBuilder page, KeySpan span, ReadBound bound)
    {
        KeySpan[] places = span.IsEmpty ? [] : [.. page.PlacesOf(span)];
        var firstRanges = ranges.Holding(places.Select(place => page.Descending ? RowMapper.LastBefore(place.End) : place.Start));
        if (bound is not ReadBound.StrongRead)
        {
            return await StaleAsync(scope, ranges, firstRanges, bound);
        }

        var all = places.SelectMany(place => core.Router.TryCover(core.View, place, out var covering) ? covering : [.. firstRanges])
            .ToList();

        // A single range returns its rows at once. With several, a timestamp that is valid for all of them has to be found first.
        return new(all.Count == 1 && page.Partitions.IsEmpty
            ? ranges.Read(all)
            : RequestWork.Then(ranges.Read(all), ranges.Read(firstRanges)));
    }

    // Reads all ranges at once, then reads again those that answered for an earlier timestamp than the last one.
    private static RequestWork Strong(ExplainedRanges ranges, ImmutableArray<RangeDescriptor> all)
    {
        var first = ranges.Read(all);
        var last = first.Awaited(ranges.Rtts).Select(static trip => trip.Range).LastOrDefault();
        return all.Length < 2 ? first : RequestWork.Then(first, ranges.Read(all.Where(range => range.Id.Value != last)));
    }

    // Looks for a single row here first, for several rows where they were last known, and only for missing rows everywhere.
    private async Task<RequestWork> SearchAsync(RequestState scope, ExplainedRanges ranges, RowLocations[] rows, Key[] places)
    {
        var found = await known.FindAsync(scope, places, LastKnownRows.Bound);
        Key?[] at = [.. rows.Select(row => row.FoundIn(found)?.Key)];
        Key[] likely = [.. rows.Select((row, i) => (rows.Length > 1 ? at[i] : null) ?? row.In(core.Host.Self.Region)).OfType<Key>()];
        var first = ranges.Read(likely);
        return Array.TrueForAll(at, place => place is { } key && likely.Contains(key)) ? first
            : RequestWork.Then(first, ranges.Read(at is [{ } only] ? [only] : places));
    }

    private async Task<Planned> StaleAsync(
        RequestState scope, ExplainedRanges ranges, ImmutableArray<RangeDescriptor> asked, ReadBound bound)
    {
        FixedReadTimestamp pin;
        GeoError? error;
        if (bound is ReadBound.Bounded bounded)
        {
            (pin, error) = await pins.BoundedAsync(bounded, asked, scope);
        }
        else
        {
            (pin, error) = pins.Named(bound, scope);
        }

        return error is { Kind: not GeoErrorKind.TooFresh } invalid ? Planned.Refused(invalid)
            : error is null && ranges.ReadAt(asked, pins, pin) is { } work ? new(work)
            : new(RequestWork.None, null, (error ?? pins.TooFresh(HlcTimestamp.Zero)).Detail);
    }
}
