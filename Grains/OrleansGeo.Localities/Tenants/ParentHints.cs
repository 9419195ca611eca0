namespace OrleansGeo.Localities;

/// <summary>
/// Remembers the parents that this node has found in other regions, so that it can send the next statements about them or their followers
/// there. A wrong hint costs round trips, but changes no result.
/// </summary>
internal sealed class ParentHints(GatewayServices core)
{
    private const int CountMax = 10_000;

    // After this time, the node notices that a parent has moved between two other regions.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Key, (Key Place, long NotedAt)> _places = [];

    /// <summary>Notes at which of its stored keys a parent was found.</summary>
    public void Note(ImmutableArray<Key> places, Key place)
    {
        if (IsHere(place))
        {
            _places.Remove(places[0]);
            return;
        }

        if (_places.Count >= CountMax)
        {
            _places.Clear();
        }

        _places[places[0]] = (place, core.Host.Time.GetTimestamp());
    }

    /// <summary>Returns the node that should run a statement about some parents or their followers; null for this one.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="parents">The possible stored keys of each parent.</param>
    public async ValueTask<RequestHome?> FindHomeAsync(RequestState scope, IEnumerable<ImmutableArray<Key>> parents)
    {
        if (_places.Count == 0 || parents.ToList() is not [var first, ..] all || !all.TrueForAll(IsKnown)
            || core.Homes.OfKeys(all.Select(places => _places[places[0]].Place)) is not { } home)
        {
            return null;
        }

        // The parent may have moved to this region, which must then not depend on the other one.
        if (first.Where(IsHere).ToList() is [var near] && (await core.AskAsync(scope, near, new RangeOperation.Get([near], null))).Outcome
            is RangeOutcome.Found { Values: [{ Value: not null }] })
        {
            Note(first, near);
            return null;
        }

        return home;
    }

    private bool IsHere(Key place) =>
        TableKeys.TableOf(place.Span) is var partition && core.View.TableOf(partition)?.Info.HomeOf(partition) == core.Host.Self.Region;

    private bool IsKnown(ImmutableArray<Key> places) => !places.IsEmpty && _places.TryGetValue(places[0], out var hint)
        && core.Host.Time.GetElapsedTime(hint.NotedAt) < s_lifetime;
}
