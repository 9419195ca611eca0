using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Answers the queries of a block on another node that read only global tables. They run on the node of the connection, at the timestamp
/// of the block. Their reads travel with its next step, so its commit checks them. In any doubt, the queries are sent to the block.
/// </summary>
internal sealed class GlobalReads(SqlServices sql, RequestState scope)
{
    /// <summary>Test builds only: the block does not learn of these reads.</summary>
    public const string BugNotChecked = "global-reads.not-checked";

    /// <summary>Test builds only: these reads may have a later timestamp than the block.</summary>
    public const string BugMayBeNewer = "global-reads.may-be-newer";

    /// <summary>Test builds only: a table is read here although the block writes it.</summary>
    public const string BugMissesWrites = "global-reads.miss-own-writes";

    /// <summary>Test builds only: an index is read here although it is newer than the block.</summary>
    public const string BugTrustsNewIndex = "global-reads.trust-new-index";

    /// <summary>The block is not told of these queries for this share of its idle timeout, so its node waits that much longer.</summary>
    public const double SilentShare = 0.1;

    private const int ReadsMax = 1_000;

    // With this bound, planning asks no other node about unknown names or for the catalog.
    private static readonly ReadBound s_localOnly = new ReadBound.Bounded(FixedTimestampReads.StalenessMsMax, LocalOnly: true);

    /// <summary>Returns the results with all reads that the block does not know yet; null if the step must be sent.</summary>
    public async ValueTask<(ImmutableArray<SqlResult> Results, SqlReadSet? Reads)?> TryAnswerAsync(
        StepSqlBlock step, ScriptPart[] parts, SqlRemoteState remote)
    {
        var settings = step.Statements[0].Connection!.Settings;
        if (step.Step.RollBackTo is not null || SessionSettings.IsSnapshotIsolation(settings)
            || sql.Core.Host.Time.GetElapsedTime(remote.AnsweredAt) > OpenBlock.IdleTimeoutOf(settings) * SilentShare)
        {
            return null;
        }

        for (var i = 0; i < parts.Length; i++)
        {
            if (!await FitsAsync(new(scope, new(step.Database, step.Statements[i], s_localOnly), parts[i], RequestName.None), remote))
            {
                return null;
            }
        }

        var (block, part, earlier) = (new OpenBlock(sql, step.Database, scope.Began), scope.Fork(), step.Step.GlobalReads);
        var isReadCommitted = SessionSettings.IsReadCommitted(settings);
        block.State.ReadAt = isReadCommitted ? null : remote.ReadAt;
        var here = step with { Step = new(step.Step.Id, 0, step.Step.From, SqlStepEnd.None) };
        var answer = await new StepRun(sql, block, part, new(here, parts, MayLeave: false)).RunAsync(refusal: null);
        block.EndAdvisory();
        scope.Join([part]);
        scope.AddTimestamp(answer.ReadAt);

        // A table may have changed since the statements were planned above.
        if (answer.Error is not null || !block.State.Tables.All.All(table => Fits(table, remote)))
        {
            return null;
        }

        if (isReadCommitted)
        {
            return (answer.Results, earlier);
        }

        var count = block.State.Reads.Rows.Count + block.State.Reads.Spans.All.Count + (earlier?.Rows.Length + earlier?.Spans.Length ?? 0);
        if (count > ReadsMax || !await AreValidAtAsync(block.State, remote.ReadAt))
        {
            return null;
        }

        return (answer.Results, Join(earlier ?? new(remote.ReadAt, [], [], []), block.State));
    }

    /// <summary>Adds such reads to the transaction of the block. Returns null, or the error that keeps it from committing.</summary>
    public async Task<GeoError?> AddToAsync(TransactionState transaction, SqlReadSet reads)
    {
        foreach (var (id, version) in reads.Tables)
        {
            // A draft has checked the version when it took its table.
            if (transaction.Draft?.Has(id) == true)
            {
                continue;
            }

            if (sql.Core.View.TableOf(id)?.Info is not { } table || version < table.MinSchemaVersion || version > table.SchemaVersion
                || table.Database != transaction.Database)
            {
                return OpenTransactionErrors.TableChanged;
            }

            transaction.Tables.Add(table);
        }

        ImmutableArray<Key> keys = [.. reads.Rows.Select(static row => new Key([.. row.Stored]))];
        ImmutableArray<KeySpan> spans = [.. reads.Spans.Select(static span => new KeySpan(new([.. span.Start]), new([.. span.End])))];

        if (!keys.Concat(spans.Select(static span => span.Start)).All(key => IsOfTables(key, transaction.Tables)))
        {
            return OpenTransactionErrors.TableChanged;
        }

        // The reads come again after a step that has failed, and that step may have moved the timestamp.
        scope.Schema.UseTablesOf(transaction);
        if (transaction.ReadAt is { } now && now > reads.At && await new OpenReads(sql.Core, sql.Rows.TransactionReads)
            .RefreshAsync(scope, transaction, new(keys, spans, null), reads.At, now, isNewest: false) is { } error)
        {
            return GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged : error;
        }

        foreach (var (key, row) in PlantedBug.Is(BugNotChecked) ? [] : keys.Zip(reads.Rows))
        {
            transaction.Reads.AddRow(key, new(row.Table, RowMapper.KeyOf(key), row.Version));
        }

        foreach (var span in spans)
        {
            transaction.Reads.AddSpan(span, rows: 0);
        }

        return null;
    }

    // A newer index has no entries of the rows that were deleted before its build, so a check of its spans would miss them.
    private static bool Fits(TableDescriptor table, SqlRemoteState remote) =>
        table is { Spec: { Locality: TableLocality.Global, Expiry: null }, Hold: null } && !(table.FilledAt > remote.ReadAt)
        && (table.IndexStates.All(index => index.ReadableFrom <= remote.ReadAt) || PlantedBug.Is(BugTrustsNewIndex))
        && (!remote.WrittenTables.Contains(table.Id) || PlantedBug.Is(BugMissesWrites));

    private static bool IsOfTables(Key key, RequestSchemaVersions tables) =>
        tables.All.Any(table => table.HomeOf(key) is not null);

    private static SqlReadSet Join(SqlReadSet earlier, TransactionState read) => new(
        earlier.At,
        [.. earlier.Tables.Union(read.Tables.All.Select(static table => new SqlReadTable(table.Id, table.SchemaVersion)))],
        [
            .. earlier.Rows,
            .. read.Reads.Rows.OrderBy(static row => row.Key)
                .Select(static row => new SqlReadRow([.. row.Key.Span], row.Value.Table, row.Value.Version)),
        ],
        [.. earlier.Spans, .. read.Reads.Spans.All.Select(static span => new SqlReadSpan([.. span.Start.Span], [.. span.End.Span]))]);

    // A replica answers a scan at the newest version of its range, even if that is of another row.
    private async ValueTask<bool> AreValidAtAsync(TransactionState read, HlcTimestamp at)
    {
        if (read.ReadAt == at || PlantedBug.Is(BugMayBeNewer))
        {
            return true;
        }

        var part = scope.Fork();
        part.Schema.UseTablesOf(read);
        var refreshed = await sql.Rows.TransactionReads.RefreshAsync(part, read.Reads.ToRefresh(), at, read.ReadAt!.Value, isNewest: false);
        scope.Join([part]);
        return refreshed is { Holds: true, Error: null };
    }

    private async ValueTask<bool> FitsAsync(PartRequest request, SqlRemoteState remote)
    {
        try
        {
            return request.Part.FirstWritten is null
                && (await sql.Preparer.PrepareAsync(request)).Plan is { NeedsPresent: false, ReadsDefinitions: false, ReadsRows: true } plan
                && plan.Needs == StatementNeeds.None && plan.Tables.All(table => Fits(table, remote));
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            return false;
        }
    }
}
