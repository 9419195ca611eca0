namespace OrleansGeo.Localities;

/// <summary>
/// Remembers the parents that this node has found in other regions, so that it can send the next statements about their followers there.
/// A wrong hint costs round trips, but changes no result.
/// </summary>
internal sealed class ParentHints(GatewayServices core)
{
    private const int CountMax = 10_000;

    // After this time, the node notices that a parent has moved between two other regions.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(10);

    private readonly Dictionary<Key, (Key Place, long NotedAt)> _places = [];

    /// <summary>Notes the stored key at which a parent was found.</summary>
    public void Note(WantedParent parent, Key place)
    {
        if (place == parent.PlaceIn(core.Host.Self.Region))
        {
            _places.Remove(parent.Places[0]);
            return;
        }

        if (_places.Count >= CountMax)
        {
            _places.Clear();
        }

        _places[parent.Places[0]] = (place, core.Host.Time.GetTimestamp());
    }

    /// <summary>Returns the node that should run a statement about the followers of some parents; null for this one.</summary>
    public async ValueTask<RequestHome?> FindHomeAsync(RequestState scope, IReadOnlyList<WantedParent> parents)
    {
        if (parents.Count == 0 || !parents.All(IsKnown)
            || core.Homes.OfKeys(parents.Select(parent => _places[parent.Places[0]].Place)) is not { } home)
        {
            return null;
        }

        // The parent may have moved to this region, which must then not depend on the other one.
        if (parents[0].PlaceIn(core.Host.Self.Region) is { } near
            && (await core.AskAsync(scope, near, new RangeOperation.Get([near], null))).Outcome
                is RangeOutcome.Found { Values: [{ Value: not null }] })
        {
            Note(parents[0], near);
            return null;
        }

        return home;
    }

    private bool IsKnown(WantedParent parent) => !parent.Places.IsEmpty && _places.TryGetValue(parent.Places[0], out var hint)
        && core.Host.Time.GetElapsedTime(hint.NotedAt) < s_lifetime;
}
