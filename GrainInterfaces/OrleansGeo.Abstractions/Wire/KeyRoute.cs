namespace OrleansGeo.Wire;

/// <summary>
/// The range that answered a request, so that a client can send later requests for its keys to its leaseholder. A hint: ranges split and
/// leaseholders change, and a node passes on requests that are not for it.
/// </summary>
/// <param name="Key">The key of the request, as it is stored.</param>
/// <param name="Range">The keys of the range.</param>
/// <param name="Leaseholder">The name of the node that leads the range.</param>
[Encoded]
internal sealed record KeyRoute(Key Key, KeySpan Range, string Leaseholder);
