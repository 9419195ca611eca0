using OrleansGeo.Schema;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// The part of LOCK TABLE that lets one migration run at a time. It must outlast the commit before a change of a locality, and a change of
/// leaders. So it is a record in the system range, which excludes only other LOCK TABLE statements.
/// <para>
/// A waiter takes the lock if the node of its holder has restarted, or stays silent. That node may only be cut off, so a holder confirms
/// its locks before each commit and each change of the schema.
/// </para>
/// </summary>
internal sealed class TableLocks(GatewayServices core, CatalogReader catalog)
{
    /// <summary>Test builds only: a holder does not notice that its lock was taken.</summary>
    public const string BugTrustsTableLock = "sql.trusts-table-lock";

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(10);
    private static readonly RequestOptions s_release = new(TimeSpan.FromSeconds(5));
    private static readonly GeoError s_held = OpenTransactionErrors.Conflict("another transaction has locked the table");

    private readonly CatalogCommit _commit = new(core);

    /// <summary>Returns the name of a block in the list of locks.</summary>
    public static string IdOf(ImmutableArray<byte> owner) => Convert.ToHexStringLower(owner.AsSpan());

    /// <summary>Takes the lock of a table. Returns false if another block has kept it for the given time.</summary>
    /// <exception cref="StoreFailedException">The deadline has passed. The lock may have been taken.</exception>
    public async Task<bool> TryTakeAsync(RequestState scope, long table, ImmutableArray<byte> owner, TimeSpan? waitMax)
    {
        var began = core.Host.Time.GetTimestamp();
        AwaitedTable? listed = null;
        try
        {
            return await TryTakeAsync(scope, table, owner, waitMax, holder =>
                listed = core.Requests.NoteWait(listed, scope, began, new(table, Lock: null) { RecordOwner = IdOf(holder) }));
        }
        finally
        {
            core.Requests.EndWait(listed);
        }
    }

    private async Task<bool> TryTakeAsync(
        RequestState scope, long table, ImmutableArray<byte> owner, TimeSpan? waitMax, Action<ImmutableArray<byte>> noteHolder)
    {
        var own = new TableLock(core.Host.Self.Id, core.Host.IncarnationOf(core.Host.Self.Id) ?? default, owner);
        var began = core.Host.Time.GetTimestamp();
        var (heardAt, seen, other) = (began, HlcTimestamp.Zero, owner);
        while (await WriteAsync(scope, table, own, MayTake) is { } error)
        {
            if (error != s_held)
            {
                throw new StoreFailedException(error);
            }

            if (core.Host.Time.GetElapsedTime(began) >= waitMax)
            {
                return false;
            }

            noteHolder(other);
            await core.PauseAsync(scope, s_poll);
            if (scope.IsOver)
            {
                throw new StoreFailedException(
                    GatewayServices.Deadline("the deadline passed while another transaction had locked the table"));
            }
        }

        return true;

        bool MayTake(TableLock holder, HlcTimestamp version)
        {
            var isHeard = version != seen || holder.Node == own.Node || core.Host.IsLive(holder.Node);
            (heardAt, seen, other) = (isHeard ? core.Host.Time.GetTimestamp() : heardAt, version, holder.Owner);
            return !holder.Node.IsSome || holder.Owner.SequenceEqual(owner)
                || core.Host.IncarnationOf(holder.Node)?.Value > holder.For.Value
                || core.Host.Time.GetElapsedTime(heardAt) > s_silenceMax;
        }
    }

    /// <summary>Returns null if a block still has all its locks.</summary>
    public async Task<GeoError?> ConfirmAsync(RequestState scope, SqlTableLocks locks)
    {
        var (found, error) = await catalog.ReadAsync(scope, [.. locks.Held.Select(SystemKeys.TableLock)]);
        return error
            ?? (PlantedBug.Is(BugTrustsTableLock) || found!.Values.All(one => TableLock.Decode(one.Value).Owner.SequenceEqual(locks.Owner))
            ? null
            : BlockErrors.Lost("another connection has taken its lock of a table while this node was cut off"));
    }

    /// <summary>Releases the locks of a block. If that fails, the node continues to try after this has returned.</summary>
    public async Task ReleaseAsync(SqlTableLocks locks)
    {
        if (!await TryReleaseAsync(locks))
        {
            _ = RetryAsync();
        }

        async Task RetryAsync()
        {
            do
            {
                await Task.Delay(s_poll, core.Host.Time);
            }
            while (!await TryReleaseAsync(locks));
        }
    }

    // A free lock is written too. Its new version refuses a write of this block that is still on its way.
    private async Task<bool> TryReleaseAsync(SqlTableLocks locks)
    {
        foreach (var table in locks.Asked)
        {
            var scope = new RequestState(core.Host, s_release, HlcTimestamp.Zero, CancellationToken.None);
            var error = await WriteAsync(
                scope, table, TableLock.Free, (holder, _) => !holder.Node.IsSome || holder.Owner.SequenceEqual(locks.Owner));
            if (error is not null && error != s_held)
            {
                return false;
            }
        }

        return true;
    }

    private async Task<GeoError?> WriteAsync(RequestState scope, long table, TableLock next, Func<TableLock, HlcTimestamp, bool> mayReplace)
    {
        var key = SystemKeys.TableLock(table);
        var request = new CatalogRequest(string.Empty, key, null, RequestIds.Hash("lock table"), Everywhere: false);
        return (await _commit.RunAsync(scope, request, [key], found => Decide(found[0]))).Error;

        (CatalogPlan? Plan, GeoError? Error) Decide(FoundValue found) => mayReplace(TableLock.Decode(found.Value), found.Version)
            ? (new([new(WriteKind.Put, key, next.Encode(), KeyCheck.AsFound(key, found.Version).Precondition)]), null)
            : (null, s_held);
    }
}
