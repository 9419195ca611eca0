using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>From where a node reads the rows of a backup: its own storage, or other nodes in pages.</summary>
public sealed class BackupSourceTests
{
    private const string Own = "own";
    private static readonly TableRef s_table = new(Own, "files");
    private int _remoteScans;

    [Fact]
    public void Each_range_is_read_by_one_of_its_followers()
    {
        const int Ranges = 8;
        var story = Begin(new(21), rows: 2 * Ranges, rowBytes: 550_000);
        for (var range = Ranges - 1; range > 0; range--)
        {
            var first = story.Host.RangeOf(s_table).Id.Value;
            story.Do((store, options) => store.SplitRangeAsync(first, ScenarioHost.Key($"k{2 * range:D2}"), options, default));
        }

        // A part has two ranges. Each follower of the first leads the second in some part, so that part must change its node.
        story.Host.RunFor(2_000);
        var (nodes, partition) = (ScenarioHost.NodesOf(East), story.Host.RangeOf(s_table).PartitionId);
        var ranges = story.Host.NodeOf(nodes[0]).System.RangesByStart.Values.Where(range => range.PartitionId == partition);
        foreach (var (i, range) in ranges.Index())
        {
            var leader = nodes[i % 2 == 0 ? 0 : 1 + (i / 4)];
            story.Do((store, options) => store.TransferLeaderAsync(range.Id.Value, $"{leader}", options, default));
        }

        story.Host.RunFor(5_000);
        var backup = BackUp(story, "b");
        Assert.Equal((2 * Ranges, 0, 0), (backup.Rows, _remoteScans, story.Main.RowFileReads));
        Assert.InRange(story.Main.RowFiles.Count(), 5, Ranges);
        AssertRestores(story, backup);
    }

    [Fact]
    public void A_node_continues_within_a_range_without_reading_its_last_file()
    {
        var story = Begin(new(22), rows: 30, rowBytes: 400_000);
        story.Main.ComputeMs = 1_500;
        var backup = BackUp(story, "b");
        Assert.Equal((30, 0, 0), (backup.Rows, _remoteScans, story.Main.RowFileReads));
        Assert.Single(story.Main.NodesWithRows);
        story.Main.ComputeMs = 1;
        AssertRestores(story, backup);
    }

    [Fact]
    public void A_backup_advances_when_two_files_take_longer_than_a_task_may()
    {
        var story = Begin(new(25), rows: 24, rowBytes: 400_000);
        story.Main.ExtraDelayMs = static path => path.EndsWith(".rows", StringComparison.Ordinal) ? 11_000 : 0;
        var backup = BackUp(story, "b");
        Assert.Equal((24, 3), (backup.Rows, story.Main.RowFiles.Count()));
        story.Main.ExtraDelayMs = static _ => 0;
        AssertRestores(story, backup);
    }

    [Fact]
    public void A_node_without_replicas_reads_rows_and_changes_in_pages()
    {
        var story = Begin(new(23, onlyNodeWithMain: $"{ScenarioHost.NodesOf(West)[0]}"), rows: 4, rowBytes: 200_000);
        Assert.Equal(4, BackUp(story, "full").Rows);

        // The versions of one row fill several pages.
        story.Write(s_table, [Delete("k00"), .. Enumerable.Range(0, 5).Select(i => Large("k01", 150_000, 100 + i)), Put("k03", "y")]);
        var changes = BackUp(story, "changes", based: "full");
        Assert.Equal(3, changes.Rows);
        Assert.NotEqual(0, _remoteScans);
        AssertRestores(story, changes);
    }

    [Fact]
    public void Rows_that_are_damaged_on_the_reading_node_come_from_another()
    {
        var story = Begin(new(24), rows: 24, rowBytes: 400_000);
        NodeId? damaged = null;
        story.Main.BeforeCompute = name =>
        {
            for (var flips = damaged is null ? 10 : 0; flips > 0; flips--)
            {
                damaged = story.Host.Nodes.First(node => $"{node}" == name);
                story.Host.Cluster.FlipBit(damaged.Value);
            }
        };
        var begun = story.Do((store, options) => store.BackUpAsync(new(new("main", "b"), new(Own)), options, default));
        story.Host.RunUntil(
            () => damaged is { } node && !story.Host.NodeOf(story.Host.Nodes[^1]).IsLive(node), 60_000, "the node does not stop itself");
        story.Host.Crash([damaged!.Value]);
        Assert.Equal(24, story.End(begun).Examined);
        AssertRestores(story, story.List()[0]);
    }

    private static BackupStory Begin(BackupStory story, int rows, int rowBytes)
    {
        story.Do((store, options) => store.CreateDatabaseAsync(new(Own, East, [East]), options, default));
        story.Create(s_table.Table, new TableLocality.Regional(), database: Own);
        for (var i = 0; i < rows; i++)
        {
            story.Write(s_table, Large($"k{i:D2}", rowBytes, i));
        }

        return story;
    }

    private static void AssertRestores(BackupStory story, BackupInfo backup)
    {
        story.End(story.BeginRestore(backup.Name, "copy"));
        Assert.Equal(story.Rows(s_table, backup.At), story.Rows(s_table with { Database = "copy" }));
    }

    private BackupInfo BackUp(BackupStory story, string name, string? based = null)
    {
        story.Host.Cluster.Net.Observer = envelope => _remoteScans += envelope.Messages.OfType<RangeRequest>()
            .Count(static request => request.Range != SystemKeys.RangeId && request.Operation is RangeOperation.Scan);
        var backup = story.BackUp(Spec(name, based) with { Source = new(Own) });
        story.Host.Cluster.Net.Observer = null;
        return backup;
    }
}
