using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Counts, conditions and indexes without letter case in three regions.</summary>
public sealed class QueryStoryTests
{
    private const int RowsWritten = 60;

    private static readonly TableRef s_users = new("geo", "users");
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));
    private static readonly ScanRequest s_all = new([], null, null, [], false, 2, null);
    private static readonly IndexSpec s_byMail = new("byMail", [IndexSpec.Lower("mail")], Unique: true);

    private readonly ScenarioHost _host = new(71, static options => options with { WorkLimits = new(FirstWork: 1, PieceWork: 2) });

    [Theory]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("global")]
    public void A_long_count_shows_one_moment_despite_writes_splits_and_crashes(string locality)
    {
        Create(locality switch
        {
            "regional" => new TableLocality.Regional(),
            "global" => new TableLocality.Global(),
            _ => new TableLocality.RegionalByRow("region"),
        });
        for (var i = 0; i < RowsWritten; i++)
        {
            Ok(Write(1 + (i % 9), WriteKind.Put, $"k{i:D2}", "m"));
        }

        _host.RunFor(5_000);
        _host.World.BesideMicrosMax = 200_000;
        var whole = Count(8, null, s_options);
        Assert.Equal(new(RowsWritten, null), Ok(whole));
        var first = Count(8, null, new(TimeSpan.FromMilliseconds(whole.Meta.ElapsedMs)));
        Assert.InRange(Ok(first).Rows, 1, RowsWritten - 1);
        _host.World.BesideMicrosMax = 0;
        Ok(Write(1, WriteKind.Delete, "k59", null));
        Ok(Write(4, WriteKind.Delete, "k58", null));
        Ok(Write(7, WriteKind.Put, "z", "m"));
        Split("k50");
        _host.Crash([new(1)]);
        _host.RunFor(10_000);

        var last = Count(5, Ok(first).Next, s_options);
        Assert.Equal((new RowCount(RowsWritten, null), first.Meta.ReadTimestamp), (Ok(last), last.Meta.ReadTimestamp));
        Assert.Equal(new(RowsWritten - 1, null), Ok(Count(5, null, s_options)));
        Assert.Equal(RowsWritten - 1, Estimate(8));
    }

    [Fact]
    public void An_estimate_of_many_ranges_scales_the_answers_of_some()
    {
        Create(new TableLocality.Regional());
        for (var i = 0; i < 40; i++)
        {
            Ok(Write(1, WriteKind.Put, $"k{i:D2}", "m"));
            if (i > 0)
            {
                Split($"k{i:D2}");
            }
        }

        Assert.Equal(40, Estimate(7));
    }

    [Fact]
    public void A_group_of_conditions_sees_the_region_of_a_row()
    {
        Create(new TableLocality.RegionalByRow("region"));
        Ok(Write(1, WriteKind.Put, "east", null));
        Ok(Write(4, WriteKind.Put, "west", "m"));
        Ok(Write(7, WriteKind.Put, "europe", "m"));
        var condition = new ScanCondition("region", ScanOperator.Equal, Datum.FromString(ScenarioHost.RegionOf(new(4))))
            .Or(new("mail", ScanOperator.IsNull, Datum.Null));
        var scan = s_all with { Where = [condition] };
        Assert.Equal(2, Ok(_host.Ask(7, store => store.CountRowsAsync(s_users, scan, ReadBound.Strong, s_options, default))).Rows);
        Assert.Equal((null, null, "condition-failed"), (Require("east"), Require("west"), Require("europe")));

        string? Require(string key) => _host.Ask(7, store => store.TransactAsync(
            "geo",
            new(TransactionIsolation.Serializable, [], [new TransactionCondition.Field("users", ScenarioHost.Key(key), condition)], []),
            s_options, default)).Error?.Code;
    }

    [Fact]
    public void Letter_case_is_ignored_across_regions_that_follow_from_the_column()
    {
        RegionCase capitals = new("europe-west1", [new("mail", [Datum.FromString("ANN")])]);
        Create(new TableLocality.RegionalByRow("region", new([capitals, new(ScenarioHost.Home, [])])));
        Ok(Write(1, WriteKind.Put, "a", "ann"));
        Ok(Write(1, WriteKind.Put, "b", "ANN"));
        Assert.Equal(OperationState.Failed, Work(new IndexWork.Add(s_byMail)).State);
        Ok(Write(1, WriteKind.Merge, "b", "Bob"));
        Assert.Equal(OperationState.Done, Work(new IndexWork.Add(s_byMail)).State);

        Assert.Equal("unique-violation", Write(4, WriteKind.Put, "c", "ANN").Error?.Code);
        Assert.Equal("unique-violation", Write(7, WriteKind.Merge, "b", "Ann").Error?.Code);
        Ok(Write(7, WriteKind.Merge, "a", "ANN"));
        Ok(Write(7, WriteKind.Merge, "b", "Cy"));
        Ok(Write(4, WriteKind.Put, "c", "bob"));
        Ok(Write(4, WriteKind.Put, "d", null));
        Ok(Write(4, WriteKind.Put, "e", null));
        var verified = Work(new IndexWork.Verify(s_byMail.Name));
        Assert.Equal((OperationState.Done, 0), (verified.State, verified.Faults));
    }

    private void Create(TableLocality locality)
    {
        var spec = new TableSpec("users", [new("id", DatumType.String), new("mail", DatumType.String)], ["id"], locality);
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_options, default)));
        _host.RunFor(5_000);
    }

    private GeoResult<WriteResult> Write(int node, WriteKind kind, string key, string? mail)
    {
        RowWrite write = new(kind, ScenarioHost.Key(key), mail is null ? [] : [new("mail", Datum.FromString(mail))], Precondition.None);
        return _host.Ask(node, store => store.WriteRowAsync(s_users, write, s_options, default));
    }

    private GeoResult<RowCount> Count(int node, string? next, RequestOptions options) =>
        _host.Ask(node, store => store.CountRowsAsync(s_users, s_all with { PageToken = next }, ReadBound.Strong, options, default));

    private long Estimate(int node) => Ok(_host.Ask(node, store => store.EstimateRowsAsync(s_users, s_all, s_options, default))).Rows;

    private void Split(string key)
    {
        var last = Ok(_host.Ask(1, store => store.ListRangesAsync(s_users, s_options, default))).Items[^1];
        Ok(_host.Ask(1, store => store.SplitRangeAsync(last.Id, ScenarioHost.Key(key), s_options, default)));
    }

    private OperationInfo Work(IndexWork work)
    {
        var id = Ok(_host.Ask(1, store => store.WorkOnIndexAsync(s_users, work, s_options, default))).Id;
        _host.RunFor(30_000);
        return Ok(_host.Ask(1, store => store.GetOperationAsync(id, s_options, default)));
    }
}
