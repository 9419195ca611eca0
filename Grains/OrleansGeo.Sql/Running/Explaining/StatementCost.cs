using OrleansGeo.Placement;
using OrleansGeo.Schema.Explain;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Predicts where a statement would run alone, and its round trips between regions, with the prices of <c>/v1/explain</c>.
/// <see cref="AutocommitRunner"/>, <see cref="QueryAttempts"/> and <see cref="TransactionCoordinator"/> explain the steps. It reads no
/// rows, so a row whose key does not tell its region counts as far away. Runs on the gateway's thread.
/// </summary>
internal sealed class StatementCost(PartRun run, StatementAccess access)
{
    private readonly GatewayServices _core = run.Core;

    public async Task<PredictedCost> PredictAsync()
    {
        var self = _core.Host.Self;
        if (run.Prepared.Bound is not ReadBound.StrongRead)
        {
            return new(self.Region, 0, 0, []) { IsStale = true };
        }

        // EXPLAIN ANALYZE runs where the statement does, so it may have made the first round trip.
        var (home, isForwarded) = (run.Scope.ForwardedAs is null ? HomeOf() : null, run.Scope.ForwardedAs is not null);
        var ranges = new ExplainedRanges(_core, await _core.Distances.AllAsync(run.Scope));
        var work = (await ranges.PlanAsync(home, from => Task.FromResult(new Planned(WorkFrom(from))))).Work!;
        work = !isForwarded ? work : RequestWork.Then(
            new RequestWork.Trip(0, "send the statement", "its rows are there", run.Prepared.Context.GatewayRegion, self.Region), work);
        var cost = work.Explain("", (self.Name, self.Region), ranges.Rtts, [], null);
        var region = home?.Region ?? self.Region;
        return new(region, cost.RoundTrips, cost.Ms, cost.Steps)
        {
            GrowsWithRows = access.Reads.Any(read => read.IsRepeated && IsFar(read, region)),
            MayBeLower = access.Reads.Any(static read => read is { IsByKey: true, Places.Length: > 1 })
                || (cost.RoundTrips > 0 && access.MayStayInOneRegion),
        };
    }

    private static bool IsFar(PlannedRead read, string region) => read.Table.Spec.Locality is not TableLocality.Global
        && read.Places.Any(place => read.Table.HomeOf(place) != region);

    private RequestHome? HomeOf() => _core.Homes.OfTables(access.Tables)
        ?? (access.Tables.Any(static table => table.Spec.Locality is TableLocality.Regional)
            || access is { Written: [], ReadsAtMostOnce: true, Reads: not [{ IsByIndex: true }] }
            ? null
            : _core.Homes.OfKeys(
                access.Reads.FirstOrDefault(static read => read.Table.Spec.Locality is not TableLocality.Global)?.Places
                ?? access.Written));

    private RequestWork WorkFrom(ExplainedRanges from)
    {
        var reads = RequestWork.Then([.. access.Reads.Select(read =>
            read.LooksUpRows ? RequestWork.Then(from.Read(read.Places), from.Read(read.Places)) : from.Read(read.Places))]);
        if (access.Written.Length == 0)
        {
            return access.ReadsAtMostOnce || QueryAttempts.AreWide(_core, access.Tables) ? reads
                : RequestWork.Then(from.Read(access.Tables.SelectMany(static table => StatementAccess.PlacesOf(table.Partitions))), reads);
        }

        // The write of a row checks it. All else that was read is checked before.
        var others = access.Reads.Where(read => !read.IsByKey || read.Places.Length > 1 || !access.Written.Contains(read.Places[0]));
        return RequestWork.Then(
            reads, from.Read(access.Searched), from.Read(others.SelectMany(static read => read.Places)), from.Write(access.Written));
    }
}
