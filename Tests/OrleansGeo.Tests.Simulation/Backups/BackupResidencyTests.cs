using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Rows become bound to a super region after the moment of a copy or backup.</summary>
public sealed class BackupResidencyTests
{
    private const string Own = "own";
    private readonly BackupStory _story = new(71);

    public BackupResidencyTests() =>
        _story.Do((store, options) => store.CreateDatabaseAsync(new(Own, Europe, [Europe, East]), options, default));

    [Fact]
    public void A_copy_of_an_earlier_moment_stays_in_the_super_region()
    {
        TableRef[] tables = [Create("global", new TableLocality.Global()), Create("east", new TableLocality.Regional(East))];
        var before = _story.BackUp(new(new("main", "b"), new(Own))).At;
        Bind(tables);
        var id = _story.Do((store, options) => store.DropTableAsync(tables[1], options, default)).Id;
        foreach (var (name, copy) in new[] { ("global", "one"), ($"east@{id}", "two") })
        {
            _story.End(_story.Do((store, options) => store.CopyTableAsync(new(Own, name), copy, before, options, default)));
            Assert.Equal(["k=a v=x"], _story.Rows(new(Own, copy)));
            Assert.All(
                _story.Host.RangeOf(new(Own, copy)).Configuration.Members(), node => Assert.Equal(Europe, ScenarioHost.RegionOf(node)));
        }
    }

    [Fact]
    [Long]
    public void The_home_of_a_table_binds_the_rows_of_the_table_that_it_has_replaced()
    {
        var table = Create("east", new TableLocality.Regional(East));
        var before = _story.BackUp(new(new("main", "b"), new(Own))).At;
        _story.Do((store, options) =>
            store.ExecuteSqlAsync(Own, new("ALTER TABLE east ADD n serial", []), ReadBound.Strong, options, default));
        Bind(table);

        var restore = new RestoreSpec(new("main", "b"), Own) { Tables = Pairs(("east", "again")) };
        Assert.Equal("rows-leave-region", _story.Try((store, options) => store.RestoreBackupAsync(restore, options, default)).Error?.Code);
        _story.End(_story.Do((store, options) => store.CopyTableAsync(table, "copy", before, options, default)));
        Assert.Equal(["k=a v=x"], _story.Rows(new(Own, "copy")));
        Assert.All(
            _story.Host.RangeOf(new(Own, "copy")).Configuration.Members(), node => Assert.Equal(Europe, ScenarioHost.RegionOf(node)));
    }

    [Fact]
    public void A_dropped_table_follows_a_new_super_region_and_returns_there()
    {
        var table = Create("dropped", new TableLocality.Regional());
        var range = _story.Host.RangeOf(table).Span.Start;
        _story.Do((store, options) => store.DropTableAsync(table, options, default));
        Bind();
        AssertInEurope();
        _story.Do((store, options) => store.UndropTableAsync(table, null, options, default));
        _story.Host.RunFor(2_000);
        AssertInEurope();

        void AssertInEurope() => Assert.All(
            _story.Host.NodeOf(_story.Runner).System.RangesByStart[range].Configuration.Members(),
            node => Assert.Equal(Europe, ScenarioHost.RegionOf(node)));
    }

    [Fact]
    public void A_copy_is_refused_if_its_rows_were_in_several_regions()
    {
        var table = _story.Create("users", new TableLocality.RegionalByRow("region"), database: Own);
        var before = _story.Do((store, options) => store.WriteRowAsync(table, Put("a", "x", East), options, default)).Version;
        Bind(table);
        var refused = _story.Try((store, options) => store.CopyTableAsync(table, "copy", before, options, default)).Error;
        Assert.Equal("rows-leave-region", refused?.Code);
    }

    [Fact]
    public void A_backup_from_before_the_super_region_does_not_let_rows_leave()
    {
        var table = Create("global", new TableLocality.Global());
        _story.BackUp(new(new("main", "b"), new(Own)));
        var paused = _story.Do((store, options) => store.BackUpAsync(new(new("main", "paused"), new(Own)), options, default));
        _story.Do((store, options) => store.SteerOperationAsync(paused.Id, OperationCommand.Pause, options, default));
        Bind(table);
        RestoreSpec[] restores = [new(new("main", "b"), Own) { Tables = Pairs(("global", "again")) }, new(new("main", "b"), "other")];
        Assert.All(restores, spec => Assert.Equal(
            "rows-leave-region", _story.Try((store, options) => store.RestoreBackupAsync(spec, options, default)).Error?.Code));
        _story.End(_story.BeginRestore("b", "other", (Europe, Europe)));

        _story.Do((store, options) => store.SteerOperationAsync(paused.Id, OperationCommand.Resume, options, default));
        Assert.Contains($"must stay in {Europe}", _story.End(paused, OperationState.Failed).Failure, StringComparison.Ordinal);
    }

    private TableRef Create(string name, TableLocality locality)
    {
        var table = _story.Create(name, locality, database: Own);
        _story.Write(table, Put("a", "x"));
        return table;
    }

    private void Bind(params TableRef[] tables)
    {
        Array.ForEach(tables, table =>
            _story.End(_story.Do((store, options) => store.MoveTableAsync(table, new(new TableLocality.Regional()), options, default))));
        var change = new DatabaseChange.SetSuperRegion(new("eu", [Europe]));
        _story.End(_story.Do((store, options) => store.ChangeDatabaseAsync(Own, change, options, default)));
    }
}
