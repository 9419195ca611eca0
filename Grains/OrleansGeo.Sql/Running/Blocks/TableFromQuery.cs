using OrleansGeo.Expressions;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes CREATE TABLE … AS in a block: it creates a table with the columns of the query, and inserts the rows. Mostly the query is the
/// source of that INSERT. If it writes, reads the past, or could notice the new table, it runs first, and the INSERT reads its result.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The statement.</param>
/// <param name="statement">Its syntax.</param>
internal sealed class TableFromQuery(SqlServices sql, PartRequest request, CreateTableAsStatement statement)
{
    private int Offset => statement.Query.Offset;

    /// <summary>Returns the result.</summary>
    /// <param name="definition">Changes the catalog.</param>
    /// <param name="write">Executes a query or write in the block.</param>
    /// <inheritdoc cref="BlockDefinition.RunAsync" path="/exception"/>
    public async Task<SqlResult> RunAsync(BlockDefinition definition, Func<PartRequest, ValueTask<SqlResult>> write)
    {
        var draft = await definition.BeginAsync(statement);
        var query = RequestOf(new(request.Part.First, [statement.Query]));
        var plan = (await StatementRunner.BindAsync(sql, statement.Query.AsOfSystemTime is null ? query : OutsideOfBlock(query))).Plan;
        var (stored, exists) = FindName(draft.Database.Spec);

        // A plan has no list of names if it reads the system tables.
        var noticesTable = plan.NamedTables?.ContainsKey(stored) != false;
        var runsFirst = noticesTable || statement.Query is not { AsOfSystemTime: null, FirstWritten: null };
        var held = runsFirst && statement.HasData && !exists ? new HeldResult(sql.Core) : null;
        using var rows = held?.Rows;
        SqlResult? queried = null;
        if (held is not null)
        {
            queried = await RunFirstAsync(query with { Part = query.Part with { Target = held } }, write);
        }

        // The name gets its schema, because a temporary table may hide the new one.
        var table = statement.Create.Table with { Schema = statement.Create.Table.Name with { Text = QualifiedNames.SchemaOf(stored) } };
        var columns = ColumnsOf(held?.Columns ?? plan.Queries[0].Columns);
        var created = await definition.RunAsync(statement.Create with { Table = table, Columns = columns, Offset = statement.Offset });
        if (!statement.HasData || definition.Changes.IsEmpty)
        {
            return created with { Command = statement.Command };
        }

        var insert = new InsertSyntax(table, [.. columns.Select(TargetOf)], held is null ? statement.Query.Query : AllHeldRows(), Offset);
        var inserted = await write(RequestOf(new(request.Part.First, [statement.Query with { Query = insert }]) { Source = held }));
        queried ??= inserted;
        return created with
        {
            Command = "SELECT",
            RowCount = inserted.RowCount,
            Notices = created.Notices.AddRange(queried.Notices),
            Sequences = queried.Sequences,
            Warnings = queried.Warnings,
            Settings = queried.Settings,
        };

        static TargetSyntax TargetOf(ColumnDefinition column) => new(column.Name, HasField: false);
    }

    // A read of the past sees neither the rows nor the definitions of the transaction.
    private static PartRequest OutsideOfBlock(PartRequest query)
    {
        var part = query.Scope.Fork();
        part.Schema.ForgetTables();
        part.Schema.Draft = null;
        return query with { Scope = part };
    }

    private async Task<SqlResult> RunFirstAsync(PartRequest query, Func<PartRequest, ValueTask<SqlResult>> runInBlock)
    {
        if (statement.Query.AsOfSystemTime is null)
        {
            return await runInBlock(query);
        }

        var past = OutsideOfBlock(query);
        var done = await AutocommitRunner.RunAsync(sql, past);
        request.Scope.Join([past.Scope]);
        return done.Value?.Items[0] ?? throw new StoreFailedException(done.Error!);
    }

    private (string Stored, bool Exists) FindName(DatabaseSpec database)
    {
        var view = request.Scope.View;
        var catalog = new DefinitionCatalog(database with { Schemas = DatabaseSchemas.In(view, database.Name) }, view)
        {
            Connection = request.Whole.Sql.Connection,
        };
        var stored = catalog.NewNameOf(statement.Create.Table);
        return (stored, catalog.HasRelation(stored));
    }

    private PartRequest RequestOf(ScriptPart part) => request with { Part = part with { Inner = request.Part.Inner } };

    private SelectSyntax AllHeldRows() => new([new(new StarSyntax([], Offset), null)], Offset)
    {
        From = new TableSyntax(Schema: null, new(HeldResult.Name, IsQuoted: true, Offset), Offset),
    };

    private ImmutableArray<ColumnDefinition> ColumnsOf(ImmutableArray<PlanColumn> columns)
    {
        var names = statement.Names;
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
