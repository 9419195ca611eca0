namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The relations that a statement about access may name.</summary>
internal enum AccessKind
{
    AnyRelation,
    TableOrSequence,
    Sequence,
    Index,
    View,
}

/// <summary>GRANT, REVOKE, ALTER DEFAULT PRIVILEGES, or a new owner. None has an effect, but the objects must exist.</summary>
internal sealed record AccessStatement(string Command) : DefinitionStatement(Command)
{
    public const string Warning = "owners and privileges have no effect, because rights come from keys";

    public override bool Changes => false;

    public ImmutableArray<TableSyntax> Relations { get; init; } = [];

    public AccessKind Kind { get; init; }

    /// <summary>True if a missing relation is only a notice.</summary>
    public bool IfExists { get; init; }

    /// <summary>The columns that each of the relations must have.</summary>
    public ImmutableArray<Identifier> Columns { get; init; } = [];

    public ImmutableArray<Identifier> Schemas { get; init; } = [];

    public ImmutableArray<Identifier> Databases { get; init; } = [];

    public TableSyntax? Collation { get; init; }

    /// <summary>The enums and domains.</summary>
    public ImmutableArray<TableSyntax> Types { get; init; } = [];

    public ImmutableArray<RoutineReference> Routines { get; init; } = [];
}

/// <summary>CREATE, DROP or COMMENT ON of extensions that every database has.</summary>
/// <param name="Remarks">A notice for each extension.</param>
/// <param name="Schema">The schema of CREATE EXTENSION, which must exist; or null.</param>
internal sealed record ExtensionStatement(string Command, ImmutableArray<string> Remarks, Identifier? Schema = null)
    : DefinitionStatement(Command)
{
    public override bool Changes => false;
}
