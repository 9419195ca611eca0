using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads checks, foreign keys and sequences from JSON. The store checks their meaning.</summary>
internal static class ConstraintReader
{
    /// <summary>Reads a check.</summary>
    public static CheckSpec Check(JsonMembers members) => new(SpecReader.MemberName(members), members.RequiredText("expression"));

    /// <summary>Reads a foreign key.</summary>
    public static ForeignKeySpec ForeignKey(JsonMembers members) => new(
        SpecReader.MemberName(members), members.Texts("columns", required: true), members.RequiredText("referencedTable"),
        members.Texts("referencedColumns"), members.Choice("onDelete", ForeignKeyBody.Actions) ?? ForeignKeyAction.NoAction,
        members.Choice("onUpdate", ForeignKeyBody.Actions) ?? ForeignKeyAction.NoAction)
    {
        Valid = members.Flag("valid") ?? true,
    };

    /// <summary>Reads a sequence.</summary>
    public static ColumnSequence Sequence(JsonMembers members) => new(
        members.Choice("kind", SequenceBody.Kinds) ?? SequenceKind.ByDefault, Number(members, "start") ?? 1,
        Number(members, "increment") ?? 1, Number(members, "cache") is { } cache ? int.CreateSaturating(cache) : null);

    /// <summary>Reads the number that a sequence must pass.</summary>
    public static long PassedNumber(JsonMembers members) => Number(members, "past", required: true) ?? 0;

    private static long? Number(JsonMembers members, string name, bool required = false) =>
        members.Number(name, long.MinValue, long.MaxValue, "bad-sequence", "must be a whole number of 64 bits.", required);
}
