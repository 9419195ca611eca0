using OrleansGeo.Hosting;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>
/// Backups and restores run while clients write, ranges split, and nodes, disks, clocks, the network and the storage fail.
/// </summary>
public sealed class BackupFaultTests
{
    private const int Keys = 60;
    private const int Writers = 3;
    private static readonly string[] s_regions = [East, West, Europe];
    private bool _isWriting = true;

    /// <summary>With seed 42, splits once kept a backup from beginning.</summary>
    public static TheoryData<int> Seeds => [.. TestSeeds.Take(1).Select(static seed => checked((int)seed)).Union([42])];

    [Theory]
    [Long]
    [MemberData(nameof(Seeds))]
    public void A_restored_database_equals_the_original_under_all_faults(int seed)
    {
        var story = new BackupStory((ulong)seed, static options => options with { SplitBytes = 4_000 });
        var tables = Fill(story);
        var now = story.Host.World.NowMicros;
        var faults = new FaultSettings { StartMicros = now, HealMicros = now + 80_000_000, DurationMicrosMax = 4_000_000 };
        FaultPlan.Draw(new((ulong)seed), WanTopology.Demo, faults).Schedule(story.Host.World, story.Host.Cluster);
        (story.Main.DelayMsMax, story.Main.ComputeMs, story.Main.FailureRate) = (400, 50, 0.05);

        var (full, changes) = (story.BackUp(Spec("full")), story.BackUp(Spec("changes", based: "full")));
        _isWriting = false;
        OperationInfo[] operations =
            [story.BeginRestore("changes", "later"), story.BeginRestore("full", "earlier"), story.BeginVerify("changes")];
        Array.ForEach(operations, operation => story.End(operation));
        story.Host.World.RunFor(Math.Max(1, faults.HealMicros + 1_000_000 - story.Host.World.NowMicros));
        Assert.Equal(["full"], changes.Needs);
        Assert.NotEqual(story.Rows(tables[1], full.At), story.Rows(tables[1], changes.At));
        foreach (var table in tables)
        {
            story.AssertRestored(table, full.At, table with { Database = "earlier" });
            story.AssertRestored(table, changes.At, table with { Database = "later" });
        }
    }

    [Fact]
    [ShowsPlantedBug(FollowerScans.BugReadsNow, "Collections differ")]
    public void A_backup_under_load_shows_one_moment()
    {
        var story = new BackupStory(3);
        var tables = Fill(story);
        var backup = story.BackUp(Spec("loaded"));
        _isWriting = false;
        story.End(story.BeginRestore("loaded", "copy"));
        Assert.All(tables, table => Assert.Equal(story.Rows(table, backup.At), story.Rows(table with { Database = "copy" })));
    }

    [Fact]
    public void Backup_and_restore_continue_after_the_crash_of_their_nodes()
    {
        const int Rows = 24;
        var story = new BackupStory(4);
        var table = story.Create("files", new TableLocality.Regional());
        for (var i = 0; i < Rows; i++)
        {
            story.Write(table, Large($"k{i:D2}", 400_000, i));
        }

        // A task reports after two seconds. So with these delays, it never has all files.
        story.Main.DelayMsMax = 2_000;
        story.Main.ExtraDelayMs = static path => path.EndsWith(".rows", StringComparison.Ordinal) ? 2_000 : 0;
        var backup = Interrupt(story, story.Do((store, options) => store.BackUpAsync(Spec("large"), options, default)), Rows);
        var restore = Interrupt(story, story.BeginRestore("large", "copy"), Rows);
        Assert.Equal((Rows, Rows), (backup.Examined, restore.Examined));
        Assert.InRange(story.Main.RowFiles.Count(), 3, 5);
        story.AssertRestored(table, story.List()[0].At, table with { Database = "copy" });
    }

    private static OperationInfo Interrupt(BackupStory story, OperationInfo operation, int rows)
    {
        story.Host.RunUntil(() => story.Get(operation).Examined > 0, 120_000, "the operation does not begin");
        Assert.InRange(story.Get(operation).Examined, 1, rows - 1);
        story.Host.Crash(story.Host.Nodes);
        story.Host.Restart(story.Host.Nodes);
        story.Host.AwaitReady();
        return story.End(operation);
    }

    private TableRef[] Fill(BackupStory story)
    {
        TableRef[] tables =
        [
            story.Create("orders", new TableLocality.Regional(West), isUnique: true),
            story.Create("users", new TableLocality.RegionalByRow("region")),
            story.Create("rates", new TableLocality.Global()),
        ];
        Array.ForEach(tables, table => story.Write(table, Enumerable.Range(0, Keys).Select(key => Put($"k{key}", $"first-{key}"))));
        for (var i = 0; i < Writers; i++)
        {
            var prng = story.Host.World.Prng.Fork(100);
            story.Host.Begin(() => WriteAsync(story.Host, prng));
        }

        return tables;
    }

    // Each transaction changes all three tables. Users move between regions.
    private async Task WriteAsync(ScenarioHost host, Prng prng)
    {
        while (_isWriting)
        {
            var (key, value) = ($"k{prng.Below(Keys)}", $"v{prng.Below(1_000)}");
            ImmutableArray<TransactionWrite> writes =
            [
                new("orders", prng.Chance(0.2) ? Delete(key) : Put(key, value)),
                new("users", prng.Chance(0.2) ? Delete(key) : Put(key, value, s_regions[prng.Below(s_regions.Length)])),
                new("rates", Put(key, value)),
            ];
            if (host.StoreOf(host.Nodes[prng.Below(host.Nodes.Count)]) is { } store)
            {
                await store.TransactAsync(
                    Database, new(TransactionIsolation.Serializable, [], [], writes), new(TimeSpan.FromSeconds(2)), default);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), host.Time);
        }
    }
}
