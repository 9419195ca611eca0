using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Executes SET CONSTRAINTS. It resolves its names when it runs, so its plan depends on no table.</summary>
internal sealed class ConstraintModes(PartRun run, PreparedQuery query)
{
    private const string WithoutBlock = "SET CONSTRAINTS has no effect outside of a transaction block";

    private readonly SetConstraintsSyntax _syntax = query.ConstraintModes!;
    private readonly string _database = run.Request.Whole.Database;
    private readonly SqlConnection? _connection = run.Request.Whole.Sql.Connection;

    /// <summary>Call it on the gateway's thread.</summary>
    /// <param name="transaction">Null for statements that write nothing, and are not in an open block.</param>
    /// <exception cref="SqlException">A name is wrong.</exception>
    /// <exception cref="StoreFailedException">A deferred check has failed.</exception>
    public async Task<SqlResult> SetAsync(TransactionAccess? transaction)
    {
        HashSet<ForeignKeyName>? keys = null;
        if (!_syntax.Names.IsEmpty)
        {
            keys = await FindAsync();
        }

        await (transaction?.SetModeAsync(keys, _syntax.IsDeferred) ?? Task.CompletedTask);

        // BEGIN sets the level of its block.
        var isAlone = transaction is null && _connection?.Settings.ContainsKey(SessionSettings.Isolation) == false;
        return new([], []) { Command = query.Command, Warnings = isAlone ? [WithoutBlock] : [] };
    }

    private async Task<HashSet<ForeignKeyName>> FindAsync()
    {
        try
        {
            return await FindInAsync(run.Scope.View);
        }
        catch (SqlException)
        {
            // Other nodes may know a newer definition already.
            SqlErrors.ThrowIf(
                await run.Core.RefreshSystemAsync(run.Scope) ?? await TableWait.AwaitPublicationAsync(run.Core, run.Scope, _database));
            return await FindInAsync(run.Scope.View);
        }
    }

    private Task<HashSet<ForeignKeyName>> FindInAsync(SystemView view) =>
        run.Core.Host.ScanBesideAsync(() => _syntax.Names.SelectMany(name => KeysOf(view, name)).ToHashSet());

    // A name means all constraints that have it, in the first schema that has any.
    private IEnumerable<ForeignKeyName> KeysOf(SystemView view, TableSyntax name)
    {
        var (schemas, text) = (DatabaseSchemas.In(view, _database), name.Name.Text);
        var path = SessionSettings.PathOf(_connection, schemas);
        if (name.Schema is { } given && !schemas.Contains(given.Text) && !SearchPath.IsBuiltIn(given.Text)
            && !path.HasTemporary(given.Text))
        {
            throw TableResolution.NoSchema(given);
        }

        var tables = path.For(name.Schema?.Text)
            .Select(schema => DatabaseSchemas.TablesIn(view, _database, schema))
            .Select(all => all.Where(one => TableDraft.HasConstraint(one.Spec, text)).ToList())
            .FirstOrDefault(static found => found.Count > 0)
            ?? throw new SqlException(SqlStates.UndefinedObject, $"constraint \"{text}\" does not exist", name.Offset);
        if (_syntax.IsDeferred && !tables.TrueForAll(one => one.Spec.ForeignKeys.Any(key => key.Name == text && key.IsDeferrable)))
        {
            throw new SqlException(SqlStates.WrongObjectType, $"constraint \"{text}\" is not deferrable", name.Offset);
        }

        return tables.Select(table => new ForeignKeyName(table.Identity, text));
    }
}
