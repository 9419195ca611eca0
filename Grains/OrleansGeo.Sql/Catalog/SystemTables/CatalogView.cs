using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A view of CREATE VIEW, as the system tables show it. Its query is bound when its columns are first needed.</summary>
/// <param name="info">Its record.</param>
/// <param name="newCatalog">Returns the objects of its database for the binder.</param>
internal sealed class CatalogView(TableDescriptor info, Func<StoreCatalog> newCatalog) : CatalogRelation(
    ObjectOids.Of(info.Identity), QualifiedNames.SchemaOf(info.Spec.Name), QualifiedNames.LocalOf(info.Spec.Name), RelationKind.View)
{
    private const long Rules = 2618;

    // Statements share it, and this mode does not keep the exception of one that was interrupted.
    private readonly Lazy<(IReadOnlyList<SqlType>? Types, ImmutableArray<int>? Positions)> _bound =
        new(() => Bind(info, newCatalog()), LazyThreadSafetyMode.PublicationOnly);

    public TableDescriptor Info => info;

    public ViewSpec Spec => info.Spec.View!;

    public bool HasTriggers => !info.Spec.Triggers.IsEmpty;

    /// <summary>True if DELETE can name it.</summary>
    public bool IsSimple => _bound.Value.Positions is not null;

    public override bool IsWritable => _bound.Value.Positions?.Any(static position => position >= 0) == true;

    public string CheckOption => Spec.CheckOption.ToString().ToUpperInvariant();

    /// <summary>The value of reloptions.</summary>
    public string[]? Options => Spec.CheckOption == ViewCheckOption.None ? null : [$"check_option={CheckOption.ToLowerInvariant()}"];

    public IEnumerable<CatalogComment> Comments => Spec.Columns.Select(static column => column.Comment).Prepend(info.Spec.Comment)
        .Select((text, number) => new CatalogComment(Oid, "pg_class", text, number));

    /// <summary>Returns the rule that has the query of a view in PostgreSQL. It is the dependent in pg_depend.</summary>
    public static CatalogAddress RuleOf(long viewOid) => new(Rules, RelationFunctions.RuleOffset + viewOid);

    public static SystemTable CreateRules() =>
        new SystemTableBuilder<CatalogView>(Rules, "pg_rewrite", """
            oid:oid rulename:name ev_class:oid ev_type ev_enabled:char is_instead:bool ev_qual ev_action:text
            """)
            .With("oid", static view => RuleOf(view.Oid).Oid)
            .With("ev_class", static view => view.Oid)
            .WithConstant("_RETURN", "rulename").WithConstant('1', "ev_type").WithConstant('O', "ev_enabled")
            .WithConstant(true, "is_instead").WithConstant("<>", "ev_qual")
            .Of(static catalog => catalog.Objects.Views);

    public override bool IsWritableAt(long column) =>
        _bound.Value.Positions is { } positions && column > 0 && column <= positions.Length && positions[(int)column - 1] >= 0;

    public bool HasInsteadOf(TriggerEvent kind) => info.Spec.Triggers.Any(one => one.IsForRows && one.IsFiredBy(kind));

    /// <summary>True if its own triggers make a kind of change, or those of a view through which it writes.</summary>
    public bool IsWrittenByTriggers(TriggerEvent kind) => HasInsteadOf(kind)
        || (_bound.Value.Types is not null && newCatalog() is var catalog
            && WritableView.TryOpen(catalog.FindTable(info.Spec.Name)!, catalog, kind) is { Table.View: not null });

    /// <summary>Returns the result of pg_get_viewdef.</summary>
    public string Describe(CatalogSnapshot catalog)
    {
        var query = new ViewTexts(Spec, catalog.Objects.Graph.FindRecord)
        {
            IsOnPath = record => catalog.IsVisible(ObjectOids.Of(record.Identity)) == true,
        }.Definition();
        return $" {(catalog.IsForDump ? DumpCatalog.Qualified(query, catalog.Objects.ExtensionSchema) : query)};";
    }

    protected override IEnumerable<CatalogColumn> ListColumns() =>
        Spec.Columns.Select((column, i) => new CatalogColumn(this, i + 1, column.Name, _bound.Value.Types?[i] ?? SqlType.Text));

    // A view that was brought back may not fit its tables any more. It must not make the system tables fail.
    private static (IReadOnlyList<SqlType>?, ImmutableArray<int>?) Bind(TableDescriptor info, StoreCatalog catalog)
    {
        try
        {
            var view = catalog.FindTable(info.Spec.Name)!;
            var columns = ViewBinder.BindAlone(view.View!, catalog, new()).Columns;
            return ([.. columns.Select(static column => column.Type)], WritableView.TryOpen(view, catalog)?.Positions);
        }
        catch (SqlException)
        {
            return default;
        }
    }
}
