using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>The wait of a request for a table.</summary>
/// <param name="origin">The request.</param>
/// <param name="since">The monotonic time of its start.</param>
internal sealed class AwaitedTable(WorkOrigin origin, long since)
{
    public WorkOrigin Origin => origin;

    public long Since => since;

    /// <summary>The present reason for the wait.</summary>
    public required TableObstacle Obstacle { get; set; }
}

/// <summary>
/// The requests that this node executes, for its own clients and for other nodes, and their waits for tables. Adding and removing a request
/// allocates nothing. Used on the gateway's thread.
/// </summary>
internal sealed class ActiveRequests
{
    private readonly List<WholeRequest> _running = [];
    private readonly List<AwaitedTable> _waits = [];

    /// <summary>The running requests, in no order.</summary>
    public IReadOnlyList<WholeRequest> All => _running;

    public IReadOnlyList<AwaitedTable> TableWaits => _waits;

    /// <summary>Lists a request until the result is disposed.</summary>
    public Listed Add(RequestState scope, object? request)
    {
        (scope.Whole.Request, scope.Whole.Position) = (request, _running.Count);
        _running.Add(scope.Whole);
        return new(this, scope.Whole);
    }

    /// <summary>Lists the wait of a request, or gives the listed one another reason. Call <see cref="EndWait"/> at its end.</summary>
    public AwaitedTable NoteWait(AwaitedTable? wait, RequestState scope, long since, TableObstacle obstacle)
    {
        if (wait is null)
        {
            _waits.Add(wait = new(scope.Whole.Origin, since) { Obstacle = obstacle });
        }

        wait.Obstacle = obstacle;
        return wait;
    }

    public void EndWait(AwaitedTable? wait) => _ = wait is not null && _waits.Remove(wait);

    /// <summary>Lets the deadlines of some requests pass now, and returns their origins. Calls that they have sent still end.</summary>
    public ImmutableArray<WorkOrigin> Cancel(Func<WorkOrigin, bool> isMeant)
    {
        var meant = _running.FindAll(request => isMeant(request.Origin));
        meant.ForEach(static request => request.Cancel());
        return [.. meant.Select(static request => request.Origin).Distinct()];
    }

    private void Remove(WholeRequest request)
    {
        var last = _running[request.Position] = _running[^1];
        last.Position = request.Position;
        _running.RemoveAt(_running.Count - 1);
    }

    /// <summary>A request in the list.</summary>
    internal readonly struct Listed(ActiveRequests requests, WholeRequest request) : IDisposable
    {
        public void Dispose() => requests.Remove(request);
    }
}
