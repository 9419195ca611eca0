using OrleansGeo.Schema;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The part of LOCK TABLE that lets one migration run at a time before <see cref="ClusterVersion.Fourth"/>. An older node commits a block
/// before some changes of the schema. So this is a record in the system range, which excludes only other LOCK TABLE statements.
/// <para>
/// A waiter takes the lock if the node of its holder has restarted, or stays silent. That node may only be cut off. But the waiter has
/// locked the table first, which has ended the transaction of the holder.
/// </para>
/// </summary>
internal sealed class TableLocks(GatewayServices core)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(10);
    private static readonly RequestOptions s_release = new(TimeSpan.FromSeconds(5));
    private static readonly GeoError s_held = OpenTransactionErrors.Conflict("another transaction has locked the table");

    private readonly CatalogCommit _commit = new(core);

    /// <summary>Returns the name of a block in the list of locks.</summary>
    public static string IdOf(ImmutableArray<byte> owner) => Convert.ToHexStringLower(owner.AsSpan());

    /// <summary>
    /// Takes the locks of some tables in one write. Returns null, or a table that another block has kept for the given time. It has then
    /// taken none.
    /// </summary>
    /// <exception cref="StoreFailedException">The deadline has passed. The locks may have been taken.</exception>
    public async Task<long?> TakeAsync(RequestState scope, long[] tables, ImmutableArray<byte> owner, TimeSpan? waitMax)
    {
        var began = core.Host.Time.GetTimestamp();
        AwaitedTable? listed = null;
        try
        {
            return await TakeAsync(scope, tables, owner, waitMax, (table, holder) =>
                listed = core.Requests.NoteWait(listed, scope, began, new(table, Lock: null) { RecordOwner = IdOf(holder) }));
        }
        finally
        {
            core.Requests.EndWait(listed);
        }
    }

    private async Task<long?> TakeAsync(
        RequestState scope, long[] tables, ImmutableArray<byte> owner, TimeSpan? waitMax, Action<long, ImmutableArray<byte>> noteHolder)
    {
        var own = new TableLock(core.Host.Self.Id, core.Host.IncarnationOf(core.Host.Self.Id) ?? default, owner);
        var began = core.Host.Time.GetTimestamp();
        var heard = Array.ConvertAll(tables, _ => (At: began, Version: HlcTimestamp.Zero));
        var other = (Table: tables[0], Owner: owner);
        while (await WriteAsync(scope, tables, own, MayTake, needsAll: true) is { } error)
        {
            if (error != s_held)
            {
                throw new StoreFailedException(error);
            }

            if (core.Host.Time.GetElapsedTime(began) >= waitMax)
            {
                return other.Table;
            }

            noteHolder(other.Table, other.Owner);
            await core.PauseAsync(scope, s_poll);
            if (scope.IsOver)
            {
                throw new StoreFailedException(
                    GatewayServices.Deadline("the deadline passed while another transaction had locked the table"));
            }
        }

        return null;

        bool MayTake(int position, TableLock holder, HlcTimestamp version)
        {
            var isHeard = version != heard[position].Version || holder.Node == own.Node || core.Host.IsLive(holder.Node);
            heard[position] = (isHeard ? core.Host.Time.GetTimestamp() : heard[position].At, version);
            var isFree = !holder.Node.IsSome || holder.Owner.SequenceEqual(owner)
                || core.Host.IncarnationOf(holder.Node)?.Value > holder.For.Value
                || core.Host.Time.GetElapsedTime(heard[position].At) > s_silenceMax;
            other = isFree ? other : (tables[position], holder.Owner);
            return isFree;
        }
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
        var scope = new RequestState(core.Host, s_release, HlcTimestamp.Zero, CancellationToken.None);
        var error = await WriteAsync(
            scope, [.. locks.Asked], TableLock.Free, (_, holder, _) => !holder.Node.IsSome || holder.Owner.SequenceEqual(locks.Owner),
            needsAll: false);
        return error is null || error == s_held;
    }

    // The test gets the position of each table, its lock, and the version of that.
    private async Task<GeoError?> WriteAsync(
        RequestState scope, long[] tables, TableLock next, Func<int, TableLock, HlcTimestamp, bool> mayReplace, bool needsAll)
    {
        var keys = Array.ConvertAll(tables, SystemKeys.TableLock);
        var request = new CatalogRequest(string.Empty, keys[0], null, RequestIds.Hash("lock table"), Everywhere: false);
        return (await _commit.RunAsync(scope, request, keys, Decide)).Error;

        (CatalogPlan? Plan, GeoError? Error) Decide(ImmutableArray<FoundValue> found)
        {
            ImmutableArray<KeyWrite> writes =
            [
                .. from i in Enumerable.Range(0, keys.Length)
                   where mayReplace(i, TableLock.Decode(found[i].Value), found[i].Version)
                   select new KeyWrite(WriteKind.Put, keys[i], next.Encode(), KeyCheck.AsFound(keys[i], found[i].Version).Precondition),
            ];
            return writes.Length >= (needsAll ? keys.Length : 1) ? (new(writes), null) : (null, s_held);
        }
    }
}
