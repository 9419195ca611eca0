using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Checks a CREATE VIEW, and converts it to the stored form. Pure.</summary>
internal sealed class NewView
{
    private readonly DefinitionCatalog _catalog;
    private readonly StoreCatalog _tables;
    private readonly ViewQuery _query;

    /// <summary>Binds the query.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    public NewView(CreateViewStatement create, DefinitionCatalog catalog, EvaluationContext context)
    {
        (_catalog, _tables) = (catalog, catalog.ForQueries());
        try
        {
            var written = TypedLiterals.FixTimes(create.Query, context, () => ViewBinder.BindAlone(new(create.Query), _tables, context));
            _query = new(new(written), catalog, context);
        }
        catch (SqlException error)
        {
            var offset = Math.Clamp(create.QueryOffset + (error.Offset ?? 0), create.Offset, create.Offset + create.Length);
            throw new SqlException(error.State, error.Message, offset);
        }

        Spec = _query.Spec with { Columns = ColumnsOf(create), CheckOption = Enum.Parse<ViewCheckOption>(create.CheckOption.ToString()) };
        CheckStored(create);
    }

    public ViewSpec Spec { get; }

    /// <inheritdoc cref="ViewQuery.Results"/>
    public ImmutableArray<PlanColumn> Results => _query.Results;

    /// <inheritdoc cref="ViewQuery.Sources"/>
    public ImmutableArray<TableDescriptor> Sources => _query.Sources;

    public ImmutableArray<ObjectUse> Uses => _query.Uses;

    private ImmutableArray<ViewColumn> ColumnsOf(CreateViewStatement create)
    {
        if (create.Columns.Length > Results.Length)
        {
            throw new SqlException(SqlStates.SyntaxError, "CREATE VIEW specifies more column names than columns", create.Offset);
        }

        var (columns, seen) = (ImmutableArray.CreateBuilder<ViewColumn>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var (i, result) in Results.Index())
        {
            var name = i < create.Columns.Length ? create.Columns[i].Text : result.Name;
            if ((result.Type.Element ?? result.Type) is { Kind: TypeKind.Record or TypeKind.Void, Shape: null or { Table: null } })
            {
                throw new SqlException(
                    SqlStates.InvalidTableDefinition, $"column \"{name}\" has pseudo-type {result.Type.Name}", create.Offset);
            }

            if (!seen.Add(name))
            {
                throw new SqlException(SqlStates.DuplicateColumn, $"column \"{name}\" specified more than once", create.Offset);
            }

            columns.Add(new(name, result.Name, Comment: null));
        }

        return columns.DrainToImmutable();
    }

    private void CheckStored(CreateViewStatement create)
    {
        var view = new ViewTexts(Spec, _catalog.Objects.FindRecord).Describe(QualifiedNames.PartOf(create.Name.Name.Text));
        if (StoredViews.TryBind(view, _tables) is not { } again
            || !again.Select(static one => (one.Name, one.Type)).SequenceEqual(Results.Select(static one => (one.Name, one.Type))))
        {
            throw SqlException.Unsupported("a star for columns that the query of a view could not name one by one", create.Offset);
        }

        bool Allows(TriggerEvent kind) => WritableView.TryOpen(view, _tables, kind)?.Positions.Any(static one => one >= 0) == true;
        if (create.CheckOption != CheckOption.None && !Allows(TriggerEvent.Insert) && !Allows(TriggerEvent.Update))
        {
            throw SqlException.Unsupported("WITH CHECK OPTION for a view that cannot be written", create.Offset);
        }
    }
}
