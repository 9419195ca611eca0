using System.Text;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>All that the plan of a statement depends on, besides its text.</summary>
/// <param name="At">When the statement began.</param>
/// <param name="Region">The region of the called node.</param>
/// <param name="Database">The database that the statement is about; null if it does not exist.</param>
/// <param name="View">A catalog with its tables.</param>
internal sealed record StatementOrigin(HlcTimestamp At, string Region, DatabaseRecord? Database, SystemView View)
{
    /// <summary>Returns a table of the database by its stored name, or null.</summary>
    public TableDescriptor? FindTable(string name) =>
        View.Tables.TryGetValue((Database!.Spec.Name, name), out var table) ? HeldTables.WithoutHold(table.Info) : null;
}

/// <summary>
/// Finds the catalog on which a statement is planned. With an idempotency key, it is the catalog at the first attempt. So every attempt
/// makes the same calls, and the store recognises those that it has executed. On the present catalog, a repeated
/// <c>DROP TABLE IF EXISTS</c> would drop the table that the next statement has created.
/// </summary>
internal sealed class StatementOrigins(GatewayServices core, DefinitionRequest request)
{
    /// <summary>Test builds only: a repeated statement is planned on the present catalog.</summary>
    public const string BugPlansAgain = "sql.plans-definition-again";

    /// <summary>Test builds only: a statement does not wait for a commit of DDL of which its node has not heard yet.</summary>
    public const string BugTrustsView = "sql.definition-trusts-view";

    // These follow the region in the mark of a statement that is alone, and in that of the first statement of a RequestBlock.
    private const char Suffix = '\0';
    private const char BlockSuffix = '\u0001';

    private readonly RequestState _scope = request.Scope;

    /// <summary>Keeps other DDL from using the idempotency key of a block that begins with a statement.</summary>
    /// <exception cref="StoreFailedException">Another request has used the key, or the store has failed.</exception>
    public async Task MarkBlockAsync(DefinitionStatement statement)
    {
        var (_, first) = await MarkAsync(request.IdempotencyKey!, statement.Text, core.Host.Self.Region + BlockSuffix);
        SqlErrors.ThrowIf(first.EndsWith(BlockSuffix) ? null : IdempotencyTable.Mismatch);
    }

    public async Task<StatementOrigin> FindAsync(DefinitionStatement statement, string database)
    {
        // The client may have read rows of a transaction whose definitions are not published yet, and this node may not know of it.
        if (!PlantedBug.Is(BugTrustsView))
        {
            SqlErrors.ThrowIf(await core.RefreshSystemAsync(_scope));
        }

        SqlErrors.ThrowIf(await TableWait.AwaitPublicationAsync(core, _scope, database));
        StatementOrigin origin;
        if (request.IdempotencyKey is { } key && !PlantedBug.Is(BugPlansAgain))
        {
            origin = await RecallAsync(database, key, statement.Text);
        }
        else
        {
            origin = Present(database, core.Host.WallTime, core.Host.Self.Region);
        }

        if (origin.Database is null && statement is not DatabaseStatement)
        {
            throw new StoreFailedException(CatalogReader.NoDatabase(database));
        }

        return origin;
    }

    private async Task<StatementOrigin> RecallAsync(string database, string key, string text)
    {
        var (written, first) = await MarkAsync(key, text, core.Host.Self.Region + Suffix);
        SqlErrors.ThrowIf(first.EndsWith(BlockSuffix) ? IdempotencyTable.Mismatch : null);
        SqlErrors.ThrowIf(await core.AwaitViewAsync(_scope, written.Index));
        var at = written.Version;
        var (region, isPresent) = (first.TrimEnd(Suffix), !written.Replayed && IsUnchangedSince(database, at));
        if (isPresent)
        {
            return Present(database, at, region);
        }

        return await ReadAsync(database, at, region);
    }

    // The range stores the outcome of a write under its request id. So a repeat gets the timestamp and the value of the first attempt.
    private async Task<(RangeOutcome.Written Written, string First)> MarkAsync(string key, string text, string value)
    {
        var body = await core.Host.ScanBesideAsync(() => RequestIds.Hash(text));
        var mark = new KeyWrite(WriteKind.Put, SystemKeys.Definition, Encoding.UTF8.GetBytes(value), Precondition.None);
        var write = new RangeOperation.Write(
            [mark], RequestIds.FromKey(request.Database, key, 0), body, (long)IdempotencyTable.Kept.TotalMilliseconds, true);

        // An unanswered mark changes nothing that the caller can see, so it must not make the outcome of the request unknown.
        var part = _scope.Fork();
        var end = await core.AskAsync(part, mark.Key, write);
        _scope.Join([part]);
        if (end.Outcome is not RangeOutcome.Written written)
        {
            throw new StoreFailedException(end.Outcome is RangeOutcome.RequestMismatch
                ? IdempotencyTable.Mismatch : end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        return (written, Encoding.UTF8.GetString(written.Keys[0].Value!));
    }

    // Dropping or renaming a table also writes the record of its database.
    private bool IsUnchangedSince(string database, HlcTimestamp at) =>
        core.View.Databases.GetValueOrDefault(database)?.Version <= at
        && core.View.Tables.Values.All(table => table.Info.Database != database || table.Version <= at);

    private StatementOrigin Present(string database, HlcTimestamp at, string region) =>
        new(at, region, core.View.Databases.GetValueOrDefault(database), core.View);

    private async Task<StatementOrigin> ReadAsync(string database, HlcTimestamp at, string region)
    {
        var key = SystemKeys.Database(database);
        var end = await core.AskAsync(_scope, key, new RangeOperation.Get([key], at));
        if (end.Outcome is not RangeOutcome.Found { Values: [var found] })
        {
            throw new StoreFailedException(end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        if (found.Value is null)
        {
            return new(at, region, null, SystemView.Empty);
        }

        var (rows, error) = await new CatalogReader(core).ScanAsync(_scope, SystemKeys.TablesOf(database), at);
        SqlErrors.ThrowIf(error);
        var view = await core.Host.ScanBesideAsync(
            () => DraftViews.With(SystemView.Empty, [.. rows.Select(static row => SystemRecords.DecodeTable(row.Value, default).Info)]));
        return new(at, region, SystemRecords.DecodeDatabase(found.Value, found.Version), view);
    }
}
