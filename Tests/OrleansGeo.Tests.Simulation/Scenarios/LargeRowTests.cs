using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Rows at the limit of their size, and reads of keys whose rows do not fit into one answer.</summary>
public sealed class LargeRowTests
{
    // The rest of a stored row is for its format, and the id and length of its column.
    private const int LargestText = GeoLimits.LargeRowBytesMax - 8;
    private const int Rows = 40;
    private const int RowBytes = 1_000;
    private const int AnswerRowsMax = 5;

    private static readonly TableRef s_table = new("geo", "t");

    [Fact]
    [Long]
    public void The_largest_row_reaches_a_snapshot_a_feed_and_a_backup()
    {
        var story = new BackupStory(31);
        var (host, text) = (story.Host, new string('a', LargestText));
        host.Expect("ok CREATE TABLE t (k text PRIMARY KEY, v text)");
        host.RunFor(2_000);
        var before = Ok(host.Write(1, s_table, "k", "small")).Version;
        var behind = host.RangeOf(s_table).Configuration.Voters.First(node => node != host.LeaseholderOf(s_table));
        host.Crash([behind]);

        var refused = host.Write(7, s_table, "k", text + "a", SqlHost.Patient);
        Assert.Equal("the row has 4194305 bytes; the limit is 4194304 bytes", refused.Error?.Detail);
        Ok(host.Write(7, s_table, "k", text, SqlHost.Patient));
        Ok(host.Query(4, "UPDATE t SET v = upper(v)"));
        host.RunFor(30_000);
        host.Restart([behind]);
        host.AwaitReady();
        host.RunUntil(() => host.NodeOf(behind).Counters.SnapshotsApplied > 0, 60_000, "no snapshot has arrived");
        host.RunFor(5_000);

        var stale = Ok(host.Read(behind.Value, s_table, "k", new ReadBound.Bounded(30_000, LocalOnly: true)));
        Assert.Equal(text.ToUpperInvariant(), stale.Row["v"].AsString());
        var feed = new ChangeRequest("geo", "t", new ChangeStart.Since(before), WithBefore: true);
        var changes = new List<CommittedChange>();
        for (var pages = 0; pages < 20 && changes.Count < 2; pages++)
        {
            var page = story.Do((store, options) => store.ReadChangesAsync(feed, options, default));
            changes.AddRange(page.Changes);
            feed = feed with { Start = new ChangeStart.After(page.Cursor) };
        }

        Assert.True(changes is [_, var update] && update.Before!["v"].AsString() == text && update.Row!["v"] == stale.Row["v"]);

        story.BackUp(BackupStory.Spec("full"));
        story.End(story.BeginRestore("full", "copy"));
        Assert.True(Ok(host.Read(1, new("copy", "t"), "k")).Row["v"] == stale.Row["v"]);
    }

    [Theory]
    [InlineData("REGIONAL")]
    [InlineData("GLOBAL")]
    [ShowsPlantedBug(ReadEvaluator.BugReadsAllKeys, "rows in one answer", "REGIONAL")]
    public void Reads_of_many_large_rows_are_answered_in_parts(string locality)
    {
        var host = Filled(locality);
        var (ids, all) = (string.Join(", ", Enumerable.Range(1, Rows)), $"{Rows} {Rows * RowBytes}");
        ImmutableArray<ImmutableArray<Datum>> keys = [.. Enumerable.Range(1, Rows).Select(static id => ImmutableArray.Create(Id(id)))];
        foreach (var node in (int[])[1, 2, 7])
        {
            foreach (var bound in (ReadBound[])[ReadBound.Strong, new ReadBound.Bounded(5_000)])
            {
                var rows = Ok(host.Ask(node, store => store.ReadRowsAsync(s_table, keys, bound, SqlHost.Patient, default))).Items;
                Assert.Equal(keys.Select(static key => key[0]), rows.Select(static row => row!.Row["n"]));
            }

            Assert.Equal(all, host.Query(node, $"SELECT count(*), sum(length(v)) FROM t WHERE id IN ({ids})").Text());
            Assert.Equal(all, host.Query(node, $"SELECT count(*), sum(length(v)) FROM t WHERE n IN ({ids})").Text());
            Assert.Equal(all, host.Query(node, "SELECT count(*), sum(length(v)) FROM (SELECT v FROM t FOR UPDATE) s").Text());
        }

        Ok(host.Query(2, $"UPDATE t SET n = -n WHERE id IN ({ids})"));
        Assert.Equal($"{Rows}", host.Query(2, "SELECT count(*) FROM t WHERE n = -id").Text());
    }

    [Fact]
    public void A_page_of_an_index_misses_no_row_when_it_reads_fewer()
    {
        var host = Filled("REGIONAL");
        var scan = new ScanRequest([], null, null, [], false, 1_000, null) { Index = "by_n" };
        var page = Ok(host.Ask(2, store => store.ScanAsync(s_table, scan, ReadBound.Strong, SqlHost.Patient, default)));
        Assert.Equal(Enumerable.Range(1, Rows).Select(Id), page.Rows.Select(static row => row.Row["n"]));
    }

    [Fact]
    public void A_deletion_removes_large_rows_in_small_transactions()
    {
        var host = Filled("REGIONAL");
        var start = Ok(host.Ask(1, store => store.ReadChangesAsync(new("geo", "t", ChangeStart.Now), SqlHost.Patient, default))).Cursor;
        Ok(host.Ask(1, store => store.DeleteRowsAsync(s_table, RowSelection.All, SqlHost.Patient, default)));
        host.RunFor(15_000);

        var feed = new ChangeRequest("geo", "t", new ChangeStart.After(start));
        var changes = Ok(host.Ask(1, store => store.ReadChangesAsync(feed, SqlHost.Patient, default))).Changes;
        Assert.Equal(Rows, changes.Length);
        Assert.All(changes.CountBy(static change => change.Version), static commit => Assert.InRange(commit.Value, 1, AnswerRowsMax));
    }

    private static Datum Id(int id) => Datum.FromInt64(id);

    // The limits are as many times smaller as the rows.
    private static ScenarioHost Filled(string locality)
    {
        var limits = new WorkLimits(PieceWork: 64) { ReadBytes = ((AnswerRowsMax - 1) * RowBytes) + 500 };
        var host = new ScenarioHost(810_101, options => options with { WorkLimits = limits }, syncMicros: 200);
        host.Expect($"""
            ok CREATE TABLE t (id bigint PRIMARY KEY, n bigint, v text) LOCALITY {locality}
            ok CREATE INDEX by_n ON t (n)
            ok INSERT INTO t SELECT i, i, repeat('a', {RowBytes}) FROM generate_series(1, {Rows}) i
            """);
        host.RunFor(8_000);
        host.Cluster.Net.Observer = static envelope =>
        {
            foreach (var reply in envelope.Messages.OfType<RangeReply>())
            {
                var rows = (reply.Outcome as RangeOutcome.Found)?.Values ?? (reply.Outcome as RangeOutcome.TransactionalRows)?.Rows ?? [];
                var large = rows.Count(static row => row.Value?.Length >= RowBytes);
                Assert.True(large <= AnswerRowsMax, $"{large} large rows in one answer");
            }
        };
        return host;
    }
}
