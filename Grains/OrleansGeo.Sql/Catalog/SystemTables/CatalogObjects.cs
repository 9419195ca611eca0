namespace OrleansGeo.Sql.Catalog;

/// <summary>The kinds of relations, with their letters in pg_class.</summary>
internal enum RelationKind
{
    Table = 'r',
    View = 'v',
    Index = 'i',
    Sequence = 'S',
}

/// <summary>The kinds of constraints, with their letters in pg_constraint.</summary>
internal enum ConstraintKind
{
    PrimaryKey = 'p',
    Unique = 'u',
    Check = 'c',
    ForeignKey = 'f',
}

/// <summary>A row of pg_class.</summary>
internal abstract class CatalogRelation(long oid, string schema, string name, RelationKind kind)
{
    public long Oid => oid;

    public string Schema => schema;

    public string Name => name;

    public RelationKind Kind => kind;

    public bool IsTemporary => TemporaryNames.IsSchema(schema);

    /// <summary>The schema and the name, as a statement writes them.</summary>
    public string QualifiedName => $"{Identifiers.Quote(schema)}.{Identifiers.Quote(name)}";

    /// <summary>The columns. Most queries need those of few relations, so they are listed on demand.</summary>
    public IReadOnlyList<CatalogColumn> Columns => field ??= [.. ListColumns()];

    /// <summary>True if INSERT and UPDATE can name it.</summary>
    public virtual bool IsWritable => this is CatalogTable;

    /// <summary>True if they can give a value to the column with a number.</summary>
    public virtual bool IsWritableAt(long column) => IsWritable && column > 0;

    protected abstract IEnumerable<CatalogColumn> ListColumns();
}

/// <summary>A row of pg_attribute.</summary>
/// <param name="Relation">The relation that has the column.</param>
/// <param name="Number">From 1. A hidden column has a negative one, as the system columns of PostgreSQL have.</param>
/// <param name="Name">The name.</param>
/// <param name="Type">The type.</param>
internal sealed record CatalogColumn(CatalogRelation Relation, int Number, string Name, SqlType Type)
{
    public bool IsRequired { get; init; }

    /// <summary>True if it only fills a gap in the numbers of pg_attribute.</summary>
    public bool IsDropped { get; init; }

    /// <summary>Null unless this is a column of a table of the database.</summary>
    public ColumnSpec? Spec { get; init; }

    /// <summary>The rule of a computed region; null for other columns.</summary>
    public RegionRule? Rule { get; init; }

    /// <summary>The sequence of an identity; null for a serial and for other columns.</summary>
    public ColumnSequence? Identity => Spec?.Sequence is { Kind: not SequenceKind.Serial } identity ? identity : null;

    public bool IsGenerated => Rule is not null || Spec?.GeneratedAs is not null;

    public bool HasDefault => IsGenerated
        || Spec is { Sequence.Kind: SequenceKind.Serial } or { DefaultFunction: not null } or { Default.IsNull: false };
}

/// <summary>A row of pg_constraint.</summary>
internal sealed record CatalogConstraint(long Oid, string Name, ConstraintKind Kind, CatalogTable Table)
{
    /// <summary>The index of a primary key or unique constraint.</summary>
    public CatalogIndex? Index { get; init; }

    public CheckSpec? Check { get; init; }

    /// <summary>The domain that has the check; null for a constraint of a table.</summary>
    public DomainType? Domain { get; init; }

    /// <summary>The oid of its table; 0 for the check of a domain.</summary>
    public long TableOid => Domain is null ? Table.Oid : 0;

    public CatalogReference? Reference { get; init; }

    public string? Comment => Check?.Comment ?? Index?.Spec.ConstraintComment ?? Reference?.Key.Comment;

    public IEnumerable<CatalogColumn> Columns => Check is not null
        ? TableExpression.Of(Check).InputsIn(Table.Spec).Select(Table.ColumnOf)
        : Index?.Keys ?? Reference!.Key.Link!.ColumnIds.Select(Table.ColumnWithId);
}

/// <summary>A row of pg_description.</summary>
/// <param name="Oid">The oid of the object.</param>
/// <param name="Table">The system table that lists the object.</param>
/// <param name="Text">The comment; null if the object has none.</param>
/// <param name="Column">The number of a column, or 0 for the object itself.</param>
internal sealed record CatalogComment(long Oid, string Table, string? Text, int Column = 0);

/// <summary>The parent's side of a foreign key.</summary>
internal sealed record CatalogReference(ForeignKeySpec Key, CatalogTable Parent)
{
    public IEnumerable<CatalogColumn> Columns => Key.Link!.ParentColumnIds.Select(Parent.ColumnWithId);

    /// <summary>The unique index of the referenced columns; null if they are the stored key, and SQL has dropped its constraint.</summary>
    public CatalogIndex? Index => Parent.Indexes.FirstOrDefault(index =>
        index.Spec is { Unique: true, IsComputed: false }
        && index.Spec.Columns.ToHashSet(StringComparer.Ordinal).SetEquals(Columns.Select(static one => IndexSpec.ElementOf(one.Name))));
}

/// <summary>An index, or the primary key of a table.</summary>
internal sealed class CatalogIndex(long oid, CatalogTable table, IndexSpec spec)
    : CatalogRelation(oid, table.Schema, spec.Name, RelationKind.Index)
{
    public CatalogTable Table => table;

    public IndexSpec Spec => spec;

    /// <summary>The keys and then the stored columns, as <see cref="IndexSpec.Columns"/> writes them.</summary>
    public ImmutableArray<string> Elements => [.. spec.Columns, .. IndexSpec.ElementsOf(spec.Storing)];

    /// <summary>The columns of a primary key or unique constraint.</summary>
    public IEnumerable<CatalogColumn> Keys => spec.ColumnNames().Select(table.ColumnOf);

    protected override IEnumerable<CatalogColumn> ListColumns()
    {
        var names = new List<string>();
        foreach (var element in Elements)
        {
            var (part, name) = (IndexExpressions.BindPart(element, spec, table.Spec), DefinitionNames.OfIndexPart(element, table.Spec));
            names.Add(DefinitionNames.Numbered(number => name + number, names.Contains));
            yield return new(this, names.Count, names[^1], part?.Type ?? table.ColumnOf(IndexSpec.ColumnOf(element)).Type);
        }
    }
}

/// <summary>The sequence of a serial or identity column, or one of CREATE SEQUENCE.</summary>
/// <param name="oid">The oid.</param>
/// <param name="name">The stored name.</param>
/// <param name="counter">The column that has the counter.</param>
/// <param name="findOwner">Returns the column that owns it, or null.</param>
internal sealed class CatalogSequence(long oid, string name, ColumnSpec counter, Func<CatalogColumn?> findOwner)
    : CatalogRelation(oid, QualifiedNames.SchemaOf(name), QualifiedNames.LocalOf(name), RelationKind.Sequence)
{
    public CatalogColumn? Owner => field ??= findOwner();

    public string? Comment { get; init; } = counter.SequenceComment;

    public ColumnSequence Spec => counter.Sequence!;

    public SqlType Type => SequenceCounter.TypeOf(counter);

    public SequenceLimits Limits => SequenceCounter.LimitsOf(counter);

    public bool Cycles => Limits.Cycles;

    public bool IsIdentity => counter.SequenceLimits is null && Spec.Kind != SequenceKind.Serial;

    protected override IEnumerable<CatalogColumn> ListColumns() => [];
}
