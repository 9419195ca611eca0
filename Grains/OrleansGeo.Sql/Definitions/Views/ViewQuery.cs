using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>The stored form of the query of a view, with all that it needs. Pure.</summary>
internal sealed class ViewQuery
{
    /// <summary>Every node keeps the text in its memory.</summary>
    public const int CharsMax = 100_000;

    private readonly DefinitionCatalog _catalog;
    private readonly bool _namesRoutines;

    /// <summary>Binds a query.</summary>
    /// <param name="view">The query.</param>
    /// <param name="catalog">The catalog.</param>
    /// <param name="context">The session.</param>
    /// <param name="namesRoutines">True to store what the query needs when one of its functions gets another name.</param>
    /// <exception cref="SqlException">It is wrong.</exception>
    public ViewQuery(SqlView view, DefinitionCatalog catalog, EvaluationContext context, bool namesRoutines = false)
    {
        (_catalog, _namesRoutines) = (catalog, namesRoutines);
        var (tables, recorder) = (catalog.ForQueries(), new ViewRecorder(view.Query, namesRoutines));
        for (var next = recorder; next is not null; next = recorder.Next())
        {
            recorder = next;
            var current = view with { Query = RequireShort(recorder.Query) };
            var types = LiteralTypes.Of(context, () => Results = ViewBinder.BindAlone(current, tables, context, recorder).Columns);
            recorder.NoteLiterals(types, tables);
        }

        var (query, found) = recorder.Finish();
        var names = found.ConvertAll(one => NameOf(one.Offset, one.Named));
        Sources = [.. names.Select(static one => one.Record).DistinctBy(static record => record.Id)];
        Uses = [.. names.Zip(found).SelectMany(static one => UsesOf(one.First.Name, one.First.Record, one.Second.Named)).Distinct()];
        Spec = new(RequireShort(query), [.. names.Select(static one => one.Name)], [], ViewCheckOption.None)
        {
            Collations = [.. recorder.Collations.Select(DatabaseCollations.SpecOf)],
            HasEffects = recorder.HasEffects,
        };
    }

    /// <summary>It has neither columns nor a check option.</summary>
    public ViewSpec Spec { get; }

    /// <summary>The columns of the query.</summary>
    public ImmutableArray<PlanColumn> Results { get; private set; }

    /// <summary>The records that the query names.</summary>
    public ImmutableArray<TableDescriptor> Sources { get; }

    public ImmutableArray<ObjectUse> Uses { get; }

    /// <summary>Returns a view whose results and items of FROM keep their names, and whose calls have the ids of their routines.</summary>
    public static TableSpec BeforeRenameOfFunction(TableDescriptor view, DefinitionCatalog catalog, EvaluationContext context)
    {
        var next = new ViewQuery(catalog.ForQueries().FindTable(view.Spec.Name)!.View!, catalog, context, namesRoutines: true);
        return view.Spec with
        {
            View = next.Spec with { Columns = view.Spec.View!.Columns, CheckOption = view.Spec.View.CheckOption },
            Uses = [.. view.Spec.Uses.Union(next.Uses)],
        };
    }

    private static string RequireShort(string query)
    {
        if (query.Length > CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the query of a view can have {CharsMax} characters");
        }

        return query;
    }

    private static IEnumerable<ObjectUse> UsesOf(ViewName name, TableDescriptor record, NamedObject named)
    {
        var parts = named.Parts.Select(part =>
            named.Gap == ViewGap.Name && record.Spec.View is null ? record.ColumnIds[part] : TableFields.Of(record).ElementAt(part).Id);
        return (named.NeedsKey ? parts.Append(ObjectUse.PrimaryKey) : parts).Select(part => new ObjectUse(record.Identity, part))
            .DefaultIfEmpty(ObjectUses.UseOf(name, record) with { Part = named.Routine?.Id ?? name.Part });
    }

    private (ViewName Name, TableDescriptor Record) NameOf(int offset, NamedObject named)
    {
        var (record, part, index) = named switch
        {
            { Written: { } written } => FindRelation(written),
            { Routine: { } routine } =>
                (_catalog.InfoOf(StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name)), _namesRoutines ? routine.Id : 0, null),
            { IsType: true } => (_catalog.RecordOfType(named.StoredName!)!, ObjectUse.Whole, null),
            _ => (_catalog.InfoOf(named.StoredName!), ObjectUse.Whole, null),
        };
        var aliases = (named.Relation?.Columns ?? []).Where(static column => !column.IsHidden)
            .Zip(TableFields.Of(record), static (seen, column) => column with { Name = seen.Name });
        var name = new ViewName(offset, record.Identity, index ?? named.Relation?.Name, [.. aliases])
        {
            Gap = named.Gap,
            Part = named.Gap == ViewGap.Field ? TableFields.Of(record).ElementAt(named.Parts.Min).Id : part,
        };
        return (name, record);
    }

    private (TableDescriptor Record, int Part, string? Index) FindRelation(TableSyntax name)
    {
        if (_catalog.Resolve(name) is not { } stored)
        {
            var (table, column) = _catalog.FindSerial(name) ?? throw _catalog.Missing(name);
            var owner = _catalog.InfoOf(table.Name);
            return (owner, owner.ColumnIds[owner.IndexOf(column.Name)], null);
        }

        if (_catalog.HasTable(stored))
        {
            return (_catalog.InfoOf(stored), ObjectUse.Whole, null);
        }

        var indexed = _catalog.InfoOf(_catalog.OwnersOf(stored).First().Name);
        return indexed.Spec.Indexes.Any(index => index.Name == name.Name.Text)
            ? (indexed, ObjectUse.Whole, name.Name.Text)
            : (indexed, ObjectUse.PrimaryKey, null);
    }
}
