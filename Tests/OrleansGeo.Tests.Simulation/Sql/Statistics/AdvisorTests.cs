using OrleansGeo.Reports;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Tests.Simulation.Sql.Statistics;

/// <summary>Tests which evidence is enough for advice, and which rules of a database forbid it.</summary>
public sealed class AdvisorTests
{
    private const string Global = "ALTER TABLE public.t SET LOCALITY GLOBAL";
    private const string ToB = "ALTER TABLE public.t SET LOCALITY REGIONAL BY TABLE IN b";

    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);
    private static readonly DatabaseSpec s_database = new("d", "a", ["a", "b", "c"]);
    private static readonly TableDescriptor s_table = new(
        1, "d", new("t", [new("id", DatumType.Int64, Nullable: false), new("p", DatumType.Int64)], ["id"], new TableLocality.Regional()),
        [1, 2], 1, "a", SurvivalGoal.Zone);

    [Theory]
    [InlineData(99, 0, 0, 0, "")]
    [InlineData(100, 0, 0, 0, ToB)]
    [InlineData(500, 500, 100, 0, Global)]
    [InlineData(500, 400, 91, 0, ToB)]
    [InlineData(500, 400, 250, 0, ToB)]
    [InlineData(500, 400, 251, 0, "")]
    [InlineData(0, 0, 0, 1_000, "")]
    public void Advice_needs_a_saving_well_above_what_it_adds(int inB, int inC, int writes, int outside, string advice) =>
        Assert.Equal(advice, Advise(s_database, Node(s_hour, Reads("b", inB), Reads("c", inC), Reads("x", outside), Writes(writes))));

    [Theory]
    [Long]
    [InlineData("b c", Global)]
    [InlineData("a b", ToB)]
    [InlineData("a", "")]
    [InlineData(null, "")]
    public void No_advice_takes_rows_out_of_their_super_region_or_restricted_home(string? group, string advice)
    {
        var database = group is null ? s_database with { Placement = PlacementPolicy.Restricted }
            : s_database with { SuperRegions = [new("g", [.. group.Split(' ')])] };

        Assert.Equal(advice, Advise(database, Node(s_hour, Reads("b", 500), Reads("c", 900))));
    }

    [Fact]
    [Long]
    public void No_table_moves_to_a_super_region_that_is_too_small_for_its_goal()
    {
        var table = s_table with { Spec = s_table.Spec with { Survive = SurvivalGoal.Region }, EffectiveGoal = SurvivalGoal.Region };
        var writes = new Evidence([Node(s_hour, new TableCalls("b", [], [1], 500, 1_000))], IsComplete: true);

        Assert.Equal(500, Assert.Single(Advisor.Advise(s_database, [table], writes)).SavedRoundTrips);
        Assert.Empty(Advisor.Advise(s_database with { SuperRegions = [new("g", ["b"])] }, [table], writes));
    }

    [Theory]
    [Long]
    [InlineData(100, Global)]
    [InlineData(1_000_000, "")]
    public void Writes_hold_back_a_global_table_also_if_it_survives_a_region(int writes, string advice)
    {
        var table = s_table with { Spec = s_table.Spec with { Survive = SurvivalGoal.Region }, EffectiveGoal = SurvivalGoal.Region };
        var node = Node(s_hour, Reads("b", 500), Reads("c", 500), Writes(writes) with { RoundTrips = writes });

        Assert.Equal(advice, string.Concat(Advisor.Advise(s_database, [table], new([node], true)).Select(static one => one.Statement)));
    }

    [Theory]
    [Long]
    [InlineData(3_600, 10, Global)]
    [InlineData(120, 10, "")]
    [InlineData(59, 0, "")]
    public void The_writes_of_a_restarted_node_count_at_their_rate(int seconds, int writes, string advice) => Assert.Equal(
        advice, Advise(s_database, Node(s_hour, Reads("b", 500), Reads("c", 500)), Node(TimeSpan.FromSeconds(seconds), Writes(writes))));

    [Theory]
    [Long]
    [InlineData(3, 10_010, 10, "id", 1)]
    [InlineData(3, 10_010, 10, "p", 0)]
    [InlineData(2, 10_010, 10, "id", 0)]
    [InlineData(3, 10_009, 10, "id", 0)]
    [InlineData(3, 100_000, 10_001, "id", 0)]
    public void An_index_needs_several_searches_that_read_many_other_rows(int searches, int read, int found, string indexed, int count)
    {
        var spec = s_table.Spec with { ForeignKeys = [new("k", ["p"], "t", ["id"])], Indexes = [new("i", [indexed])] };
        var evidence = new Evidence([new(s_hour, [], [new(1, "k", searches, read, found)])], IsComplete: false);
        var table = s_table with { Spec = spec, IndexStates = [new(2, IndexPhase.Ready)] };

        Assert.Equal(count, Advisor.Advise(s_database, [table], evidence).Length);
    }

    private static TableCalls Reads(string region, int calls) => new(region, [1], [], calls, RoundTrips: calls);

    private static TableCalls Writes(int calls) => new("a", [], [1], calls, RoundTrips: 0);

    private static NodeTableUse Node(TimeSpan period, params ImmutableArray<TableCalls> calls) => new(period, calls, []);

    private static string Advise(DatabaseSpec database, params ImmutableArray<NodeTableUse> nodes) =>
        string.Concat(Advisor.Advise(database, [s_table], new(nodes, IsComplete: true)).Select(static one => one.Statement));
}
