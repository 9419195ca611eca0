using OrleansGeo.Sql.Catalog;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Commits an <see cref="OpenBlock"/>. Until now its writes were only in this node's memory, and its row locks in that of the leaseholders.
/// <list type="number">
/// <item>The deferred foreign keys are checked, and the ON COMMIT actions of temporary tables run. Both are ordinary statements, so they
/// wait for locks and restart after a conflict. <see cref="TemporaryCommit"/> then takes the temporary rows out of the block.</item>
/// <item><see cref="SqlCommit"/> turns the reads, writes and locks into a plan. A transaction without writes needs no consensus: its reads
/// were valid at one timestamp, so only its locks are confirmed. A small update of a hot row joins the pipeline of that row.</item>
/// <item><see cref="TransactionCoordinator"/> writes the rows. One range takes them as one log entry. Several ranges take intents in
/// parallel with a staged record, which also is one round of consensus. Its design note has the protocol.</item>
/// <item>A transaction with DDL passes that commit to its <see cref="Schema.Drafts.DraftCommitter"/>, which announces the new definitions
/// before the rows commit, and publishes them afterwards. So other transactions see both or neither.</item>
/// </list>
/// <para>
/// <b>Outcomes.</b> A conflict or a changed table means that nothing was written, and the client may retry. If a write was sent and got no
/// answer, the outcome is unknown (40003). It is never reported as a rollback, because a request that meets the intents may still find the
/// transaction committed.
/// </para>
/// </summary>
internal static class BlockCommit
{
    private static readonly SqlText s_checkAll = new("SET CONSTRAINTS ALL IMMEDIATE", []);
    private static readonly ScriptPart s_checkAllPart = Script.ParsePart(s_checkAll.Text)[0];

    /// <summary>Returns the timestamp of the writes, which is zero if none were committed, and the error.</summary>
    public static Task<(HlcTimestamp At, GeoError? Error)> RunAsync(SqlServices sql, OpenBlock block, RequestState scope) =>
        block.State.Writes.Deferred.Pending.IsEmpty && block.Temporary is null && TemporarySchema.Of(block.Settings) is null
            ? CommitAsync(sql, block, scope)
            : CheckAndCommitAsync(sql, block, scope);

    /// <summary>Rewrites the tables whose primary key the block has dropped. Returns null, or the error.</summary>
    public static async Task<GeoError?> RemoveDroppedKeysAsync(SqlServices sql, OpenBlock block, RequestState scope)
    {
        try
        {
            scope.Schema.Draft = block.Draft;
            await new DraftRun(sql, block.Draft!).RemoveDroppedKeysAsync(scope);
            return null;
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, "") is { } error)
        {
            return error;
        }
    }

    private static async Task<(HlcTimestamp At, GeoError? Error)> CheckAndCommitAsync(SqlServices sql, OpenBlock block, RequestState scope)
    {
        GeoError? error = null;
        scope.Schema.Draft = block.Draft;
        if (!block.State.Writes.Deferred.Pending.IsEmpty)
        {
            (_, error) = await new BlockRunner(sql, block, scope, s_checkAll).RunAsync(s_checkAllPart);
        }

        error ??= await TemporaryCommit.PrepareAsync(sql, block, scope);
        if (error is not null)
        {
            return (HlcTimestamp.Zero, error);
        }

        return await CommitAsync(sql, block, scope);
    }

    private static async Task<(HlcTimestamp At, GeoError? Error)> CommitAsync(SqlServices sql, OpenBlock block, RequestState scope)
    {
        scope.Holder = block.Holder;
        var (state, meter) = (block.State, new WorkMeter(sql.Core, scope));
        var commit = new SqlCommit(sql.Core, sql.Rows, scope, state)
        {
            Locks = block.Locks.Transaction,
            HasTriedToChange = block.HasTriedToChange,
        };
        HlcTimestamp at;
        GeoError? error;
        if (block.Draft is null)
        {
            (at, _, error) = await commit.RunAsync(RequestName.None, anchor: null);
        }
        else
        {
            (at, error) = await new DraftRun(sql, block.Draft).CommitAsync(scope, commit);
        }

        if (error is null)
        {
            meter.CountCommit(block.Use);
        }

        scope.AddTimestamp(at);
        var writtenAt = error is null && state.Writes.Count > 0 ? at : HlcTimestamp.Zero;

        // Without the kept writes, the next transaction of the session must read at the timestamp of this commit.
        if (state.Nearby is not null && writtenAt > state.ReadAt && !sql.RecentCommits.TryKeep(state, at))
        {
            state.ReadAt = at;
        }

        return (writtenAt, error is null ? null : ErrorOf(error));
    }

    private static GeoError ErrorOf(GeoError error) => error.Kind == GeoErrorKind.OutcomeUnknown ? BlockErrors.CommitUnknown
        : GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged
        : RowErrors.OfRefusal(error);
}
