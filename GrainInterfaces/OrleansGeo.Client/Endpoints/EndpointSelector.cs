using OrleansGeo.Tables.Gateways;

namespace OrleansGeo.Client.Endpoints;

/// <summary>
/// Selects the endpoint that a client uses: one in its own region, or else the nearest, of those that answer.
/// <para>
/// <see cref="RegionGateways"/> orders the endpoints and checks whether they answer. It selects whole regions, so here each endpoint is a
/// region of its own, and the endpoints of the client's region are the regions that it prefers.
/// </para>
/// <para>
/// Requests do not wait for checks, with one exception: after a failure, the next requests wait until another endpoint is selected. A check
/// starts only when a request arrives, so an idle client sends nothing.
/// </para>
/// </summary>
internal sealed class EndpointSelector
{
    private readonly IReadOnlyList<HttpEndpoint> _all;
    private readonly RegionGateways _order;
    private readonly HttpGeoStoreOptions _options;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private Task<HttpEndpoint> _selected;
    private Task _last = Task.CompletedTask;
    private long? _checkedAt;

    public EndpointSelector(IReadOnlyList<HttpEndpoint> all, HttpGeoStoreOptions options, TimeProvider time)
    {
        (_all, _options, _time) = (all, options, time);
        var own = all.Where((_, i) => options.Region is not null && options.Endpoints[i].Region == options.Region).ToArray();

        // Many clients list the same endpoints. They must not all use the first one.
        Random.Shared.Shuffle(own);
        var preferred = new RegionGatewayOptions { AnswerTimeout = options.AnswerTimeout };
        foreach (var name in own.Select(NameOf).Distinct(StringComparer.Ordinal))
        {
            preferred.Regions.Add(name);
        }

        _order = new(preferred, (address, cancellation) => Of(address).ProbeAsync(cancellation), time)
        {
            NameOf = static address => address.AbsoluteUri,
        };
        _order.Learn(all.Select(NameOf).Distinct(StringComparer.Ordinal).ToDictionary(static name => name, StringComparer.Ordinal));
        _selected = Task.FromResult(own.Length > 0 ? own[0] : all[0]);
    }

    /// <summary>Returns the endpoint for the next attempt of a request; null if all were tried, or the request is cancelled.</summary>
    public async ValueTask<HttpEndpoint?> NextAsync(IReadOnlyCollection<HttpEndpoint> tried, CancellationToken cancellation)
    {
        if (tried.Count == _all.Count || cancellation.IsCancellationRequested)
        {
            return null;
        }

        try
        {
            var selected = await SelectedNow().WaitAsync(cancellation);
            return tried.Contains(selected) ? _all.First(endpoint => !tried.Contains(endpoint)) : selected;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Selects another endpoint than this one, which did not answer. The next check tries it again.</summary>
    public void Leave(HttpEndpoint failed)
    {
        lock (_lock)
        {
            if (_all.Count > 1 && _selected.IsCompleted && _selected.Result == failed)
            {
                _selected = SelectAsync([.. _all.Where(endpoint => endpoint != failed)]);
                _checkedAt = _time.GetTimestamp();
            }
        }
    }

    private Task<HttpEndpoint> SelectedNow()
    {
        lock (_lock)
        {
            // Read before the check starts, because a check that ends at once replaces it.
            var selected = _selected;
            var isDue = _checkedAt is not { } at || _time.GetElapsedTime(at) >= _options.CheckPeriod;
            if (_all.Count > 1 && isDue && selected.IsCompleted)
            {
                _checkedAt = _time.GetTimestamp();
                _ = CheckAsync(selected);
            }

            return selected;
        }
    }

    private async Task CheckAsync(Task<HttpEndpoint> before)
    {
        var best = await SelectAsync(_all);
        lock (_lock)
        {
            // A request may have left its endpoint during the check, and knows more.
            _selected = _selected == before ? Task.FromResult(best) : _selected;
        }
    }

    // The caller holds the lock. Only one selection may run at a time, and none runs inside the lock.
    private Task<HttpEndpoint> SelectAsync(IReadOnlyList<HttpEndpoint> among)
    {
        var selection = SelectAfterAsync(_last, among);
        _last = selection;
        return selection;
    }

    private async Task<HttpEndpoint> SelectAfterAsync(Task last, IReadOnlyList<HttpEndpoint> among)
    {
        await Task.Yield();
        await last;
        var choice = await _order.ChooseAsync([.. among.Select(static endpoint => endpoint.Address)]);
        return Of(choice.Gateways[0]);
    }

    private HttpEndpoint Of(Uri address) => _all.First(endpoint => endpoint.Address == address);

    private static string NameOf(HttpEndpoint endpoint) => endpoint.Address.AbsoluteUri;
}
