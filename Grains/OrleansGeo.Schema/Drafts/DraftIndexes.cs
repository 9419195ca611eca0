using OrleansGeo.Expressions;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Builds the new indexes of a draft. While the table is open, an index is built online: the record of the table gets it in the phases of
/// <see cref="IndexSteps"/>, so other requests maintain it, but none reads it. If that is not possible, the table is closed first. The
/// transaction then writes the entries of its own rows, and the backfill those of all others.
/// </summary>
internal sealed class DraftIndexes(GatewayServices core, DraftServices services, CatalogDraft draft, DraftHolds holds)
{
    /// <summary>Test builds only: the rows that the transaction has written before an index get no entries in it.</summary>
    public const string BugSkipsOwnRows = "drafts.index-skips-own-rows";

    private const int RowsPerStep = 128;

    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_stallMax = TimeSpan.FromMinutes(1);

    /// <summary>Returns null when every row has its entry, or the reason why not.</summary>
    public async Task<GeoError?> BuildAsync(RequestState scope, RowWork.BuildIndex work)
    {
        var (table, position) = (work.Table, IndexSteps.PositionOf(work.Table, work.Index));
        var index = table.Spec.Indexes[position];
        draft.NoteAdded(table.Id, work.Index);
        if (CanBuildOnline(table, index))
        {
            return await BuildOnlineAsync(scope, table.Id, index, work.Index);
        }

        var alone = table with { Spec = table.Spec with { Indexes = [index] }, IndexStates = [table.IndexStates[position]] };
        GeoError? error = null;
        if (!draft.HasOnlyOwnRows(table.Id))
        {
            if (!TemporaryTables.HasId(table.Id))
            {
                error = await holds.MakeExclusiveAsync(scope, [table.Id])
                    ?? await holds.ChangeAsync(scope, [table.Id], now => Noted(now, work.Index));
            }

            error ??= await FillAsync(scope, draft.Usable(alone), 0, draft.Transaction.Writes);
        }

        return error ?? await AddOwnRowsAsync(scope, alone);
    }

    // Whichever node ends the draft must know of the entries.
    private static TableDescriptor Noted(TableDescriptor table, long index) =>
        table with { Hold = table.Hold! with { Indexes = table.Hold.Indexes.Add(index) } };

    // Other requests compute the entries, so they must know the columns. They cannot know the rows that the transaction writes.
    private bool CanBuildOnline(TableDescriptor table, IndexSpec index) =>
        draft.HoldOf(table.Id) is { Before: { } before } && core.View.TableOf(table.Id)?.Info is { Hold.IsClosed: false }
        && !draft.HasWritten(table)
        && table.Spec.Columns.Select(static column => column.Name).Where(index.Uses)
            .All(name => before.IndexOf(name) is >= 0 and var then
            && before.ColumnIds[then] == table.ColumnIds[table.IndexOf(name)]
            && before.Spec.Columns[then] is var earlier && table.Spec.Columns[table.IndexOf(name)] is var now
            && (earlier.Name, earlier.Type, earlier.SqlType) == (now.Name, now.Type, now.SqlType));

    private async Task<GeoError?> BuildOnlineAsync(RequestState scope, long table, IndexSpec index, long id)
    {
        var error = await StepAsync(scope, table, Add)
            ?? await StepAsync(scope, table, now => IndexSteps.Set(now, new(id, IndexPhase.Filling))) ?? draft.FindLoss();
        if (error is not null)
        {
            return error;
        }

        var filling = core.View.TableOf(table)!.Info;
        return await FillAsync(scope, filling, IndexSteps.PositionOf(filling, id), pending: null);

        // The draft may have dropped an index with the same name.
        TableDescriptor Add(TableDescriptor now) => IndexSteps.Added(
            Noted(now, id),
            index with
            {
                Name = now.Spec.Indexes.Any(one => one.Name == index.Name) ? $"{index.Name}~{id}" : index.Name,
                Role = IndexRole.Index,
            },
            id);
    }

    private async Task<GeoError?> StepAsync(RequestState scope, long table, Func<TableDescriptor, TableDescriptor> change) =>
        await holds.ChangeAsync(scope, [table], change) ?? draft.FindLoss() ?? await holds.FenceAsync(scope, table);

    private async Task<GeoError?> FillAsync(RequestState scope, TableDescriptor table, int position, WriteBuffer? pending)
    {
        var (index, rows) = (RowLayout.Of(table).Indexes[position], services.Rows);
        var backfill = new IndexBackfill(core, rows.TransactionReads, rows.Resolver, rows.Removal, pending);
        var job = new IndexJobState(new IndexWork.Add(index.Spec), index.State.Id, IsWanted: true);
        long? failingSince = null;
        for (var round = 0; !MustStop(); round++)
        {
            var part = core.Host.NewRequest(s_stepTimeout);
            part.Schema.IsReliedOn = true;
            part.AddTable(table);
            draft.Holder.AwaitedWork = part;
            var filled = await backfill.FillAsync(part, table, index, job, MustStop);
            draft.Holder.AwaitedWork = null;
            if (filled is var (next, isAtEnd))
            {
                (job, failingSince) = (next, null);
                if (isAtEnd || job.Failure is not null)
                {
                    draft.SettledAt = HlcTimestamp.Later(draft.SettledAt, HlcTimestamp.Later(job.At, core.Host.Clock));
                    return job.Failure is null ? null : DraftServices.Violation(job.FailureState(), job.Failure);
                }
            }
            else if (part.Whole.LastError is { Kind: GeoErrorKind.StorageFull }
                || core.Host.Time.GetElapsedTime(failingSince ??= core.Host.Time.GetTimestamp()) > s_stallMax)
            {
                return DraftServices.Unfinished(part, $"the index {index.Spec.Name} could not be built");
            }
            else
            {
                await core.BackOffAsync(scope, round);
            }
        }

        return draft.FindLoss() ?? GatewayServices.Deadline($"the request ended before the index {index.Spec.Name} was built");

        bool MustStop() => scope.IsOver || draft.FindLoss() is not null;
    }

    private async Task<GeoError?> AddOwnRowsAsync(RequestState scope, TableDescriptor table)
    {
        var (rows, transaction) = (PlantedBug.Is(BugSkipsOwnRows) ? [] : draft.RowsWrittenTo(table), draft.Transaction);
        var writer = new OpenWriter(core, services.Reads, services.Rows.Reads);
        scope.Schema.UseTablesOf(transaction);
        GeoError? error = null;
        if (rows.Length > 0)
        {
            error = await services.MoveTimestampAsync(scope, draft, draft.SettledAt);
        }

        foreach (var some in rows.Chunk(RowsPerStep).TakeWhile(_ => error is null))
        {
            // A replica of this node answers at once. Without a pause, all rows would be one piece of work.
            await Task.Yield();
            error = (await writer.AddEntriesAsync(scope, transaction, table, some))?.Error ?? transaction.Limits.Check(transaction.Writes);
        }

        var index = table.Spec.Indexes[0];
        return error is not { Kind: GeoErrorKind.AlreadyExists } ? error : DraftServices.Violation(
            SqlStates.UniqueViolation,
            $"the index {index.Name} must be unique, but two rows have the same {string.Join(", ", index.Columns)}");
    }
}
