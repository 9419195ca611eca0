using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A table of the database with its indexes, sequences and constraints, as the system tables show them.</summary>
internal sealed class CatalogTable : CatalogRelation
{
    // The system columns of PostgreSQL have the numbers -1 to -6.
    private const int FirstHiddenNumber = -7;

    private readonly bool _isForDump;

    public CatalogTable(TableDescriptor info, ObjectOids oids, bool isForDump) : base(
        ObjectOids.Of(info.Identity), QualifiedNames.SchemaOf(info.Spec.Name), QualifiedNames.LocalOf(info.Spec.Name), RelationKind.Table)
    {
        _isForDump = isForDump;
        var spec = Spec = (Info = info).Spec;
        IEnumerable<(IndexSpec Spec, long Id)> indexes = spec.Indexes.Zip(info.IndexStates)
            .Where(static index => index.Second.Phase == IndexPhase.Ready).Select(static index => (index.First, index.Second.Id));
        if (PrimaryKeys.NameOfStored(spec) is { } key)
        {
            IndexSpec stored = new(key, IndexSpec.ElementsOf(spec.PrimaryKey), Unique: true) { Role = IndexRole.PrimaryKey };
            indexes = indexes.Prepend((stored with { Comment = spec.KeyIndexComment, ConstraintComment = spec.KeyComment }, -1));
        }

        Indexes = [.. indexes.Select(index => new CatalogIndex(oids.Take(info, $"index {index.Id}"), this, index.Spec))];
        Sequences =
        [
            .. spec.Columns.Zip(info.ColumnIds).Where(static column => column.First.Sequence is not null)
                .Select(column => new CatalogSequence(
                    oids.Take(info, $"sequence {column.Second}"), QualifiedNames.Beside(spec.Name, SerialNames.Of(spec, column.First)),
                    column.First, () => ColumnOf(column.First.Name))),
        ];
        Constraints =
        [
            .. Indexes.Where(static index => index.Spec.Role != IndexRole.Index).Select(index => new CatalogConstraint(
                oids.Take(info, $"key {index.Oid}"), index.Name,
                index.Spec.Role == IndexRole.PrimaryKey ? ConstraintKind.PrimaryKey : ConstraintKind.Unique, this) { Index = index }),
            .. spec.Checks.Select(check =>
                new CatalogConstraint(oids.Take(info, $"check {check.Name}"), check.Name, ConstraintKind.Check, this) { Check = check }),
        ];
        Triggers = [.. CatalogTrigger.Of(this, info, oids)];
    }

    public TableDescriptor Info { get; }

    public TableSpec Spec { get; }

    /// <summary>The primary key, if SQL sees one, and the indexes that are complete.</summary>
    public ImmutableArray<CatalogIndex> Indexes { get; }

    public ImmutableArray<CatalogSequence> Sequences { get; }

    /// <summary>All but the foreign keys.</summary>
    public ImmutableArray<CatalogConstraint> Constraints { get; }

    public ImmutableArray<CatalogTrigger> Triggers { get; }

    /// <summary>In PostgreSQL both tables of a foreign key have triggers, and psql looks for such keys only then.</summary>
    public bool HasTriggers => !Spec.ForeignKeys.IsEmpty || !Info.Referrers.IsEmpty || !Triggers.IsEmpty;

    /// <summary>Returns the attnum of the column at a position. A dropped column leaves a gap in the numbers, as in PostgreSQL.</summary>
    public static int NumberOf(TableDescriptor table, int position)
    {
        var (id, hidden) = (table.ColumnIds[position], table.Spec.Columns.Take(position).Count(static column => column.Hidden));
        return table.Spec.Columns[position].Hidden ? FirstHiddenNumber - hidden
            : id - hidden - table.DroppedHiddenIds.Count(dropped => dropped < id);
    }

    public CatalogColumn ColumnOf(string name) => Columns[Info.IndexOf(name)];

    public CatalogColumn ColumnWithId(int id) => Columns[Info.ColumnIds.IndexOf(id)];

    /// <summary>Returns the sequence of the serial or identity column with an id, or null.</summary>
    public CatalogSequence? SequenceOf(int id) => Sequences.FirstOrDefault(one => one.Owner!.Name == ColumnWithId(id).Name);

    // pg_dump accepts no gaps in the numbers, and must see the values of hidden columns. PostgreSQL gives no region to a new row.
    protected override IEnumerable<CatalogColumn> ListColumns()
    {
        var (dumped, byRow) = (0, Spec.Locality as TableLocality.RegionalByRow);
        foreach (var (position, column) in Spec.Columns.Index())
        {
            var isRegion = byRow?.Column == column.Name;
            var number = _isForDump && !PrimaryKeys.IsRowId(column) ? ++dumped : NumberOf(Info, position);
            yield return new(this, number, column.Name, RowLayout.TypeOf(column).WithDomain)
            {
                IsRequired = Info.IsKey(column.Name) || (isRegion ? !(_isForDump && column.Hidden) : !column.Nullable),
                Spec = column,
                Rule = isRegion ? byRow!.As : null,
            };
        }
    }
}
