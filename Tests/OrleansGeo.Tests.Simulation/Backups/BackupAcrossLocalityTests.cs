using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Backups of a table whose locality changes between them, or after their moment.</summary>
[Long]
public sealed class BackupAcrossLocalityTests
{
    private readonly BackupStory _story = new(31);

    [Fact]
    public void Incremental_backups_restore_the_rows_of_their_moments_through_every_locality()
    {
        var table = _story.Create("people", new TableLocality.RegionalByRow("region"));
        _story.Write(table, Put("a", "1", East), Put("b", "2", West), Put("c", "3", Europe));
        var backups = new List<BackupInfo> { _story.BackUp(Spec("b0")) };
        TableLocality[] localities = [new TableLocality.Regional(), new TableLocality.Global(), new TableLocality.Regional(West)];
        foreach (var locality in localities)
        {
            Move(table, locality);
            _story.Write(table, Put("b", $"{backups.Count}0"), Put($"new{backups.Count}", $"{backups.Count}1"));
            backups.Add(_story.BackUp(Spec($"b{backups.Count}", backups[^1].Name)));
        }

        foreach (var backup in backups)
        {
            _story.End(_story.BeginRestore(backup.Name, backup.Name));
            _story.AssertRestored(table, backup.At, table with { Database = backup.Name });
        }
    }

    [Fact]
    public void Old_versions_of_a_super_region_need_its_location_after_their_table_has_left()
    {
        DatabaseSpec bound = new("bound", East, [East, Europe]) { SuperRegions = [new("eu", [Europe])] };
        _story.Do((store, options) => store.CreateDatabaseAsync(bound, options, default));
        var table = _story.Create("people", new TableLocality.RegionalByRow("region"), database: bound.Name);
        var then = _story.Do((store, options) => store.WriteRowAsync(table, Put("c", "3", Europe), options, default)).Version;
        _story.Write(table, Delete("c"));
        Move(table, new TableLocality.Regional());

        BackupSpec now = new(new("main", "b"), new(bound.Name));
        var past = _story.Try((store, options) => store.BackUpAsync(now with { At = then }, options, default));
        Assert.Equal("region-location-needed", past.Error?.Code);
        Assert.Equal(0, _story.BackUp(now).Rows);
    }

    private void Move(TableRef table, TableLocality locality) =>
        _story.End(_story.Do((store, options) => store.MoveTableAsync(table, new(locality), options, default)));
}
