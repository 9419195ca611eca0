namespace OrleansGeo.Localities;

/// <summary>
/// Runs a read with the partitions that its table had at the timestamp of the read. A bounded read chooses its timestamp from the ranges
/// that it reads. If the table had other partitions then, it is repeated at that timestamp.
/// </summary>
internal static class PastReads
{
    /// <summary>True if the table has always had its rows where it has them now, so that no read needs <see cref="RunAsync"/>.</summary>
    public static bool IsUnchanged(TableRecord table) =>
        table.Info.FormerLayouts.IsEmpty && PastTables.KnownFrom(table) == HlcTimestamp.Zero;

    /// <summary>Runs a read.</summary>
    /// <param name="core">The services of the gateway.</param>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The current record of the table.</param>
    /// <param name="when">The bound of the read, and the timestamp of its earlier pages if it has any.</param>
    /// <param name="read">Reads by a definition of the table.</param>
    public static async Task<GeoResult<T>> RunAsync<T>(
        GatewayServices core, RequestState scope, TableRecord table, (ReadBound Bound, HlcTimestamp? Pinned) when,
        Func<TableDescriptor, ReadBound, Task<GeoResult<T>>> read)
        where T : class
    {
        var expected = when.Pinned ?? when.Bound switch
        {
            ReadBound.At given => given.Timestamp,
            ReadBound.Exact { StalenessMs: >= 0 and <= FixedTimestampReads.StalenessMsMax } exact =>
                HlcTimestamp.Later(core.Host.ClockAgo(exact.StalenessMs), scope.Whole.Session),
            _ => HlcTimestamp.Max,
        };
        var definition = PastTables.At(table.Info, expected);
        var result = await read(definition, when.Bound);
        if ((when.Pinned is null && when.Bound is ReadBound.StrongRead) || result.Error is { Kind: not GeoErrorKind.NotFound })
        {
            return result;
        }

        var at = result.Meta.ReadTimestamp ?? expected;
        if (PastTables.KnownFrom(table) is var oldest && at < oldest)
        {
            return scope.Fail<T>(TooOld(table.Info, oldest));
        }

        if (PastTables.At(table.Info, at) is var then && ReferenceEquals(then, definition))
        {
            return result;
        }

        var again = await read(then, new ReadBound.At(at, FixedTimestampReads.IsLocalOnly(when.Bound)));
        return again with { Meta = again.Meta with { Consistency = result.Meta.Consistency, StalenessMs = result.Meta.StalenessMs } };
    }

    /// <summary>The error for a timestamp at which the partitions of a table are not known.</summary>
    public static GeoError TooOld(TableDescriptor table, HlcTimestamp oldest) =>
        CatalogReader.Unexpected(new RangeOutcome.TooOld(oldest)) with
        {
            Detail = $"{table.Spec.Name} stopped being regional by row before all nodes were upgraded; "
                + $"the oldest timestamp that can be read is {oldest}",
        };
}
