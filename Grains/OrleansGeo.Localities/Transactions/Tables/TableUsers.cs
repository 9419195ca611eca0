using OrleansGeo.Consensus;

namespace OrleansGeo.Localities;

/// <summary>
/// Finds the open transactions that a fence would abort, so that a change of the schema can wait for them. This only avoids
/// errors: the fence alone keeps the change safe. So a node that is silent counts as one without any.
/// </summary>
internal sealed class TableUsers(GatewayServices core)
{
    /// <summary>Test builds only: a change of the schema waits for no transaction.</summary>
    public const string BugFindsNone = "drafts.aborts-users";

    private const int UsersMax = 64;

    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(2);

    // A node that lacks the change for so long may be cut off from the catalog, and would delay it without limit.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Answers another node. Transactions that wait come first, because only they can be in a deadlock.</summary>
    public RangeOutcome.TableUsersFound FindHere(RangeOperation.FindTableUsers question) => new(
        [
            .. core.Transactions.All.SelectMany(_ => question.Tables, static (transaction, fence) => transaction.UseBelow(fence))
                .OfType<TableUser>().OrderBy(static user => user.Waiter is null).Take(UsersMax),
        ],
        core.View.Applied);

    /// <summary>Returns null when no live node has such a transaction. This node must have the records that raise the versions.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="fences">The fences.</param>
    /// <param name="holder">The locks of the transaction that makes the change; null for a job.</param>
    public Task<GeoError?> AwaitNoneAsync(RequestState scope, ImmutableArray<TableFence> fences, LockHolder? holder)
    {
        var (index, began, round) = (core.View.Applied, core.Host.Time.GetTimestamp(), 0);
        return new TableWait(core, holder).RunAsync(scope, async () =>
        {
            // A node that lacks the change is no transaction, so the wait for it does not count for lock_timeout.
            while (true)
            {
                var needed = core.Host.Time.GetElapsedTime(began) < s_patience && !scope.IsOver ? index : default;
                var found = await scope.InParallelAsync([.. core.View.Nodes.Keys], (part, node) => AskAsync(part, node, fences, needed));
                TableUser[] users = [.. found.SelectMany(static some => some ?? [])];
                if (users.Length > 0 || Array.TrueForAll(found, static some => some is not null))
                {
                    var obstacle = PlantedBug.Is(BugFindsNone) ? null : ObstacleOf(users, round++);
                    return obstacle is null ? null : obstacle with { Fence = fences.First(one => one.Table == obstacle.Table).Fence };
                }

                await TableWait.PauseAsync(core, scope, round++);
            }
        });
    }

    /// <summary>Returns the open transactions that use tables below their fences, as far as their nodes answer.</summary>
    public async Task<IEnumerable<TableUser>> FindAsync(RequestState scope, ImmutableArray<TableFence> fences)
    {
        var found = await scope.InParallelAsync([.. core.View.Nodes.Keys], (part, node) => AskAsync(part, node, fences, needed: default));
        return found.SelectMany(static some => some ?? []);
    }

    /// <summary>Returns the uses of tables below their fences by transactions that wait for a lock.</summary>
    public async Task<IEnumerable<RowLock>> FindWaitingAsync(RequestState scope, ImmutableArray<TableFence> fences) =>
        (await FindAsync(scope, fences)).Where(static user => user.Waiter is not null)
            .Select(static user => new RowLock(TableObstacle.KeyOf(user.Table, isHold: false), user.Waiter!));

    // A transaction waits for one other at a time, so the waiting users take turns.
    private static TableObstacle? ObstacleOf(TableUser[] users, int round)
    {
        var waiters = Array.FindAll(users, static user => user.Waiter is not null);
        if (waiters.Length == 0)
        {
            return users.Length == 0 ? null : new(users[0].Table, Lock: null);
        }

        var (table, owner) = waiters[round % waiters.Length];
        return new(table, new(TableObstacle.KeyOf(table, isHold: false), owner!));
    }

    // Returns null for a node that has not reached the needed position in the catalog. It may still begin such a transaction.
    private async Task<ImmutableArray<TableUser>?> AskAsync(
        RequestState scope, NodeId node, ImmutableArray<TableFence> fences, LogIndex needed)
    {
        if (!core.Host.IsLive(node))
        {
            return [];
        }

        var question = new RangeOperation.FindTableUsers(fences);
        var call = await core.Host.CallAsync(node, SystemKeys.RangeId, question, s_callTimeout, scope.Cancellation);
        scope.Cost.AddHops(call.Path);
        var found = call.Outcome as RangeOutcome.TableUsersFound;
        var isCurrent = call.Outcome is RangeOutcome.NoReplica || (found?.Applied ?? default) >= needed;
        return found is { Users.IsEmpty: false } ? found.Users : isCurrent ? ImmutableArray<TableUser>.Empty : null;
    }
}
