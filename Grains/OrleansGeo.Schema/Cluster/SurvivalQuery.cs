using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Cluster;

/// <summary>Collects the input of <see cref="SurvivalCheck"/>: every range with its voters, as this node knows them.</summary>
internal sealed class SurvivalQuery(GatewayServices core)
{
    private const string System = "system";

    public SurvivalInfo Report()
    {
        var view = core.View;

        // Many ranges have the same voters. Check them together.
        var ranges = core.Router.All(view)
            .GroupBy(range => (
                DatabaseOf(range), core.Availability.GoalOf(range), range.IsWitnessLogTruncated,
                string.Join(',', range.Configuration.Voters), string.Join(',', range.Configuration.OutgoingVoters),
                core.Availability.UnfitVoters(range)))
            .Select(same => (Database: same.Key.Item1, Range: Describe(same.First()) with { Count = same.Count() })).ToList();
        var regions = view.Nodes.Values.Select(node => node.Region).ToImmutableSortedSet(StringComparer.Ordinal);
        SurvivalReport Of(string name, Func<string?, bool> isIncluded) => SurvivalCheck.Evaluate(
            name, ranges.Where(range => isIncluded(range.Database)).Select(range => range.Range), regions,
            view.NameOf);
        return new(
            Of("cluster", static _ => true),
            Of(System, static database => database is null),
            [.. view.Databases.Keys.Select(name => Of(name, database => database == name))]);
    }

    private string? DatabaseOf(RangeDescriptor range) => core.View.TableOf(range.PartitionId)?.Info.Database;

    private SurvivalRange Describe(RangeDescriptor range) => new(
        range.Id,
        core.View.OwnerNameOf(range),
        core.Availability.GoalOf(range),
        core.Availability.FitPlaces(range.Id, range.Configuration.Voters),
        range.Configuration.IsJoint ? core.Availability.FitPlaces(range.Id, range.Configuration.OutgoingVoters) : [])
    {
        IsWitnessLogTruncated = range.IsWitnessLogTruncated,
        Owner = core.View.OwnerOf(range),
    };
}
