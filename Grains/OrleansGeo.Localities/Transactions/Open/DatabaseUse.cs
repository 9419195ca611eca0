using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>
/// Finds the open transactions of a database on all nodes, before it is dropped. A node that is silent counts as one without any: its
/// transactions cannot commit once the ranges know of the drop, and what they commit before comes back with the database.
/// </summary>
internal sealed class DatabaseUse(GatewayServices core)
{
    /// <summary>Test builds only: only the called node is asked for its transactions.</summary>
    public const string BugAsksOneNode = "dropping.asks-one-node";

    // The transaction of a connection that was just closed ends a moment later.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(2);

    private readonly List<Func<RequestState, long, bool>> _holders = [];

    /// <summary>The error of a transaction whose database was dropped under it.</summary>
    public static GeoError Dropped(string database) => new(
        GeoErrorKind.Unprocessable, "database-dropped",
        $"the database {database} was dropped while the transaction was open; nothing was written, and the transaction has ended",
        "database", Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, SqlStates.AdminShutdown));

    /// <summary>Adds a part of this node that tells whether others than the sender of a request use the database with an id.</summary>
    public void AddHolder(Func<RequestState, long, bool> isInUse) => _holders.Add(isInUse);

    /// <summary>Returns the id that a database has now; null if this node knows none of that name.</summary>
    public long? IdOf(string database) => core.View.Databases.GetValueOrDefault(database)?.Id;

    public bool IsInUseHere(RequestState scope, long database) =>
        core.Transactions.AreAnyIn(database) || _holders.Exists(isInUse => isInUse(scope, database));

    /// <summary>Returns null if no live node has a transaction in a database, at once or after a short wait.</summary>
    public async Task<GeoError?> CheckIdleAsync(RequestState scope, DatabaseRecord database)
    {
        var waiting = scope.Fork(scope.Remaining / 2 < s_patience ? scope.Remaining / 2 : s_patience);
        NodeId[] nodes = PlantedBug.Is(BugAsksOneNode) ? [core.Host.Self.Id] : [.. core.View.Nodes.Keys];
        for (var round = 0; ; round++)
        {
            var answers = await scope.InParallelAsync(nodes, (part, node) => AskAsync(part, node, database.Id));
            if (Array.IndexOf(answers, null) is >= 0 and var unanswered)
            {
                return GatewayServices.Deadline(
                    $"{core.View.NameOf(nodes[unanswered])} did not tell in time whether it uses the database; nothing was dropped");
            }

            if (!answers.Contains(true))
            {
                return null;
            }

            if (waiting.IsOver)
            {
                return InUse(database.Spec.Name, string.Join(", ", nodes.Where((_, i) => answers[i] is true).Select(core.View.NameOf)));
            }

            await core.BackOffAsync(waiting, round);
        }
    }

    private static GeoError InUse(string database, string nodes) => new(
        GeoErrorKind.Unprocessable, "database-in-use",
        $"database \"{database}\" is being accessed by other users: transactions are open on {nodes}; end them, or drop it with force",
        "database", Facts: ImmutableSortedDictionary<string, string>.Empty.Add("nodes", nodes));

    // Null if the node is live and has not answered.
    private async Task<bool?> AskAsync(RequestState scope, NodeId node, long database)
    {
        if (node == core.Host.Self.Id)
        {
            return IsInUseHere(scope, database);
        }

        for (var round = 0; core.Host.IsLive(node); round++)
        {
            if (scope.IsOver)
            {
                return null;
            }

            var call = scope.Fork(s_callTimeout);
            IGeoStore peer = new PeerStore(core, call, node);
            var answer = await peer.GetDatabaseUsageAsync(database, new(call.Remaining), scope.Cancellation);
            scope.Cost.AddHops(call.Cost.Path);
            if (answer.IsOk)
            {
                return answer.Value.IsInUse;
            }

            await core.BackOffAsync(scope, round);
        }

        return false;
    }
}
