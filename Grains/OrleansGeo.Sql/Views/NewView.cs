using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The stored form of the query of a CREATE VIEW, with all that it needs. Pure.</summary>
internal sealed class NewView
{
    /// <summary>Every node keeps the text in its memory.</summary>
    public const int CharsMax = 100_000;

    private readonly DefinitionCatalog _catalog;
    private readonly EvaluationContext _context;
    private readonly StoreCatalog _tables;

    /// <summary>Binds the query.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    public NewView(CreateViewStatement create, DefinitionCatalog catalog, EvaluationContext context)
    {
        (_catalog, _context, _tables) = (catalog, context, catalog.ForQueries());
        (Results, var query, var names) = Record(create);
        if (query.Length > CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the query of a view can have {CharsMax} characters", create.Offset);
        }

        Sources = [.. names.Select(one => RecordOf(one.Named)).DistinctBy(static record => record.Id)];
        Uses = [.. names.SelectMany(one => UsesOf(one.Named)).Distinct()];
        Spec = new(
            query, [.. names.Select(one => NameOf(one.Offset, one.Named))], ColumnsOf(create),
            Enum.Parse<ViewCheckOption>(create.CheckOption.ToString()));
        CheckStored(create);
    }

    public ViewSpec Spec { get; }

    /// <summary>The columns of the query.</summary>
    public ImmutableArray<PlanColumn> Results { get; }

    /// <summary>The records that the query names.</summary>
    public ImmutableArray<TableDescriptor> Sources { get; }

    public ImmutableArray<ObjectUse> Uses { get; }

    // These names would be looked up again by each statement, and nothing would keep their objects.
    private void RefuseLooseNames(string query)
    {
        var tokens = Lexer.Split(query);
        var hasRelation = tokens.Zip(tokens.Skip(1), tokens.Skip(2)).Any(static next => next.Third.Is("regclass")
            && next.Second.Text is "::" or "as" && next.First.Kind == TokenKind.String
            && !next.First.Text.StartsWith("pg_", StringComparison.Ordinal));
        if (hasRelation || _tables.NamedCollations is not null)
        {
            throw SqlException.Unsupported($"{(hasRelation ? "a constant of regclass" : "a collation of CREATE COLLATION")} in a view");
        }
    }

    private (ImmutableArray<PlanColumn>, string, List<(int Offset, NamedObject Named)>) Record(CreateViewStatement create)
    {
        try
        {
            var written = TypedLiterals.FixTimes(create.Query, _context, () => ViewBinder.BindAlone(new(create.Query), _tables, _context));
            RefuseLooseNames(written);
            var recorder = new ViewRecorder(written);
            var results = ViewBinder.BindAlone(new(written), _tables, _context, recorder).Columns;
            var (query, names) = recorder.Finish();
            return (results, query, names);
        }
        catch (SqlException error)
        {
            var offset = Math.Clamp(create.QueryOffset + (error.Offset ?? 0), create.Offset, create.Offset + create.Length);
            throw new SqlException(error.State, error.Message, offset);
        }
    }

    private TableDescriptor RecordOf(NamedObject named) =>
        _catalog.InfoOf(named.Routine is { } routine ? StoredRoutines.NameOf(routine.Schema, routine.Syntax.Name) : named.StoredName!);

    private IEnumerable<ObjectUse> UsesOf(NamedObject named)
    {
        var record = RecordOf(named);
        var parts = named.Parts.Select(part => record.Spec.View is null ? record.ColumnIds[part] : part + 1);
        return (named.NeedsKey ? parts.Append(ObjectUse.PrimaryKey) : parts).DefaultIfEmpty(named.Routine?.Id ?? ObjectUse.Whole)
            .Select(part => new ObjectUse(record.Identity, part));
    }

    private ViewName NameOf(int offset, NamedObject named)
    {
        var aliases = (named.Relation?.Columns ?? []).Where(static column => !column.IsHidden)
            .Zip(ViewTexts.VisibleColumnsOf(RecordOf(named)), static (seen, column) => column with { Name = seen.Name });
        return new(offset, RecordOf(named).Identity, named.Relation?.Name, [.. aliases]);
    }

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
            if ((result.Type.Element ?? result.Type).Kind is TypeKind.Record or TypeKind.Void)
            {
                throw SqlException.Unsupported($"a column of the type {result.Type.Name} in a view", create.Offset);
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
