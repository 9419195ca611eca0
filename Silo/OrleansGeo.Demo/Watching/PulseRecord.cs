using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo.Watching;

/// <summary>The requests of one kind from one region to the row of one region.</summary>
internal sealed record PulseStream(PulseKind Kind, string Caller, string Home);

/// <summary>
/// The requests of the pulse, and the outages that they show. The time in which the load does not run is no outage. It reads no clock, and
/// is not thread-safe.
/// </summary>
internal sealed class PulseRecord(ImmutableArray<PulseStream> streams)
{
    private static readonly TimeSpan s_keptFor = TimeSpan.FromSeconds(62);

    private readonly Queue<PulseRequest> _requests = new();

    // A stream has a meter while the load runs.
    private readonly Dictionary<PulseStream, OutageMeter> _meters = [];

    // The longest outages since the fault that earlier meters have measured.
    private readonly Dictionary<PulseStream, TimeSpan> _earlier = [];

    // False if the load did not run when the fault began.
    private bool _hasSeenFault;

    public bool IsRunning => _meters.Count > 0;

    /// <summary>Notes that the load begins.</summary>
    public void Start()
    {
        foreach (var stream in streams)
        {
            _meters[stream] = new();
        }
    }

    /// <summary>Notes that the load ends. The outages stay as they are.</summary>
    public void Stop(DateTimeOffset now)
    {
        foreach (var stream in streams)
        {
            _earlier[stream] = OutageOf(stream, now).Longest;
        }

        _meters.Clear();
        _requests.Clear();
    }

    /// <summary>Notes that a fault begins after everything was healthy.</summary>
    public void BeginFault(DateTimeOffset now)
    {
        _hasSeenFault = IsRunning;
        _earlier.Clear();
        foreach (var meter in _meters.Values)
        {
            meter.Watch(TimeOf(now));
        }
    }

    /// <summary>Adds a request that has ended.</summary>
    /// <param name="request">The request.</param>
    /// <param name="hasNode">False if the caller's region has no node. Its users then call another region, and are not measured.</param>
    public void Add(PulseRequest request, bool hasNode)
    {
        var stream = new PulseStream(request.Kind, request.Caller, request.Home);
        if (!_meters.TryGetValue(stream, out var meter))
        {
            return;
        }

        _requests.Enqueue(request);
        while (request.Ended - _requests.Peek().Ended > s_keptFor)
        {
            _requests.Dequeue();
        }

        if (!hasNode)
        {
            _meters[stream] = new();
        }
        else if (request.IsOk)
        {
            meter.Acknowledged(TimeOf(request.Ended));
        }
    }

    /// <summary>Returns the requests of the last minute, and the outages if the load has seen the last fault.</summary>
    public (ImmutableArray<PulseRequest> Requests, ImmutableArray<PulseOutage> Outages) Read(DateTimeOffset now) =>
        ([.. _requests], _hasSeenFault ? [.. streams.Select(stream => OutageOf(stream, now))] : []);

    private static TimeSpan TimeOf(DateTimeOffset moment) => moment - DateTimeOffset.UnixEpoch;

    private PulseOutage OutageOf(PulseStream stream, DateTimeOffset now)
    {
        var (longest, isOpen) = _meters.GetValueOrDefault(stream)?.Read(TimeOf(now)) ?? default;
        var earlier = _earlier.GetValueOrDefault(stream);
        return new(stream.Kind, stream.Caller, stream.Home, longest > earlier ? longest : earlier, isOpen && longest > earlier);
    }
}
