using OrleansGeo.Api.Watching;
using OrleansGeo.Compatibility;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Tests.Api.Parsers;

/// <summary>The texts in which 0.1.0 sends facts. Its nodes and clients have the literal texts here, so they must not change.</summary>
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

        static void Check(string text, RangeOwner owner) => Assert.Equal((text, owner), (owner.Format(7), ReleasedTexts.OwnerOf(text)));
    }

    [Theory]
    [InlineData("system", "system data")]
    [InlineData("d.system", "d.system")]
    [InlineData("t", "t")]
    [InlineData("d._restoring-61d9-12", "unfinished table 12")]
    [InlineData("dropped table t@7 of d", "d.t@7 (dropped)")]
    [InlineData("dropped table _restoring-61d9-1 of d", "unfinished table 1 (dropped)")]
    [InlineData("dropped table 7", "a dropped table")]
    public void The_console_shows_a_short_name_for_each_owner(string text, string shown) =>
        Assert.Equal(shown, Display.Table(ReleasedTexts.OwnerOf(text)));

    [Theory]
    [InlineData($"back up d as of {Version} to disk/b")]
    [InlineData($"back up d as of {Version} to disk/b, based on a")]
    [InlineData($"copy t@7 as of {Version} to u")]
    public void Texts_of_backups_and_copies_have_their_moment(string text) => Assert.Equal(s_at, ReleasedTexts.MomentOf(text));

    [Theory]
    [InlineData($"copy t as of {Version} to u", "copy t as of 2027-01-01 00:00:00 UTC to u")]
    [InlineData($"delete rows where note = 'paid as of {Version} in full'", null)]
    public void Only_the_moment_of_a_backup_or_copy_becomes_a_time(string what, string? shown) => Assert.Equal(
        shown ?? what, Display.Operation(new("61d9", "any", "d", "t", what, OperationState.Running, s_at, null, 1, 0, null)));

    [Fact]
    public void Losses_keep_their_texts()
    {
        Check("nothing", SurvivalLoss.Nothing);
        Check("node n1", new(LossKind.Node, "n1"));
        Check("zone a of east", new(LossKind.Zone, "a", "east"));
        Check("region east", new(LossKind.Region, "east"));

        static void Check(string text, SurvivalLoss loss) => Assert.Equal((text, loss), (loss.Format(), ReleasedTexts.LossOf(text)));
    }

    [Fact]
    public void Changed_texts_are_rejected_or_parsed()
    {
        ParserProperty.Holds(
            "name of an unfinished table", static prng => UnfinishedTables.Name("61d9", prng.Below(100)),
            static text => UnfinishedTables.Parse(text) is var (operation, position)
                ? UnfinishedTables.Name(operation, position) : throw new RefusedException("another name"));
        ParserProperty.Holds(
            "text of a copy", static prng => $"copy t as of {new HlcTimestamp(prng.NextUInt64())} to u",
            static text => $"copy t as of {ReleasedTexts.MomentOf(text) ?? throw new RefusedException("no moment")} to u");
        ParserProperty.Holds(
            "text of a loss", static prng => $"zone z{prng.Below(100)} of east",
            static text => ReleasedTexts.LossOf(text)?.Format() ?? throw new RefusedException("no loss"));
        ParserProperty.Holds(
            "text of a dropped table", static prng => $"dropped table t@{prng.Below(100)} of d",
            static text => ReleasedTexts.OwnerOf(text) is (RangeOwnerKind.DroppedTable, not null, not null) owner
                ? owner.Format(7) : throw new RefusedException("another owner"));
    }
}
