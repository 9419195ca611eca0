using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>Executes the requests of one type.</summary>
/// <param name="Name">The operation in metrics, spans and the log of slow requests.</param>
/// <param name="ExecuteAsync">Makes one attempt. It is called again if the request has used an outdated schema.</param>
internal sealed record RequestHandler<T>(string Name, Func<RequestState, StoreRequest<T>, ValueTask<GeoResult<T>>> ExecuteAsync)
    where T : class;

/// <summary>The handler for each type of request to a gateway. Each part of the gateway adds its own.</summary>
internal sealed class RequestHandlers
{
    private readonly Dictionary<Type, object> _handlers = [];

    /// <summary>Adds the handler of a type of request.</summary>
    public void Add<TRequest, T>(string name, Func<RequestState, TRequest, Task<GeoResult<T>>> execute)
        where TRequest : StoreRequest<T>
        where T : class =>
        _handlers.Add(typeof(TRequest), new RequestHandler<T>(name, (scope, request) => new(execute(scope, (TRequest)request))));

    /// <summary>Does the same for a handler that allocates no task.</summary>
    public void AddPooled<TRequest, T>(string name, Func<RequestState, TRequest, ValueTask<GeoResult<T>>> execute)
        where TRequest : StoreRequest<T>
        where T : class =>
        _handlers.Add(typeof(TRequest), new RequestHandler<T>(name, (scope, request) => execute(scope, (TRequest)request)));

    /// <summary>Adds a handler that answers at once from what the node knows.</summary>
    public void AddLocal<TRequest, T>(string name, Func<TRequest, T> answer)
        where TRequest : StoreRequest<T>
        where T : class =>
        Add(name, (RequestState scope, TRequest request) => Task.FromResult(scope.Ok(answer(request))));

    /// <summary>Does the same for a list of system data. A node that has just joined waits until it has them.</summary>
    public void AddListing<TRequest, T>(string name, GatewayServices core, Func<TRequest, Listing<T>> list)
        where TRequest : StoreRequest<Listing<T>> =>
        Add(name, async (RequestState scope, TRequest request) =>
        {
            if (core.View.IsEmpty && await core.RefreshSystemAsync(scope) is { } late)
            {
                return scope.Fail<Listing<T>>(late);
            }

            return scope.Ok(list(request));
        });

    /// <summary>Returns the handler of a request.</summary>
    public RequestHandler<T> Of<T>(StoreRequest<T> request)
        where T : class => (RequestHandler<T>)_handlers[request.GetType()];
}
