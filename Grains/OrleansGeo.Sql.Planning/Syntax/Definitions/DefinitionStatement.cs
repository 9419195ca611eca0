namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement that changes or shows the catalog. It has no plan, and is not part of a transaction.</summary>
/// <param name="Command">The tag of PostgreSQL's answer, such as <c>CREATE TABLE</c>.</param>
internal abstract record DefinitionStatement(string Command) : SqlStatement(0, 0)
{
    /// <summary>False for SHOW, and for the statements without an effect, such as VACUUM and GRANT.</summary>
    public virtual bool Changes => true;

    /// <summary>True if it both changes the schema and uses rows, which only one transaction with a draft can do.</summary>
    public virtual bool NeedsBlock => false;

    /// <summary>True with CONCURRENTLY, which asks that no writer of the table waits for it.</summary>
    public bool IsConcurrent { get; init; }

    /// <summary>The statement as it was written.</summary>
    public string Text { get; init; } = "";
}

/// <summary>A statement about a whole database, which need not be that of the request.</summary>
internal abstract record DatabaseStatement(string Command, Identifier Name) : DefinitionStatement(Command);

internal sealed record CreateDatabaseStatement(Identifier Name, bool IfNotExists, DatabaseSettings Settings)
    : DatabaseStatement("CREATE DATABASE", Name);

internal sealed record AlterDatabaseStatement(Identifier Name, DatabaseAction Action) : DatabaseStatement("ALTER DATABASE", Name);

internal sealed record DropDatabaseStatement(Identifier Name, bool IfExists, bool Force) : DatabaseStatement("DROP DATABASE", Name);

/// <summary>CREATE TABLE.</summary>
/// <param name="Constraints">Those of the columns and of the table, and the inline indexes, in the order of the text.</param>
internal sealed record CreateTableStatement(
    TableSyntax Table, bool IfNotExists, ImmutableArray<ColumnDefinition> Columns, ImmutableArray<ConstraintSyntax> Constraints)
    : DefinitionStatement("CREATE TABLE")
{
    public ImmutableArray<LikeSyntax> Likes { get; init; } = [];

    /// <summary>The storage parameters that have an effect.</summary>
    public ImmutableArray<StorageParameter> Parameters { get; init; } = [];

    /// <summary>Null without the clause.</summary>
    public CommitAction? OnCommit { get; init; }

    public LocalitySyntax? Locality { get; init; }

    /// <summary>Null for the goal of the database.</summary>
    public bool? SurvivesRegion { get; init; }
}

/// <summary>CREATE TABLE … AS.</summary>
/// <param name="Create">The table without its columns.</param>
/// <param name="Names">The names of the first columns. The others have those of the query.</param>
/// <param name="HasData">False for WITH NO DATA.</param>
internal sealed record CreateTableAsStatement(
    CreateTableStatement Create, ImmutableArray<Identifier> Names, QueryStatement Query, bool HasData)
    : DefinitionStatement("CREATE TABLE AS")
{
    public override bool NeedsBlock => true;
}

internal sealed record AlterTableStatement(TableSyntax Table, bool IfExists, ImmutableArray<TableAction> Actions)
    : DefinitionStatement("ALTER TABLE");

/// <summary>ALTER TABLE with several tables, which get the same locality or goal.</summary>
internal sealed record MoveTablesStatement(ImmutableArray<AlterTableStatement> Moves) : DefinitionStatement("ALTER TABLE");

internal sealed record DropTableStatement(ImmutableArray<TableSyntax> Tables, bool IfExists, bool Cascades)
    : DefinitionStatement("DROP TABLE");

internal sealed record CreateIndexStatement(TableSyntax Table, bool IfNotExists, IndexSyntax Index) : DefinitionStatement("CREATE INDEX")
{
    /// <summary>Whether it has USING hash.</summary>
    public bool IsHash { get; init; }
}

/// <summary>The name of an index. The table is given in CockroachDB's form <c>table@index</c>.</summary>
internal sealed record IndexName(Identifier? Schema, Identifier? Table, Identifier Name);

internal sealed record RenameIndexStatement(IndexName Index, bool IfExists, Identifier Name) : DefinitionStatement("ALTER INDEX");

internal sealed record DropIndexStatement(ImmutableArray<IndexName> Indexes, bool IfExists, bool Cascades)
    : DefinitionStatement("DROP INDEX");

/// <summary>A statement about schemas.</summary>
internal abstract record SchemaStatement(string Command) : DefinitionStatement(Command);

/// <summary>CREATE SCHEMA.</summary>
/// <param name="Name">Null for the name of the owner.</param>
/// <param name="Owner">The role after AUTHORIZATION; null for the caller.</param>
internal sealed record CreateSchemaStatement(Identifier? Name, bool IfNotExists, Identifier? Owner) : SchemaStatement("CREATE SCHEMA");

internal sealed record RenameSchemaStatement(Identifier Schema, Identifier Name) : SchemaStatement("ALTER SCHEMA");

internal sealed record DropSchemaStatement(ImmutableArray<Identifier> Names, bool IfExists, bool Cascades) : SchemaStatement("DROP SCHEMA");

internal enum CommentSubject
{
    Schema,
    Table,
    Index,
    View,
    Sequence,
    Column,
    Constraint,
}

/// <summary>COMMENT ON.</summary>
/// <param name="Name">The schema or the relation.</param>
/// <param name="Part">The column or constraint of the table; else null.</param>
/// <param name="Comment">Null to remove the comment.</param>
internal sealed record CommentStatement(CommentSubject Subject, TableSyntax Name, Identifier? Part, string? Comment)
    : DefinitionStatement("COMMENT");

/// <summary>VACUUM or ANALYZE. The tables and columns must exist. Only ANALYZE has an effect, on statistics.</summary>
internal sealed record MaintenanceStatement(string Command, ImmutableArray<(TableSyntax Table, ImmutableArray<Identifier> Columns)> Tables)
    : DefinitionStatement(Command)
{
    public bool Analyzes { get; init; }

    public override bool Changes => false;
}

internal enum ShowSubject
{
    Regions,
    ClusterRegions,
    DatabaseRegions,
    SuperRegions,
    SurvivalGoal,
    Databases,
    Tables,
    CreateTable,
}

internal sealed record ShowStatement(ShowSubject Subject) : DefinitionStatement("SHOW")
{
    public override bool Changes => false;

    /// <summary>Null for the database of the request.</summary>
    public Identifier? Database { get; init; }

    public TableSyntax? Table { get; init; }
}

/// <summary>The settings of a database that a statement gives. The others are null or empty.</summary>
internal sealed record DatabaseSettings
{
    public Identifier? PrimaryRegion { get; init; }

    public Identifier? SecondaryRegion { get; init; }

    public ImmutableArray<Identifier> Regions { get; init; } = [];

    public bool? SurvivesRegion { get; init; }

    /// <summary>True for LC_CTYPE "C"; null if the statement names no locale.</summary>
    public bool? HasAsciiCase { get; init; }

    public bool? IsRestricted { get; init; }
}

/// <summary>The change of ALTER DATABASE.</summary>
internal closed record DatabaseAction
{
    public sealed record Set(DatabaseSettings Settings) : DatabaseAction;

    /// <summary>SET or RESET of a setting of connections. A name of null stands for all, and a value of null removes the default.</summary>
    public sealed record SetDefault(string? Name, string? Value) : DatabaseAction;

    public sealed record SetComment(string? Text) : DatabaseAction;

    public sealed record AddRegion(bool IfNotExists, Identifier Region) : DatabaseAction;

    public sealed record DropRegion(bool IfExists, Identifier Region) : DatabaseAction;

    public sealed record DropSecondaryRegion(bool IfExists) : DatabaseAction;

    public sealed record SetSuperRegion(bool IsNew, Identifier Name, ImmutableArray<Identifier> Regions) : DatabaseAction;

    public sealed record DropSuperRegion(bool IfExists, Identifier Name) : DatabaseAction;
}
