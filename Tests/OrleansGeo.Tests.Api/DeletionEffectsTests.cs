using OrleansGeo.WebConsole.Parts;

namespace OrleansGeo.Tests.Api;

/// <summary>The question that the console asks before it deletes a row.</summary>
public sealed class DeletionEffectsTests
{
    private static readonly TableSpec s_parent = Table("a");

    [Fact]
    public void Keys_to_other_tables_are_not_named() =>
        Assert.Equal("Delete this row?", Ask(Table("b", Key("c", ForeignKeyAction.Cascade)), Table("c")));

    [Fact]
    public void Cascades_are_followed_until_a_key_keeps_its_rows() => Assert.Equal(
        """
        Delete this row?

        Rows that refer to it are deleted too, in:
        • b
        • c, through b

        References become null in:
        • d (up), through c

        The deletion is refused if a reference remains in:
        • f
        • e, through b
        """,
        Ask(
            Table("b", Key("a", ForeignKeyAction.Cascade)), Table("c", Key("b", ForeignKeyAction.Cascade)),
            Table("d", Key("c", ForeignKeyAction.SetNull)), Table("e", Key("b", ForeignKeyAction.Restrict)),
            Table("f", Key("a", ForeignKeyAction.NoAction)), Table("below-d", Key("d", ForeignKeyAction.Cascade)),
            Table("below-e", Key("e", ForeignKeyAction.Cascade))));

    [Fact]
    public void Cycle_of_keys_names_each_once() => Assert.EndsWith(
        "in:\n• b\n• b, through b",
        Ask(Table("b", Key("a", ForeignKeyAction.Cascade), Key("b", ForeignKeyAction.Cascade))), StringComparison.Ordinal);

    [Fact]
    public void Null_in_a_referenced_column_takes_the_action_for_updates()
    {
        var follows = Key("b", ForeignKeyAction.Restrict) with { ReferencedColumns = ["up"], OnUpdate = ForeignKeyAction.Cascade };
        Assert.EndsWith(
            "null in:\n• b (up)\n• c (up), through b\n\nThe deletion is refused if a reference remains in:\n• d, through b",
            Ask(Table("b", Key("a", ForeignKeyAction.SetNull)), Table("c", follows), Table("d", follows with { Columns = ["id"] })),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Disabled_triggers_of_a_parent_run_no_action() => Assert.Equal(
        "Delete this row?\n\nThe deletion is refused if a reference remains in:\n• b",
        Ask(
            Table("b", Key("a", ForeignKeyAction.Cascade) with { IsParentDisabled = true }),
            Table("c", Key("b", ForeignKeyAction.Cascade))));

    private static string Ask(params TableSpec[] others) => DeletionEffects.Question(s_parent, [s_parent, .. others]);

    private static ForeignKeySpec Key(string parent, ForeignKeyAction onDelete) => new($"to-{parent}", ["up"], parent, [], onDelete);

    private static TableSpec Table(string name, params ForeignKeySpec[] keys) =>
        new(name, [new("id", DatumType.Int64), new("up", DatumType.Int64)], ["id"], new TableLocality.Regional())
        {
            ForeignKeys = [.. keys],
        };
}
