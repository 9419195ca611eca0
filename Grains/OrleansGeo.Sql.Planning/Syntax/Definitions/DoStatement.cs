namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>DO, with PL/pgSQL that has no variables.</summary>
internal sealed record DoStatement(ImmutableArray<DoStep> Steps) : DefinitionStatement("DO")
{
    public override bool NeedsBlock => true;

    /// <summary>True if the code calls currval or lastval.</summary>
    public bool ReadsCurrentValues { get; init; }

    public AdvisoryUse AdvisoryUse { get; init; }
}

/// <summary>A statement of PL/pgSQL. The SQL in it stays a text, which is bound when it is reached.</summary>
internal abstract record DoStep
{
    private DoStep()
    {
    }

    /// <summary>A statement of SQL.</summary>
    /// <param name="Text">The statement.</param>
    /// <param name="DiscardsRows">True for the query of a PERFORM.</param>
    public sealed record Execute(string Text, bool DiscardsRows) : DoStep;

    /// <summary>IF, which executes the first branch whose condition holds.</summary>
    public sealed record Choose(ImmutableArray<DoBranch> Branches) : DoStep;
}

/// <summary>A branch of an IF.</summary>
/// <param name="Test">A query that has a row if the condition is true; null for ELSE.</param>
/// <param name="Steps">Its statements.</param>
internal sealed record DoBranch(string? Test, ImmutableArray<DoStep> Steps);
