using System.Text.Json;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests the declared order of an index in copies, backups and upgrades. The script index-orders.sql has the statements.</summary>
[Long]
public sealed class IndexOrderTests
{
    private const string Create = "CREATE TABLE t (id int PRIMARY KEY, a int); CREATE INDEX i ON t (a DESC, id NULLS FIRST)";
    private const string Options = "SELECT indoption::text FROM pg_index WHERE NOT indisprimary";

    private readonly BackupStory _story = new(880_062);

    [Fact]
    public void A_copy_and_a_restore_keep_the_order()
    {
        Ok(_story.Host.Define(Create));
        _story.End(_story.Do((store, options) => store.CopyTableAsync(new(SqlHost.Database, "t"), "copy", null, options, default)));
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("3 2; 3 2", _story.Host.Define(Options, "other").Text());
    }

    [Fact]
    public void A_scan_of_REST_has_its_bounds_and_its_order_in_values()
    {
        Ok(_story.Host.Define("""
            CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE INDEX plain ON t (a, b); CREATE INDEX down ON t (a DESC, b DESC);
            CREATE INDEX mixed ON t (a, b DESC); INSERT INTO t SELECT g, g / 4, g % 4 FROM generate_series(0, 11) g
            """));
        ImmutableArray<Datum>?[] bounds = [null, Of(), Of(0), Of(1), Of(2), Of(0, 3), Of(1, 1), Of(1, 3), Of(2, 1)];
        var scans = from prefix in new[] { Of(), Of(1), Of(1, 1) }
                    from lower in bounds
                    from upper in bounds
                    select new ScanRequest(prefix, lower, upper, [], Descending: lower?.Length == 1, 100, null);
        foreach (var scan in scans)
        {
            var (expected, mixed) = (IdsOf(Scan(scan, "plain")), Scan(scan, "mixed"));
            Assert.Equal(expected, IdsOf(Scan(scan, "down")));
            if (scan.Prefix.IsEmpty && mixed.Error is { } refused)
            {
                Assert.Equal(("mixed-order", true), (refused.Code, scan.From?.Length == 2 || scan.To?.Length == 2));
            }
            else
            {
                Assert.Equal(expected, scan.Prefix.IsEmpty ? [.. IdsOf(mixed).OrderBy(id => Array.IndexOf(expected, id))] : IdsOf(mixed));
            }
        }

        static ImmutableArray<Datum> Of(params long[] values) => [.. values.Select(Datum.FromInt64)];

        static long[] IdsOf(GeoResult<ScanPage> page) => [.. Ok(page).Rows.Select(static row => row.Key[0].AsInt64())];

        GeoResult<ScanPage> Scan(ScanRequest scan, string index) => _story.Host.Ask(1, store =>
            store.ScanAsync(new(SqlHost.Database, "t"), scan with { Index = index }, ReadBound.Strong, SqlHost.Patient, default));
    }
}
