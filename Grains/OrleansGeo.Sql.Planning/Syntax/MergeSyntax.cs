namespace OrleansGeo.Sql.Planning.Syntax;

internal sealed record MergeSyntax(
    TableSyntax Table, FromSyntax Source, ExpressionSyntax On, ImmutableArray<MergeClauseSyntax> Clauses, int Offset)
    : WriteSyntax(Table, Offset);

/// <summary>The kinds of row that the join of a MERGE has.</summary>
internal enum MergeMatch
{
    /// <summary>MATCHED.</summary>
    Both,

    /// <summary>NOT MATCHED, or NOT MATCHED BY TARGET.</summary>
    OnlySource,

    /// <summary>NOT MATCHED BY SOURCE.</summary>
    OnlyTarget,
}

/// <summary>A WHEN clause.</summary>
/// <param name="Action">An INSERT of at most one row of VALUES, or an UPDATE or DELETE without a condition; null for DO NOTHING.</param>
internal sealed record MergeClauseSyntax(MergeMatch Match, ExpressionSyntax? Condition, WriteSyntax? Action, int Offset);
