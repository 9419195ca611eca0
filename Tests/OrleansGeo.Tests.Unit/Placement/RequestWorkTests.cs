using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>The total costs of request plans.</summary>
public sealed class RequestWorkTests
{
    private static readonly RegionRtts s_rtts = RegionRtts.Unknown.With("east", "west", 66_000).With("east", "europe", 64_000)
        .With("west", "europe", 146_000);

    [Fact]
    public void Concurrent_steps_cost_as_much_as_the_slowest_one()
    {
        var work = RequestWork.Then(
            RequestWork.Together([Trip("east", "west"), Trip("east", "europe"), Trip("east", "east")]),
            RequestWork.Together([RequestWork.Then(Trip("east", "europe"), Trip("europe", "east")), Trip("east", "west")]),
            RequestWork.None);
        Assert.Equal(["east>west", "east>europe", "europe>east"], work.Awaited(s_rtts).Select(trip => $"{trip.From}>{trip.To}"));
        var said = work.Explain("do it", ("n1", "east"), s_rtts, [], null);
        Assert.Equal((3, 194.0), (said.RoundTrips, said.Ms));
    }

    [Fact]
    public void An_unmeasured_region_counts_as_farthest_and_gives_no_total()
    {
        var said = RequestWork.Together([Trip("east", "west"), Trip("east", "mars")]).Explain("do it", ("n1", "east"), s_rtts, [], null);
        Assert.Equal(("mars", 1, null), (said.Steps[0].To, said.RoundTrips, said.Ms));
    }

    [Fact]
    public void Work_within_a_region_costs_nothing_and_has_a_reason()
    {
        var said = Range(["east", "east", "east"]).Write("east", s_rtts).Explain("write", ("n1", "east"), s_rtts, [], null);
        Assert.Equal((0, 0.0, "A majority of its voters is in east."), (said.RoundTrips, said.Ms, said.Why));
        Assert.Equal("No range is read or written.", RequestWork.None.Explain("nothing", ("n1", "east"), s_rtts, [], null).Why);
    }

    [Theory]
    [InlineData("east,east,europe,europe,west", "europe")]
    [InlineData("east,east,!europe,!europe,west", "west")]
    [InlineData("east,!east,!europe,europe,west", "west")]
    [InlineData("east,east,east,west,europe", "east")]
    public void A_write_waits_for_the_nearest_live_majority(string voters, string farthest)
    {
        var trips = Range(voters.Split(',')).Write("west", s_rtts).Awaited(s_rtts);
        Assert.Equal(["west>east", $"east>{farthest}"], trips.Select(trip => $"{trip.From}>{trip.To}"));
    }

    [Fact]
    public void A_joint_configuration_needs_both_majorities()
    {
        var range = Range(["east", "east", "east"]) with { Outgoing = Places(["east", "west", "west"]) };
        Assert.Equal("west", range.Write("east", s_rtts).Awaited(s_rtts)[^1].To);
    }

    [Fact]
    public void A_global_range_is_read_locally_and_written_in_every_region()
    {
        var range = Range(["east", "east", "east"]) with { Responders = ["europe", "west"] };
        Assert.Equal("europe", Assert.Single(range.Read("europe").Awaited(s_rtts)).To);
        Assert.Equal("east", Assert.Single(range.Read("mars").Awaited(s_rtts)).To);
        Assert.Equal("west", range.Write("east", s_rtts).Awaited(s_rtts)[^1].To);
    }

    private static CostedRange Range(string[] voters) => new(7, "geo.city", "n1", "east", Places(voters), [], []);

    private static VoterPlace[] Places(string[] voters) =>
        [.. voters.Select((region, i) => new VoterPlace(new(i + 1), region.TrimStart('!'), "a", !region.StartsWith('!')))];

    private static RequestWork.Trip Trip(string from, string to) => new RequestWork.Trip(1, "ask", $"it is in {to}", from, to);
}
