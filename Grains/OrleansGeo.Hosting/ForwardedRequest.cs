using System.Diagnostics;
using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Wire;

namespace OrleansGeo.Hosting;

/// <summary>
/// Executes a request that a <see cref="RequestForwarder"/> has sent to this node. It makes one attempt and never forwards. The other node
/// counts the request, knows its idempotency key, and starts it again if its tables have changed.
/// </summary>
internal sealed class ForwardedRequest(Gateway gateway, GatewayServices core, RangeOperation.Forward forward, Activity? span)
    : IForwardingStore
{
    private RequestState? _scope;

    /// <summary>Executes the request, or declines it.</summary>
    /// <param name="home">The range by which this node was chosen.</param>
    public async Task<RangeOutcome> RunAsync(RangeId home)
    {
        if (forward.Session > core.Host.Clock || !forward.Tables.All(IsKnown))
        {
            return new RangeOutcome.Unsuitable("this node has other versions of the tables, or its clock is behind the session");
        }

        ReceivedRequest request;
        try
        {
            request = StoreWire.ReadRequest(null, forward.Request.AsSpan(), CancellationToken.None, isFromNode: true);
        }
        catch (CodecException unreadable)
        {
            return new RangeOutcome.Unsuitable(unreadable.Message);
        }

        var answer = await request.AnswerAsync(this);
        _scope!.Whole.EndTurns();
        return new RangeOutcome.Executed(
            [.. answer], _scope.Seen, _scope.Cost.ServedBy, _scope.Cost.Leaseholder, core.LeaseholderHint(home), _scope.Cost.Path);
    }

    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
    {
        _scope = new(core.Host, options, forward.Session, cancellation) { Span = span, ForwardedAs = forward.Name };
        return gateway.ExecuteAsync(_scope, request, core.Handlers.Of(request).ExecuteAsync).AsTask();
    }

    private bool IsKnown(ForwardedTable table) => core.View.FindTable(new(table.Database, table.Table))?.Version == table.Version;
}
