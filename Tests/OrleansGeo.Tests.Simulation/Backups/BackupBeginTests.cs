using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Operations on backups begin while the catalog changes. A slow location makes their planning take seconds.</summary>
public sealed class BackupBeginTests
{
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly BackupStory _story = new(41);

    [Fact]
    public void Operations_begin_while_ranges_split_all_the_time()
    {
        var table = _story.Create("people", new TableLocality.Regional());
        _story.Write(table, Put("a", "x"));
        var source = new BackupSource(Database) { Tables = [table.Table] };
        _story.BackUp(Spec("full") with { Source = source });
        _story.Main.ExtraDelayMs = static _ => 700;
        var isSplitting = true;
        _story.Host.Begin(async () =>
        {
            for (var key = 999; isSplitting; key--)
            {
                var (store, range) = (_story.Host.StoreOf(new(1))!, _story.Host.RangeOf(s_table).Id.Value);
                await store.SplitRangeAsync(range, ScenarioHost.Key($"{key}"), s_patient, default);
                await Task.Delay(TimeSpan.FromMilliseconds(700), _story.Host.Time);
            }
        });

        OperationInfo[] begun =
        [
            Ok(_story.Host.Ask(2, store => store.BackUpAsync(Spec("changes", based: "full") with { Source = source }, s_patient, default))),
            Ok(_story.Host.Ask(2, store => store.RestoreBackupAsync(new(new("main", "full"), "copy"), s_patient, default))),
        ];
        isSplitting = false;
        _story.Main.ExtraDelayMs = static _ => 0;
        Array.ForEach(begun, operation => _story.End(operation));
        Assert.Equal(_story.Rows(table), _story.Rows(table with { Database = "copy" }));

        // The restore has used no id of a split.
        var view = _story.Host.NodeOf(new(2)).System;
        long[] ids = [.. view.RangesByStart.Values.Select(static range => range.Id.Value), .. view.TablesByPartition.Keys];
        Assert.Distinct(ids.Append(view.Databases["copy"].Id));
    }

    [Fact]
    [ShowsPlantedBug(OperationBegins.BugIgnoresOthers, "Expected: backup-in-use Actual: null")]
    public void A_backup_is_not_deleted_while_another_begins_to_need_it()
    {
        _story.Write(s_table, Put("a", "x"));
        _story.BackUp(Spec("full"));
        _story.BackUp(Spec("other"));

        // Only the deletion lists all backups, so only it is slow.
        _story.Main.ExtraDelayMs = static path => path.StartsWith("other/", StringComparison.Ordinal) ? 8_000 : 0;
        GeoResult<OperationInfo>? deletion = null;
        _story.Host.Begin(
            async () => deletion = await _story.Host.StoreOf(new(1))!.DeleteBackupAsync(new("main", "full"), s_patient, default));
        _story.Host.RunFor(1_000);
        _story.Main.ExtraDelayMs = static _ => 0;
        _story.BackUp(Spec("changes", based: "full"));
        Assert.Null(deletion);
        _story.Host.RunUntil(() => deletion is not null, 40_000, "the deletion has no answer");
        Assert.Equal("backup-in-use", deletion!.Error?.Code);
    }
}
