using OrleansGeo.Wire;

namespace OrleansGeo.Localities;

/// <summary>
/// The wide-area hops that a part of a request has taken, and the replica that has answered last. Of parts that run in parallel, only the
/// slowest counts, because the request did not wait for the others. It is a mutable struct, so change it only through
/// <see cref="RequestState.Cost"/>.
/// </summary>
internal struct RequestCost
{
    // Hops for which the request has waited, but which its path does not have, because the length of a path is limited.
    private int _unlistedHops;

    /// <summary>The wide-area hops so far.</summary>
    public WanPath? Path { get; private set; }

    /// <summary>The number of hops.</summary>
    public readonly int Hops => (Path?.Count ?? 0) + _unlistedHops;

    /// <summary>The round trips between regions so far.</summary>
    public readonly int RoundTrips => CausalPath.RoundTrips(Hops);

    /// <summary>The node that answered last.</summary>
    public NodeId ServedBy { get; private set; }

    /// <summary>The leaseholder of the range that answered last, if it is known.</summary>
    public NodeId Leaseholder { get; private set; }

    /// <summary>The range that answered last, if the client wants to know it and should call another node for it.</summary>
    public KeyRoute? Route { get; private set; }

    /// <summary>Adds hops for which the request has waited.</summary>
    public void AddHops(WanPath? path)
    {
        var hops = Hops + (path?.Count ?? 0);
        Path = CausalPath.Join(Path, path);
        _unlistedHops = hops - (Path?.Count ?? 0);
    }

    /// <summary>Adds the cost of the slowest of some parts.</summary>
    public void AddPart(RequestCost slowest)
    {
        AddHops(slowest.Path);
        _unlistedHops += slowest._unlistedHops;
        SetServer(slowest.ServedBy, slowest.Leaseholder);
        Route = slowest.Route ?? Route;
    }

    /// <summary>Adds the round trips of another request, for whose answer this one has waited.</summary>
    /// <param name="answer">The cost in that answer.</param>
    /// <param name="view">The catalog, with the regions of the nodes.</param>
    /// <param name="path">Its hops, if the answer has them too.</param>
    public void AddAnswer(ResponseMeta answer, SystemView view, WanPath? path = null)
    {
        path ??= CausalPath.Of(answer, view);
        AddHops(path);
        _unlistedHops += 2 * Math.Max(0, answer.RoundTrips - CausalPath.RoundTrips(path));
    }

    /// <summary>Records which node answered.</summary>
    public void SetServer(NodeId by, NodeId leaseholder) => (ServedBy, Leaseholder) = (by, leaseholder.IsSome ? leaseholder : Leaseholder);

    /// <summary>Records which range answered, unless this node is its leaseholder: then the client has called the right node.</summary>
    public void SetRoute(IGatewayHost host, Key key, RangeDescriptor range, NodeId leaseholder) =>
        Route = leaseholder != host.Self.Id && host.System.Nodes.TryGetValue(leaseholder, out var node)
            ? new(key, range.Span, node.Name)
            : null;
}
