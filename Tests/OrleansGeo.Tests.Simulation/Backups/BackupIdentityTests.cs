using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>A cluster meets backups of another one that has the same cluster id, and has given the same ids to its tables.</summary>
public sealed class BackupIdentityTests
{
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly BackupSchedule s_schedule = new("often", "* * * * *", "main", new(Database), Keep: 1, FullEvery: 5);

    [Fact]
    public void A_backup_of_an_earlier_installation_is_never_a_base()
    {
        var (story, old) = AfterBackupOfAnother(seed: 52);
        var refused = story.Try((store, options) => store.BackUpAsync(Spec("new", based: old), options, default)).Error;
        Assert.Equal("unsuitable-base", refused?.Code);

        RemoveInstances(story);
        AssertFull(story, story.BackUp(Spec("new", based: old)));
    }

    // With the same seed, the cluster is the other one before its write, as after all disks were reset to snapshots.
    [Fact]
    [ShowsPlantedBug(BackupBases.BugTrustsIds, "Actual: k=lost v=x")]
    public void A_backup_that_the_cluster_does_not_remember_is_no_base()
    {
        var (story, old) = AfterBackupOfAnother(seed: 51);
        AssertFull(story, story.BackUp(Spec("new", based: old)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_schedule_neither_uses_nor_deletes_backups_of_an_earlier_installation(bool hasInstance)
    {
        var (story, old) = AfterBackupOfAnother(seed: 52);
        if (!hasInstance)
        {
            RemoveInstances(story);
        }

        var own = story.RunOnce(s_schedule);
        story.Host.RunFor(4_000);
        Assert.Equal([(own, 0), (old, 0)], story.List().Select(static backup => (backup.Name, backup.Needs.Length)));
    }

    [Fact]
    public void A_schedule_ends_and_deletes_its_chain_from_before_an_upgrade()
    {
        var story = new BackupStory(53);
        story.Write(s_table, Put("a", "x"));
        var full = story.RunOnce(s_schedule);
        story.Do((store, options) => store.AlterTableAsync(s_table, new TableAlteration.Rename("renamed"), options, default));
        var changes = story.RunOnce(s_schedule, full);
        RemoveInstances(story);
        Assert.Equal([full], story.List()[0].Needs);
        Assert.Equal(1, story.End(story.BeginVerify(changes)).Examined);

        var next = story.RunOnce(s_schedule, changes);
        story.Host.RunUntil(() => story.List() is [var only] && only.Name == next, 10_000, "the old chain stays");
    }

    [Fact]
    public void A_chain_that_mixes_the_tables_of_two_installations_is_refused()
    {
        var story = new BackupStory(54);
        story.Write(s_table, Put("a", "x"));
        story.BackUp(Spec("old"));
        story.BackUp(Spec("new", based: "old"));
        RemoveInstances(story);

        // The earlier installation has created its two tables in the other order.
        Rewrite(story, "old/", static manifest =>
        {
            var read = BackupJson.Parse<BackupManifest>(Encoding.UTF8.GetBytes(manifest.ToJsonString()));
            var tables = read.Tables.Zip(read.Tables.Reverse(), static (table, other) =>
                ManifestTable.Of(table.DecodeTable() with { Spec = other.DecodeTable().Spec }, table.Parts));
            manifest["tables"] = JsonNode.Parse(BackupJson.Format(read with { Tables = [.. tables] }))!["tables"]!.DeepClone();
        });
        GeoError?[] refusals =
        [
            story.Try((store, options) => store.VerifyBackupAsync(new("main", "new"), options, default)).Error,
            story.Try((store, options) => store.RestoreBackupAsync(new(new("main", "new"), "copy"), options, default)).Error,
        ];
        Assert.All(refusals, static error => Assert.Contains("another installation", error?.Detail, StringComparison.Ordinal));
        Assert.Equal([false, true], story.List().Select(static backup => backup.IsComplete));
    }

    // Returns a new cluster whose location has the scheduled backup of an earlier one, and the name of that backup.
    private static (BackupStory Story, string Backup) AfterBackupOfAnother(ulong seed)
    {
        var (earlier, story) = (new BackupStory(51), new BackupStory(seed));
        earlier.Write(s_table, Put("lost", "x"));
        var name = earlier.RunOnce(s_schedule);
        foreach (var (path, content) in earlier.Main.Files)
        {
            story.Main.Files[path] = content;
        }

        var laterMs = earlier.List()[0].At.WallMillis - ((IGatewayHost)story.Host.NodeOf(story.Runner)).WallTime.WallMillis + 1_000;
        Assert.All(story.Host.Nodes, node => story.Host.Cluster.JumpClock(node, laterMs));
        story.Host.RunFor(2_000);
        story.Write(s_table, Put("own", "y"));
        return (story, name);
    }

    private static void AssertFull(BackupStory story, BackupInfo backup)
    {
        story.End(story.BeginRestore(backup.Name, "copy"));
        Assert.Equal(["k=own v=y"], story.Rows(s_table with { Database = "copy" }));
        Assert.Empty(backup.Needs);
    }

    // Makes all backups look like those of the first release.
    private static void RemoveInstances(BackupStory story) =>
        Rewrite(story, string.Empty, static manifest => manifest["backup"]!.AsObject().Remove("instance"));

    private static void Rewrite(BackupStory story, string prefix, Action<JsonNode> change)
    {
        var files = story.Main.Files;
        foreach (var path in files.Keys.Where(path =>
            path.StartsWith(prefix, StringComparison.Ordinal) && path.EndsWith("manifest.json", StringComparison.Ordinal)).ToArray())
        {
            var (manifest, folder) = (JsonNode.Parse(files[path])!, path[..path.LastIndexOf('/')]);
            change(manifest);
            files[path] = Encoding.UTF8.GetBytes(manifest.ToJsonString());
            files[$"{folder}/backup.json"] = Encoding.UTF8.GetBytes(manifest["backup"]!.ToJsonString());
            files[$"{folder}/manifest.sha256"] =
                Encoding.UTF8.GetBytes($"{Convert.ToHexStringLower(SHA256.HashData(files[path]))}  manifest.json\n");
        }
    }
}
