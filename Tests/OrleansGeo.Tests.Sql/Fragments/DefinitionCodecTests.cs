using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Fragments;

/// <summary>Tests the stored form of definitions, with the scalar expressions of all transcripts.</summary>
public sealed class DefinitionCodecTests
{
    private static readonly ExpressionPlace s_place = new(PlaceKind.Check, "t", []);

    [Fact]
    public void A_stored_tree_is_read_as_it_was_bound()
    {
        var trees = Trees().ToList();

        Assert.InRange(trees.Count, 200, int.MaxValue);
        Assert.Empty(trees.Where(static one => !IsKept(one.Tree)).Select(static one => one.Text));
    }

    private static bool IsKept(Expression tree)
    {
        var tables = new TreeTables([], null, []);
        try
        {
            return ExpressionCodec.DecodeDefinition(ExpressionCodec.EncodeDefinition(tree, tables), tables).Equals(tree);
        }
        catch (SqlException refusal)
        {
            return refusal.State == SqlStates.FeatureNotSupported;
        }
    }

    private static IEnumerable<(string Text, Expression Tree)> Trees() =>
        from name in TranscriptFiles.Names()
        from entry in TranscriptFiles.Read(name.Data).Entries
        where entry.Sql.StartsWith("SELECT ", StringComparison.Ordinal)
        let text = entry.Sql["SELECT ".Length..].TrimEnd(';')
        let tree = TryBind($"ROW({text}) IS NULL")
        where tree is not null
        select (text, tree);

    // Statements with clauses or mistakes are no expressions.
    private static Expression? TryBind(string text)
    {
        try
        {
            return SchemaExpressions.Bind(SchemaExpressions.Parse(text), s_place, new EvaluationContext());
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
