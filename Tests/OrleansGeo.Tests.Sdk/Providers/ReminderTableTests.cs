using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Each test has its own service id in a common table.</summary>
public sealed class ReminderTableTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reminder_is_read_exactly_and_removed_only_with_its_last_tag()
    {
        var (table, grain) = (Table("tags"), GrainId.Create(GrainType.Create("clock"), new IdSpan([0xFF])));
        var entry = Entry(grain, "a");
        var (first, last) = (await table.UpsertRow(entry, Cancellation), await table.UpsertRow(entry, Cancellation));
        await table.UpsertRow(Entry(grain, "b"), Cancellation);
        var read = (await table.ReadRow(grain, "a", Cancellation))!;
        Assert.Equal((grain, entry.StartAt, entry.Period, last), (read.GrainId, read.StartAt, read.Period, read.ETag));
        Assert.Null(await Table("other").ReadRow(grain, "a", Cancellation));
        Assert.False(await table.RemoveRow(grain, "a", first!, Cancellation));
        Assert.False(await table.RemoveRow(grain, "a", "nonsense", Cancellation));
        Assert.True(await table.RemoveRow(grain, "a", last!, Cancellation));
        Assert.False(await table.RemoveRow(grain, "a", last!, Cancellation));
        Assert.Equal("b", Assert.Single((await table.ReadRows(grain, Cancellation)).Reminders).ReminderName);
    }

    [Fact]
    public async Task Range_of_hashes_excludes_its_begin_includes_its_end_and_wraps()
    {
        var (table, grains) = (Table("ring"), Enumerable.Range(0, 4).Select(static i => GrainId.Create("clock", $"{i}")).ToList());
        foreach (var grain in grains)
        {
            await table.UpsertRow(Entry(grain, "a"), Cancellation);
            await Table("ring2").UpsertRow(Entry(grain, "a"), Cancellation);
        }

        var hashes = grains.Select(static grain => grain.GetUniformHashCode()).Order().ToList();
        uint[] bounds = [0, .. hashes, uint.MaxValue];
        foreach (var (begin, end) in bounds.SelectMany(begin => bounds.Select(end => (begin, end))))
        {
            var read = await table.ReadRows(begin, end, Cancellation);
            Assert.Equal(
                hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end),
                read.Reminders.Select(static entry => entry.GrainId.GetUniformHashCode()).Order());
        }

        await table.TestOnlyClearTable(Cancellation);
        Assert.Empty((await table.ReadRows(0, 0, Cancellation)).Reminders);
        Assert.Equal(4, (await Table("ring2").ReadRows(0, 0, Cancellation)).Reminders.Count);
    }

    [Fact]
    public async Task Reminder_service_of_Orleans_gets_no_rows_and_so_starts_no_timers()
    {
        await Table("timers").UpsertRow(Entry(GrainId.Create("clock", "1"), "a"), Cancellation);
        Assert.Empty((await Table("timers", isReadByService: true).ReadRows(0, 0, Cancellation)).Reminders);
        Assert.Single((await Table("timers").ReadRows(0, 0, Cancellation)).Reminders);
    }

    private static ReminderEntry Entry(GrainId grain, string name) =>
        new() { GrainId = grain, ReminderName = name, StartAt = DateTime.MaxValue, Period = TimeSpan.FromTicks(600_000_001) };

    private GeoReminderTable Table(string service, bool isReadByService = false) =>
        new(new(cluster.Client(cluster.HomeStore), new() { Database = "geo", Table = "reminders" }, service), null!, () => isReadByService);
}
