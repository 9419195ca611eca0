using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema.Cluster;

/// <summary>The answer of a node, or the reason why there is none.</summary>
internal sealed record NodeAnswer<T>(NodeRecord Node, T? Value, ReportGap? Gap)
    where T : class;

/// <summary>
/// Asks the gateways of nodes for what they have in their memory. It uses no range, so it works without any quorum. A node that sends no
/// heartbeats is not asked, and one that has not answered is not asked again. So a silent region delays a request once, by less than two
/// seconds. The nodes answer with all rights, so the caller must filter the answers.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="scope">The state of the request that needs the answers.</param>
internal sealed class NodePoll(GatewayServices core, RequestState scope)
{
    private static readonly TimeSpan s_waitMax = TimeSpan.FromMilliseconds(1_900);

    private readonly SortedDictionary<NodeId, MissingNode> _missing = [];

    /// <summary>The nodes that have left a question without an answer.</summary>
    public ImmutableArray<MissingNode> Missing => [.. _missing.Values];

    /// <summary>Asks all nodes at once, also this one.</summary>
    /// <param name="question">A request that a node answers alone.</param>
    public Task<NodeAnswer<T>[]> AskAllAsync<T>(StoreRequest<T> question)
        where T : class =>
        scope.InParallelAsync([.. core.View.Nodes.Values], (part, node) => AskAsync(part, node, question));

    /// <summary>Asks one node, which may be this one.</summary>
    /// <inheritdoc cref="AskAllAsync" path="/param"/>
    public Task<NodeAnswer<T>> AskAsync<T>(NodeRecord node, StoreRequest<T> question)
        where T : class => AskAsync(scope, node, question);

    private async Task<NodeAnswer<T>> AskAsync<T>(RequestState part, NodeRecord node, StoreRequest<T> question)
        where T : class
    {
        var gap = ObstacleOf(node);
        if (gap is null && await CallAsync(part, node.Id, question) is { } value)
        {
            return new(node, value, null);
        }

        var missing = _missing[node.Id] = new(node.Name, node.Region, gap ?? ReportGap.NoAnswer);
        return new(node, null, missing.Gap);
    }

    private ReportGap? ObstacleOf(NodeRecord node)
    {
        if (node.Id == core.Host.Self.Id)
        {
            return null;
        }

        if (!core.Host.IsLive(node.Id))
        {
            return ReportGap.Silent;
        }

        return _missing.GetValueOrDefault(node.Id)?.Gap == ReportGap.NoAnswer ? ReportGap.NoAnswer : null;
    }

    private async Task<T?> CallAsync<T>(RequestState part, NodeId node, StoreRequest<T> question)
        where T : class
    {
        var call = part.Fork(s_waitMax);
        if (node == core.Host.Self.Id)
        {
            return (await core.Handlers.Of(question).ExecuteAsync(call, question)).Value;
        }

        if (call.IsOver)
        {
            return null;
        }

        var answer = await question.CallAsync(new PeerStore(core, call, node), new(call.Remaining), part.Cancellation);
        part.Join([call]);
        return answer.Value;
    }
}
