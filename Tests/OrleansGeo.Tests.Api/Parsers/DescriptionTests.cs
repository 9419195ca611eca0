using OrleansGeo.Api.Watching;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Tests.Api.Parsers;

/// <summary>Tests the texts that describe ranges, losses and operations in the REST interface and the console.</summary>
public sealed class DescriptionTests
{
    private const string Version = "1798761600000.00007";
    private static readonly HlcTimestamp s_at = new((1798761600000UL << 16) | 7);

    [Fact]
    public void Owners_of_ranges_keep_their_texts()
    {
        Check("system", new(RangeOwnerKind.System));
        Check("system.t", new(RangeOwnerKind.Table, "system", "t"));
        Check("dropped table t@7 of d", new(RangeOwnerKind.DroppedTable, "d", "t@7"));
        Check("dropped table 7", new(RangeOwnerKind.DroppedTable));

        static void Check(string text, RangeOwner owner) => Assert.Equal(text, owner.Format(7));
    }

    [Fact]
    public void The_console_shows_a_short_name_for_each_owner()
    {
        Assert.Equal("system data", Display.Table(new RangeOwner(RangeOwnerKind.System)));
        Assert.Equal("d.system", Display.Table(new RangeOwner(RangeOwnerKind.Table, "d", "system")));
        Assert.Equal("t", Display.Table(new RangeOwner(RangeOwnerKind.Table, null, "t")));
        Assert.Equal("unfinished table 12", Display.Table(new RangeOwner(RangeOwnerKind.Table, "d", "_restoring-61d9-12")));
        Assert.Equal("d.t@7 (dropped)", Display.Table(new RangeOwner(RangeOwnerKind.DroppedTable, "d", "t@7")));
        Assert.Equal("unfinished table 1 (dropped)", Display.Table(new RangeOwner(RangeOwnerKind.DroppedTable, "d", "_restoring-61d9-1")));
        Assert.Equal("a dropped table", Display.Table(new RangeOwner(RangeOwnerKind.DroppedTable)));
    }

    [Theory]
    [InlineData($"copy t as of {Version} to u", "copy t as of 2027-01-01 00:00:00 UTC to u")]
    [InlineData($"delete rows where note = 'paid as of {Version} in full'", null)]
    public void Only_the_moment_of_a_backup_or_copy_becomes_a_time(string what, string? shown)
    {
        var operation = new OperationInfo("61d9", "any", "d", "t", what, OperationState.Running, s_at, null, 1, 0, null);

        Assert.Equal(shown ?? what, Display.Operation(operation with { AsOf = shown is null ? null : s_at }));
    }

    [Fact]
    public void Losses_keep_their_texts()
    {
        Check("nothing", SurvivalLoss.Nothing);
        Check("node n1", new(LossKind.Node, "n1"));
        Check("zone a of east", new(LossKind.Zone, "a", "east"));
        Check("region east", new(LossKind.Region, "east"));

        static void Check(string text, SurvivalLoss loss) => Assert.Equal(text, loss.Format());
    }

    [Fact]
    public void Changed_names_of_unfinished_tables_are_rejected_or_parsed() => ParserProperty.Holds(
        "name of an unfinished table", static prng => UnfinishedTables.Name("61d9", prng.Below(100)),
        static text => UnfinishedTables.Parse(text) is var (operation, position)
            ? UnfinishedTables.Name(operation, position) : throw new RefusedException("another name"));
}
