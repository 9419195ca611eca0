using System.Diagnostics;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>A gateway with a scheduler of its own, for its node. Each call is posted, so the node never waits for the gateway.</summary>
internal sealed class PostedGateway(INodeGateway gateway, NodeScheduler scheduler, NodeScheduler node) : INodeGateway
{
    public void RunJobs() => PostJobs(gateway.RunJobs);

    public void RunLocalJobs() => PostJobs(gateway.RunLocalJobs);

    public void AddStatistics(NodeStatistics ofNode, Action<NodeStatistics> publish) =>
        scheduler.Post(_ => gateway.AddStatistics(ofNode, publish), null);

    public Task<bool> RefreshSystemAsync() => AskAsync(gateway, static gateway => gateway.RefreshSystemAsync());

    public Task<RangeOutcome> ExecuteAsync(RangeId home, RangeOperation.Forward forward, Activity? span) =>
        AskAsync((gateway, home, forward, span), static call => call.gateway.ExecuteAsync(call.home, call.forward, call.span));

    public Task<byte[]> AnswerPeerAsync(ImmutableArray<byte> request) => AskAsync(request, gateway.AnswerPeerAsync);

    public Task<RangeOutcome> AnswerAsync(RangeOperation operation) => AskAsync(operation, gateway.AnswerAsync);

    public Task<byte[]> WorkOnBackupAsync(ImmutableArray<byte> task) => AskAsync(task, gateway.WorkOnBackupAsync);

    private void PostJobs(Action run) => scheduler.Post(
        _ =>
        {
            using var background = scheduler.EnterBackground();
            run();
        },
        null);

    private Task<T> AskAsync<TState, T>(TState state, Func<TState, Task<T>> ask)
    {
        var call = new PostedCall<TState, T>(state, ask);
        scheduler.PostFor(node, static call => ((IPostedCall)call!).Begin(), call);
        return call.Task;
    }
}
