namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>An expression that the catalog may store as text.</summary>
internal sealed record WrittenExpression(ExpressionSyntax Syntax, string Text);

internal sealed record ColumnDefinition(Identifier Name, TypeSyntax Type)
{
    /// <summary>Null if the column says neither NULL nor NOT NULL.</summary>
    public bool? IsNullable { get; init; }

    public WrittenExpression? Default { get; init; }

    public IdentitySyntax? Identity { get; init; }

    /// <summary>The expression of a generated column.</summary>
    public WrittenExpression? Computed { get; init; }

    public TableSyntax? Collation { get; init; }

    /// <summary>CockroachDB's NOT VISIBLE.</summary>
    public bool IsHidden { get; init; }

    /// <summary>The clauses of its table that its <see cref="DumpNote"/> has, or null.</summary>
    public TableClauses? Noted { get; init; }
}

/// <summary>GENERATED … AS IDENTITY, with the options that were given.</summary>
internal sealed record IdentitySyntax(bool IsAlways, int Offset)
{
    /// <summary>The option SEQUENCE NAME.</summary>
    public TableSyntax? Name { get; init; }

    public SequenceOptions Options { get; init; } = new();
}

/// <summary>A constraint or an index. Without a name, it gets the one that PostgreSQL would generate.</summary>
internal abstract record ConstraintSyntax(Identifier? Name, int Offset);

internal sealed record CheckSyntax(Identifier? Name, WrittenExpression Condition, int Offset) : ConstraintSyntax(Name, Offset);

internal enum ReferentialAction
{
    NoAction,
    Restrict,
    Cascade,
    SetNull,
}

/// <summary>A foreign key. Without referenced columns, it refers to the primary key.</summary>
internal sealed record ForeignKeySyntax(
    Identifier? Name, ImmutableArray<Identifier> Columns, TableSyntax Table, ImmutableArray<Identifier> Referenced, int Offset)
    : ConstraintSyntax(Name, Offset)
{
    public ReferentialAction OnDelete { get; init; }

    public ReferentialAction OnUpdate { get; init; }

    /// <summary>NOT VALID.</summary>
    public bool IsUntested { get; init; }

    public ConstraintTiming Timing { get; init; }
}

/// <summary>DEFERRABLE and INITIALLY DEFERRED.</summary>
internal readonly record struct ConstraintTiming(bool IsDeferrable, bool IsInitiallyDeferred);

internal enum IndexForm
{
    Index,
    UniqueIndex,
    UniqueConstraint,
    PrimaryKey,
}

/// <summary>A part of a key or index.</summary>
/// <param name="Name">The column. For an expression it is empty, and has only the position.</param>
internal readonly record struct IndexColumnSyntax(
    Identifier Name, bool IsDescending = false, bool HasNullsFirst = false, TableSyntax? Collation = null,
    Identifier? OperatorClass = null)
{
    /// <summary>Null for a column.</summary>
    public WrittenExpression? Expression { get; init; }
}

internal sealed record IndexSyntax(Identifier? Name, IndexForm Form, ImmutableArray<IndexColumnSyntax> Columns, int Offset)
    : ConstraintSyntax(Name, Offset)
{
    public ImmutableArray<Identifier> Included { get; init; } = [];

    /// <summary>The WHERE of a partial index, or null.</summary>
    public WrittenExpression? Predicate { get; init; }

    /// <summary>The index of USING INDEX, or null. The constraint then lists no columns.</summary>
    public Identifier? Existing { get; init; }

    public bool NullsNotDistinct { get; init; }
}

/// <summary>The parts of a table that LIKE copies besides its columns.</summary>
[Flags]
internal enum LikeParts
{
    None = 0,
    Comments = 1,
    Constraints = 2,
    Defaults = 4,
    Generated = 8,
    Identity = 16,
    Indexes = 32,
    All = Comments | Constraints | Defaults | Generated | Identity | Indexes,
}

/// <summary>LIKE in CREATE TABLE.</summary>
/// <param name="Position">The number of columns that the statement declares before it.</param>
internal sealed record LikeSyntax(TableSyntax Table, LikeParts Parts, int Position);

internal enum LocalityForm
{
    Regional,
    RegionalByRow,
    Global,
}

/// <summary>The clause LOCALITY.</summary>
/// <param name="Name">The region of a regional table, or the column of one that is regional by row; null for the default.</param>
internal sealed record LocalitySyntax(LocalityForm Form, Identifier? Name, int Offset)
{
    /// <summary>The clause FOLLOWS, as a key to the primary key of the parent; or null.</summary>
    public ForeignKeySyntax? Follows { get; init; }
}

/// <summary>A setting of a table for which neither PostgreSQL nor CockroachDB has a clause.</summary>
internal sealed record StorageParameter(Identifier Name, string Value)
{
    public const string ExpireColumn = "expire_column";
    public const string ExpireAfter = "expire_after_seconds";
    public const string KeepVersions = "keep_versions_seconds";
    public const string Failover = "failover_regions";
    public const string Except = "except_regions";
    public const string Rehome = "rehome";
}

/// <summary>One action of ALTER TABLE.</summary>
internal closed record TableAction
{
    public int Offset { get; init; }

    public sealed record AddColumn(bool IfNotExists, ColumnDefinition Column, ImmutableArray<ConstraintSyntax> Constraints) : TableAction;

    public sealed record DropColumn(bool IfExists, Identifier Column, bool Cascades) : TableAction;

    public sealed record RenameColumn(Identifier Column, Identifier Name) : TableAction;

    public sealed record SetDefault(Identifier Column, WrittenExpression? Value) : TableAction;

    public sealed record SetNullable(Identifier Column, bool IsNullable) : TableAction;

    public sealed record SetHidden(Identifier Column, bool IsHidden) : TableAction;

    public sealed record SetType(Identifier Column, TypeSyntax Type, TableSyntax? Collation, ExpressionSyntax? Using) : TableAction;

    public sealed record AlterPrimaryKey(IndexSyntax Key) : TableAction;

    public sealed record AddIdentity(Identifier Column, IdentitySyntax Identity) : TableAction;

    /// <summary>SET GENERATED, RESTART, and SET with the options of a sequence. The kind is null if it stays.</summary>
    public sealed record AlterIdentity(Identifier Column, bool? IsAlways, SequenceOptions Options) : TableAction;

    public sealed record DropExpression(Identifier Column, bool IfExists) : TableAction;

    public sealed record DropIdentity(Identifier Column, bool IfExists) : TableAction;

    public sealed record AddConstraint(ConstraintSyntax Constraint) : TableAction;

    public sealed record DropConstraint(bool IfExists, Identifier Constraint, bool Cascades) : TableAction;

    public sealed record ValidateConstraint(Identifier Constraint) : TableAction;

    public sealed record AlterConstraint(Identifier Constraint, ConstraintTiming Timing) : TableAction;

    public sealed record RenameConstraint(Identifier Constraint, Identifier Name) : TableAction;

    /// <summary>DISABLE or ENABLE TRIGGER, of one trigger or with null of ALL.</summary>
    public sealed record SetTriggers(Identifier? Trigger, bool IsDisabled) : TableAction
    {
        /// <summary>True for USER in place of ALL.</summary>
        public bool KeepsForeignKeys { get; init; }

        /// <summary>True for ENABLE ALWAYS and ENABLE REPLICA.</summary>
        public bool IsForReplication { get; init; }
    }

    public sealed record Rename(Identifier Name) : TableAction;

    public sealed record SetSchema(Identifier Schema) : TableAction;

    public sealed record SetLocality(LocalitySyntax Locality) : TableAction;

    /// <summary>Sets the goal of the table; null for that of the database.</summary>
    public sealed record SetSurvival(bool? SurvivesRegion) : TableAction;

    /// <summary>A change of the owner, or of the way in which PostgreSQL stores or replicates the table.</summary>
    public sealed record WithoutEffect : TableAction
    {
        /// <summary>A column that must exist, or null.</summary>
        public Identifier? Column { get; init; }

        /// <summary>An index that must exist, or null.</summary>
        public Identifier? Index { get; init; }

        public bool SetsOwner { get; init; }
    }
}
