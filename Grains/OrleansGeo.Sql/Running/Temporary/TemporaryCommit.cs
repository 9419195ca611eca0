using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The part of a commit that concerns temporary tables. It comes before the commit of the permanent rows; see
/// <see cref="TemporaryStore"/>.
/// </summary>
internal static class TemporaryCommit
{
    /// <summary>Returns null, or the error that prevents the commit.</summary>
    public static async Task<GeoError?> PrepareAsync(SqlServices sql, OpenBlock block, RequestState scope) =>
        await RunActionsAsync(sql, block, scope) ?? await StoreRowsAsync(sql, block, scope);

    // Afterwards the transaction has no key of a temporary table, so none reaches a range or a log.
    private static async Task<GeoError?> StoreRowsAsync(SqlServices sql, OpenBlock block, RequestState scope)
    {
        var (state, view) = (block.State, scope.View);
        if (state.Writes.CountIn(TemporaryTables.Keys) == 0 && block.Draft is null
            && !state.Tables.All.Any(static table => TemporaryTables.HasId(table.Id)))
        {
            return null;
        }

        var writes = await sql.Core.RunAsync(state.Writes.Count > RunRules.RowsMax, () =>
        {
            var taken = state.Writes.In(TemporaryTables.Keys).Where(one => !view.Dropped.ContainsKey(one.Value.Table.Id))
                .Select(one => state.WriteOf(one.Key, one.Value)).OfType<KeyWrite>().ToArray();
            state.Writes = state.Writes.Without(TemporaryTables.HasKey);
            return taken;
        });
        state.Savepoints.All.Clear();
        await new ClosedReads(sql, block, scope).ForgetAsync(TemporaryTables.HasKey, TemporaryTables.HasKey);
        return (await sql.Drafts.PutAsync(scope, writes, taken: null)).Error;
    }

    // ON COMMIT is executed as the last statements of the block.
    private static async Task<GeoError?> RunActionsAsync(SqlServices sql, OpenBlock block, RequestState scope)
    {
        // After DISCARD TEMP, a block may have tables in several schemas.
        foreach (var tables in Dropped(block).GroupBy(SchemaOf).ToList())
        {
            if (await RunAsync(sql, block, scope, "DROP TABLE", tables) is { } error)
            {
                return error;
            }
        }

        scope.Schema.Draft = block.Draft;
        foreach (var tables in Emptied(block, scope.View).GroupBy(SchemaOf).ToList())
        {
            if (await RunAsync(sql, block, scope, "TRUNCATE", tables) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private static string SchemaOf(TableSpec table) => QualifiedNames.SchemaOf(table.Name);

    private static IEnumerable<TableSpec> Dropped(OpenBlock block) => block.State.Definitions.Values.Select(static table => table.Spec)
        .Where(static table => table.IsDroppedAtCommit && !DroppedTables.IsKeptName(table.Name));

    // Such a table has only rows of this transaction. Those of a rewrite or a large write are stored already.
    private static IEnumerable<TableSpec> Emptied(OpenBlock block, SystemView view) => block.State.Tables.All
        .Where(table => table.Spec.IsEmptiedAtCommit && block.State.Writes.CountIn(TableKeys.Span(table.Id)) > 0)
        .Concat(block.State.Definitions.Values.Where(table =>
            table.Spec.IsEmptiedAtCommit && (table.Lineage is not null || !block.Draft!.HasOnlyOwnRows(table.Id))))
        .Select(static table => table.Id).Distinct().Where(id => !view.Dropped.ContainsKey(id))
        .Select(id => view.TableOf(id)?.Info.Spec).OfType<TableSpec>();

    private static async Task<GeoError?> RunAsync(
        SqlServices sql, OpenBlock block, RequestState scope, string command, IGrouping<string, TableSpec> tables)
    {
        var names = tables.Select(static table => $"{TemporaryNames.Alias}.{Identifiers.Quote(QualifiedNames.LocalOf(table.Name))}");
        var settings = new TemporarySchema(tables.Key, HasTables: false).AddTo(SqlSession.NoSettings);
        var text = new SqlText($"{command} {string.Join(", ", names)} CASCADE", [])
        {
            Connection = new(EvaluationContext.DefaultUser, settings, NowUnixMs: 0, ParameterTypes: [], BinaryColumns: []),
        };
        scope.Schema.Draft = block.Draft;
        var statement = WithoutTriggers(Script.ParsePart(text.Text)[0].Statements[0]);
        var (_, error) = await new BlockRunner(sql, block, scope, text).RunAsync(new(0, [statement]));
        return error is null ? null : error with { Facts = error.Facts?.Remove(SqlFacts.Position) };
    }

    // PostgreSQL fires none either. These statements have all rights, so they must not run the code of a user.
    private static SqlStatement WithoutTriggers(SqlStatement statement) =>
        statement is QueryStatement { Query: TruncateSyntax truncate } query
            ? query with { Query = truncate with { SkipsTriggers = true } }
            : statement;
}
