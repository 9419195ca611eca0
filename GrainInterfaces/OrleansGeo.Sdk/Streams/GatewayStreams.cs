using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using OrleansGeo.GrainInterfaces.Streams;

namespace OrleansGeo.Sdk.Streams;

/// <summary>
/// Keeps streams open to gateways that the Orleans client may use. Gateways that accept no stream, such as those of earlier versions, are
/// tried again after an increasing time.
/// </summary>
internal sealed class GatewayStreams : IDisposable
{
    /// <summary>The maximum number of gateways with a stream. If there are more, each client selects some at random.</summary>
    public const int GatewaysMax = 16;

    private const int ChecksBetweenAttemptsMax = 30;
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_openTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPEndPoint, Gateway> _gateways = [];
    private readonly List<OutgoingStream> _replaced = [];
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _firstOpened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IGatewayListProvider _list;
    private readonly StreamDialer _dialer;
    private readonly StreamGreeting _greeting;
    private readonly ITimer _checks;
    private readonly int _checksBetweenLists;
    private volatile OutgoingStream[] _open = [];
    private int _checksUntilList;
    private int _failedLists;
    private uint _next;
    private bool _isOnlyWay;
    private Task _listing = Task.CompletedTask;

    private GatewayStreams(IServiceProvider client, IGatewayListProvider list)
    {
        var refreshPeriod = client.GetRequiredService<IOptions<GatewayOptions>>().Value.GatewayListRefreshPeriod;
        _list = list;
        _checksBetweenLists = (int)Math.Clamp(refreshPeriod / s_checkInterval, 1, 10_000);
        _dialer = StreamMiddleware.DialerOf(client, _ended.Token);
        _greeting = new(client.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId, "", StreamGreeting.StoreChannel);
        _checks = TimeProvider.System.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, s_checkInterval);
    }

    /// <summary>Completes when a gateway accepts a stream for the first time.</summary>
    public Task FirstOpened => _firstOpened.Task;

    /// <summary>The latest failure to read the list or to open a stream.</summary>
    public Exception? LastFailure { get; private set; }

    /// <summary>Prepares the streams of an Orleans client; null if it cannot have any.</summary>
    public static GatewayStreams? Of(IServiceProvider client)
    {
        // Streams have only the middleware that this library knows. With other middleware, such as the TLS of Orleans' own package, no
        // gateway would accept them.
        if (client.GetService<IGatewayListProvider>() is not { } list
            || client.GetServices<IConfigureOptions<ClientConnectionOptions>>().Count() > client.GetServices<StreamMiddleware>().Count())
        {
            return null;
        }

        return new(client, list);
    }

    /// <summary>Begins to open streams.</summary>
    /// <param name="isOnlyWay">
    /// True if the client cannot call grains. While it has no stream, each check then reads the list and tries all gateways.
    /// </param>
    public void Start(bool isOnlyWay)
    {
        _isOnlyWay = isOnlyWay;
        _checks.Change(TimeSpan.Zero, s_checkInterval);
    }

    /// <summary>Returns the stream to a silo; null if none is open.</summary>
    public OutgoingStream? To(string silo) => Array.Find(_open, stream => stream.Silo == silo && IsUsable(stream));

    /// <summary>Returns a stream to any silo, to a different one for each call; null if none is open.</summary>
    public OutgoingStream? ToAny()
    {
        var open = _open;
        for (var i = 0; i < open.Length; i++)
        {
            var stream = open[Interlocked.Increment(ref _next) % (uint)open.Length];
            if (IsUsable(stream))
            {
                return stream;
            }
        }

        return null;
    }

    /// <summary>Closes the streams.</summary>
    public void Dispose()
    {
        _checks.Dispose();
        _ended.Cancel();
    }

    private static bool IsUsable(OutgoingStream stream) => !stream.IsClosed && !stream.IsLeaving;

    private void Check()
    {
        lock (_lock)
        {
            foreach (var stream in _open.Concat(_replaced))
            {
                stream.Check();
            }

            // Requests in progress still get their responses.
            _replaced.FindAll(static stream => stream.IsIdle).ForEach(static stream => stream.Close());
            _replaced.RemoveAll(static stream => stream.IsClosed);
            var isCutOff = _isOnlyWay && !Array.Exists(_open, IsUsable);
            OpenMissing(isCutOff);
            if (_listing.IsCompleted && (--_checksUntilList < 0 || isCutOff))
            {
                _listing = ReadListAsync();
            }
        }
    }

    private void OpenMissing(bool skipsPauses)
    {
        foreach (var (endpoint, gateway) in _gateways)
        {
            if (gateway.MustOpen(skipsPauses))
            {
                _ = OpenAsync(endpoint, gateway);
            }
        }
    }

    private async Task OpenAsync(IPEndPoint endpoint, Gateway gateway)
    {
        using var timeout = new CancellationTokenSource(s_openTimeout);
        try
        {
            var stream = await OutgoingStream.OpenAsync(_dialer, endpoint, _greeting, timeout.Token).ConfigureAwait(false);
            lock (_lock)
            {
                Replace(gateway.Opened(stream));
                Publish();
            }

            _firstOpened.TrySetResult();
        }
        catch (IOException failure)
        {
            LastFailure = failure;
            lock (_lock)
            {
                gateway.Failed();
            }
        }
    }

    private async Task ReadListAsync()
    {
        try
        {
            var listed = (await _list.GetGateways().ConfigureAwait(false)).Select(static uri => uri.ToIPEndPoint()).OfType<IPEndPoint>();
            lock (_lock)
            {
                Select([.. listed.Distinct()]);
                OpenMissing(skipsPauses: false);
                (_checksUntilList, _failedLists) = (_checksBetweenLists, 0);
            }
        }
        catch (Exception failure)
        {
            // The client has not started, or cannot read the list now.
            LastFailure = failure;
            lock (_lock)
            {
                _checksUntilList = Math.Min(_failedLists++, _checksBetweenLists);
            }
        }
    }

    private void Select(IPEndPoint[] listed)
    {
        Random.Shared.Shuffle(listed);
        var isCrowded = listed.Length > GatewaysMax;
        foreach (var endpoint in _gateways.Keys.ToList())
        {
            if (!listed.Contains(endpoint) || (isCrowded && _gateways[endpoint].IsUnreachable))
            {
                _gateways.Remove(endpoint, out var gone);
                Replace(gone!.Stream);
            }
        }

        foreach (var endpoint in listed.Except(_gateways.Keys).Take(GatewaysMax - _gateways.Count).ToList())
        {
            _gateways.Add(endpoint, new());
        }

        Publish();
    }

    private void Publish() => _open = [.. _gateways.Values.Select(static gateway => gateway.Stream).OfType<OutgoingStream>()];

    private void Replace(OutgoingStream? stream)
    {
        if (stream is { IsClosed: false })
        {
            _replaced.Add(stream);
        }
    }

    private sealed class Gateway
    {
        private int _pause;
        private int _left;
        private bool _isOpening;

        public OutgoingStream? Stream { get; private set; }

        public bool IsUnreachable => _pause > 3;

        /// <summary>Returns whether an attempt to open a stream must begin now.</summary>
        public bool MustOpen(bool skipsPause) =>
            !_isOpening && (Stream is null || !IsUsable(Stream)) && (--_left < 0 || skipsPause) && (_isOpening = true);

        /// <summary>Sets the stream and returns the earlier one.</summary>
        public OutgoingStream? Opened(OutgoingStream stream)
        {
            var earlier = Stream;
            (Stream, _pause, _left, _isOpening) = (stream, 0, 0, false);
            return earlier;
        }

        public void Failed()
        {
            _left = _pause = Math.Min((_pause * 2) + 1, ChecksBetweenAttemptsMax);
            _isOpening = false;
        }
    }
}
