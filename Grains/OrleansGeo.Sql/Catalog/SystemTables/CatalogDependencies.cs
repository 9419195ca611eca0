namespace OrleansGeo.Sql.Catalog;

/// <summary>An object as pg_depend names it.</summary>
/// <param name="Table">The oid of the system table that lists it.</param>
/// <param name="Oid">Its oid.</param>
/// <param name="Column">The number of a column, or 0 for the object itself.</param>
internal readonly record struct CatalogAddress(long Table, long Oid, int Column = 0);

/// <summary>A row of pg_depend.</summary>
/// <param name="Dependent">The object that needs the other.</param>
/// <param name="Referenced">The other object.</param>
/// <param name="Kind">Its letter: normal, dropped automatically with the other, or an internal part of it.</param>
internal sealed record CatalogDependency(CatalogAddress Dependent, CatalogAddress Referenced, char Kind);

/// <summary>The dependencies between the objects of a database. pg_dump and pg_restore order their statements by them.</summary>
internal sealed class CatalogDependencies
{
    public const long Classes = 1259;
    public const long Constraints = 2606;

    public const long Schemas = 2615;

    public const long Defaults = 2604;

    public CatalogDependencies(DatabaseObjects objects)
    {
        All =
        [
            .. objects.Tables.Concat<CatalogRelation>(objects.Sequences).Concat(objects.Views)
                .Select(one => new CatalogDependency(AddressOf(one), new(Schemas, objects.SchemaOids[one.Schema]), 'n')),
            .. objects.Sequences.Where(static one => one.Owner is not null)
                .Select(static one => new CatalogDependency(AddressOf(one), AddressOf(one.Owner!), one.IsIdentity ? 'i' : 'a')),
            .. objects.Indexes.Where(static index => index.Spec.Role == IndexRole.Index)
                .SelectMany(static index => OnColumns(AddressOf(index), ColumnsOf(index), 'a')),
            .. objects.Constraints.SelectMany(Of),
            .. objects.Triggers.Values.Select(static one => new CatalogDependency(one.Address, AddressOf(one.Table), 'a')),
            .. objects.Views.Select(static one => new CatalogDependency(CatalogView.RuleOf(one.Oid), AddressOf(one), 'i')),
            .. new CatalogUses(objects).List(),
            .. objects.Types.ListDependencies(),
            .. objects.Routines.ListDependencies(),
            .. objects.Collations.Own.Select(one =>
                new CatalogDependency(AddressOf(one), new(Schemas, objects.SchemaOids[one.Schema]), 'n')),
            .. objects.Tables.SelectMany(static table => table.Columns).Where(static one => one.Type.Collation is { IsPredefined: false })
                .Select(one => new CatalogDependency(AddressOf(one), AddressOf(CatalogCollations.Of(one.Type, objects)!), 'n')),
            .. objects.Defaults.Where(static one => one.Column.Number > 0)
                .SelectMany(one => OfDefault(new(Defaults, one.Oid), one.Column, objects)),
        ];
        ByDependent = All.ToLookup(static one => one.Dependent.Oid);
        ByReferenced = All.ToLookup(static one => one.Referenced.Oid);
    }

    public IReadOnlyList<CatalogDependency> All { get; }

    public ILookup<long, CatalogDependency> ByDependent { get; }

    public ILookup<long, CatalogDependency> ByReferenced { get; }

    private static CatalogAddress AddressOf(CatalogRelation relation) => new(Classes, relation.Oid);

    private static CatalogAddress AddressOf(CatalogColumn column) => new(Classes, column.Relation.Oid, column.Number);

    private static CatalogAddress AddressOf(CatalogCollation collation) => new(CatalogCollations.TableOid, collation.Oid);

    private static IEnumerable<CatalogColumn> ColumnsOf(CatalogIndex index) =>
        index.Elements.Where(static one => !IndexSpec.IsExpression(one)).Select(IndexSpec.ColumnOf)
            .Union(index.Spec.Inputs, StringComparer.Ordinal).Select(index.Table.ColumnOf);

    private static IEnumerable<CatalogDependency> OnColumns(CatalogAddress dependent, IEnumerable<CatalogColumn> columns, char kind) =>
        columns.Select(column => new CatalogDependency(dependent, AddressOf(column), kind));

    private static IEnumerable<CatalogDependency> Of(CatalogConstraint constraint)
    {
        var self = new CatalogAddress(Constraints, constraint.Oid);
        var own = OnColumns(self, constraint.Index is { } index ? ColumnsOf(index) : constraint.Columns, 'a');
        return constraint switch
        {
            { Index: { } key } => own.Append(new(AddressOf(key), self, 'i')),
            { Reference: { Index: { } key } reference } =>
                [.. own, .. OnColumns(self, reference.Columns, 'n'), new(self, AddressOf(key), 'n')],
            { Reference: { } reference } => own.Concat(OnColumns(self, reference.Columns, 'n')),
            _ => own.DefaultIfEmpty(new(self, AddressOf(constraint.Table), 'a')).Concat(OnColumns(self, constraint.Columns, 'n')),
        };
    }

    private static IEnumerable<CatalogDependency> OfDefault(CatalogAddress self, CatalogColumn column, DatabaseObjects objects)
    {
        yield return new(self, AddressOf(column), column.IsGenerated ? 'i' : 'a');
        var sequence = column.Spec!.Sequence is not null
            ? ((CatalogTable)column.Relation).Sequences.First(one => one.Owner!.Name == column.Name).Oid
            : objects.Graph.FindSequence(column.Spec.UsedSequence) is { } used ? ObjectOids.Of(used.Identity) : 0;
        if (sequence != 0)
        {
            yield return new(self, new(Classes, sequence), 'n');
        }
    }
}
