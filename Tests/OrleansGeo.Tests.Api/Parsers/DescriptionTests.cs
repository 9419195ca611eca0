using OrleansGeo.Api.Watching;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Tests.Api.Parsers;

/// <summary>Texts from which the API reads facts. Nodes of earlier versions send the literal texts here, so they never change.</summary>
public sealed class DescriptionTests
{
    private const string Version = "1798761600000.00007";
    private static readonly HlcTimestamp s_at = new((1798761600000UL << 16) | 7);

    [Fact]
    public void Owners_of_ranges_keep_their_texts()
    {
        Check("system", RangeOwner.SystemText, new(RangeOwnerKind.System, null, null));
        Check("system.t", RangeOwner.FormatTable("system", "t"), new(RangeOwnerKind.Table, "system", "t"));
        Check("dropped table t@7 of d", RangeOwner.FormatDropped("d", "t@7"), new(RangeOwnerKind.DroppedTable, "d", "t@7"));
        Check("dropped table 7", RangeOwner.FormatDropped(7), new(RangeOwnerKind.DroppedTable, null, null));

        static void Check(string text, string written, RangeOwner owner) => Assert.Equal((text, owner), (written, RangeOwner.Parse(text)));
    }

    [Theory]
    [InlineData("system", "system data")]
    [InlineData("d.system", "system")]
    [InlineData("t", "t")]
    [InlineData("d._restoring-61d9-12", "unfinished table 12")]
    [InlineData("dropped table t@7 of d", "t@7 (dropped)")]
    [InlineData("dropped table _restoring-61d9-1 of d", "unfinished table 1 (dropped)")]
    [InlineData("dropped table 7", "a dropped table")]
    public void The_console_shows_a_short_name_for_each_owner(string text, string shown) => Assert.Equal(shown, Display.Table(text));

    [Fact]
    public void Backups_and_copies_keep_their_texts()
    {
        Check($"back up d as of {Version} to disk/b", OperationText.FormatBackup("d", s_at, "disk", "b", null));
        Check($"back up d as of {Version} to disk/b, based on a", OperationText.FormatBackup("d", s_at, "disk", "b", "a"));
        Check($"copy t@7 as of {Version} to u", OperationText.FormatCopy("t@7", s_at, "u"));

        static void Check(string text, string written) => Assert.Equal((text, s_at), (written, OperationText.FindMoment(text)));
    }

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

        static void Check(string text, SurvivalLoss loss) => Assert.Equal((text, loss), (loss.Format(), SurvivalLoss.Parse(text)));
    }

    [Fact]
    public void Changed_texts_are_rejected_or_parsed()
    {
        ParserProperty.Holds(
            "name of an unfinished table", static prng => UnfinishedTables.Name("61d9", prng.Below(100)),
            static text => UnfinishedTables.Parse(text) is var (operation, position)
                ? UnfinishedTables.Name(operation, position) : throw new RefusedException("another name"));
        ParserProperty.Holds(
            "text of a copy", static prng => OperationText.FormatCopy("t", new(prng.NextUInt64()), "u"),
            static text => OperationText.FormatCopy("t", OperationText.FindMoment(text) ?? throw new RefusedException("no moment"), "u"));
        ParserProperty.Holds(
            "text of a loss", static prng => $"zone z{prng.Below(100)} of east",
            static text => SurvivalLoss.Parse(text)?.Format() ?? throw new RefusedException("no loss"));
        ParserProperty.Holds(
            "text of a dropped table", static prng => RangeOwner.FormatDropped("d", $"t@{prng.Below(100)}"),
            static text => RangeOwner.Parse(text) is (RangeOwnerKind.DroppedTable, { } database, { } table)
                ? RangeOwner.FormatDropped(database, table) : throw new RefusedException("another owner"));
    }
}
