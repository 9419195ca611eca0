using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Executes CREATE TABLE … AS in a block: it creates a table with the columns of the query, and inserts the rows.</summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The statement.</param>
/// <param name="statement">Its syntax.</param>
internal sealed class TableFromQuery(SqlServices sql, PartRequest request, CreateTableAsStatement statement)
{
    private const string InterimName = "table that is being filled";

    private int Offset => statement.Query.Offset;

    /// <summary>Returns the result.</summary>
    /// <param name="definition">Changes the catalog.</param>
    /// <param name="write">Executes a write in the block.</param>
    /// <inheritdoc cref="BlockDefinition.RunAsync" path="/exception"/>
    public async Task<SqlResult> RunAsync(BlockDefinition definition, Func<PartRequest, ValueTask<SqlResult>> write)
    {
        var draft = await definition.BeginAsync(statement);
        var plan = await PlanAsync();
        var columns = ColumnsOf(plan);
        var (table, hidesSource) = TargetIn(draft.Database.Spec, plan);
        var filled = hidesSource ? table with { Name = table.Name with { Text = InterimName } } : table;
        var created = await definition.RunAsync(statement.Create with { Table = filled, Columns = columns, Offset = statement.Offset });
        if (!statement.HasData || definition.Changes.IsEmpty)
        {
            return created with { Command = statement.Command };
        }

        // PostgreSQL runs the query as if the table did not exist yet.
        if (plan.ReadsDefinitions || !NamesOf(plan).SequenceEqual(NamesOf(await PlanAsync())))
        {
            throw SqlException.Unsupported("CREATE TABLE … AS with a query that would find the new table", Offset);
        }

        var insert = new InsertSyntax(filled, [.. columns.Select(TargetOf)], statement.Query.Query, Offset);
        var inserted = await write(RequestOf(statement.Query with { Query = insert }));
        if (hidesSource)
        {
            await definition.RunAsync(new AlterTableStatement(filled, IfExists: false, [new TableAction.Rename(table.Name)]));
        }

        return created with
        {
            Command = "SELECT",
            RowCount = inserted.RowCount,
            Sequences = inserted.Sequences,
            Warnings = inserted.Warnings,
            Settings = inserted.Settings,
        };

        static TargetSyntax TargetOf(ColumnDefinition column) => new(column.Name, HasField: false);
    }

    private static IEnumerable<string> NamesOf(PartPlan plan) => plan.Tables.Select(static table => table.Spec.Name);

    // The name gets its schema, because a temporary table may hide the new one. A new temporary table often hides its own source, so it
    // gets its name after its rows.
    private (TableSyntax Name, bool HidesSource) TargetIn(DatabaseSpec database, PartPlan plan)
    {
        var (name, view) = (statement.Create.Table, request.Scope.View);
        var catalog = new DefinitionCatalog(database with { Schemas = DatabaseSchemas.In(view, database.Name) }, view)
        {
            Connection = request.Whole.Sql.Connection,
        };
        var stored = catalog.NewNameOf(name);
        var hidesSource = statement.HasData && TemporaryNames.IsTable(stored) && !catalog.HasRelation(stored)
            && NamesOf(plan).Any(source => QualifiedNames.LocalOf(source) == name.Name.Text);
        return (name with { Schema = name.Name with { Text = QualifiedNames.SchemaOf(stored) } }, hidesSource);
    }

    private PartRequest RequestOf(QueryStatement query) =>
        request with { Part = new(request.Part.First, [query]) { Inner = request.Part.Inner } };

    private async Task<PartPlan> PlanAsync()
    {
        if (statement.Query is not { AsOfSystemTime: null, FirstWritten: null })
        {
            throw SqlException.Unsupported("CREATE TABLE … AS with AS OF SYSTEM TIME, or with writes in WITH", Offset);
        }

        return (await StatementRunner.BindAsync(sql, RequestOf(statement.Query))).Plan;
    }

    private ImmutableArray<ColumnDefinition> ColumnsOf(PartPlan plan)
    {
        var (columns, names) = (plan.Queries[0].Columns, statement.Names);
        if (names.Length > columns.Length)
        {
            throw new SqlException(SqlStates.SyntaxError, "too many column names were specified", names[columns.Length].Offset);
        }

        return [.. columns.Select((one, i) => ColumnOf(i < names.Length ? names[i] : new(one.Name, IsQuoted: true, Offset), one.Type))];
    }

    private ColumnDefinition ColumnOf(Identifier name, SqlType type)
    {
        var element = type.Element ?? type;
        if (type.Definition?.Identity is var (schema, local, _))
        {
            return new(name, new(TypeSyntax.NameOf(schema, local), [], IsArray: type is { Element: not null, Domain: null }, Offset));
        }

        if (element.Kind >= TypeKind.Array)
        {
            throw new SqlException(
                SqlStates.InvalidTableDefinition, $"column \"{name.Text}\" has pseudo-type {TypeNames.Display(type)}", Offset);
        }

        if (type.Collation == Collation.Undecided)
        {
            throw UndecidedOrder.Error($"the column \"{name.Text}\"").At(Offset);
        }

        int?[] modifiers = [element.Length, element.Precision, element.Scale];
        return new(name, new(TypeNames.Short(type), [.. modifiers.OfType<int>()], type is { Element: not null, IsVector: false }, Offset))
        {
            Collation = type.Collation is not { } collation ? null
                : new(name with { Text = collation.Schema }, name with { Text = collation.Name }, Offset),
        };
    }
}
