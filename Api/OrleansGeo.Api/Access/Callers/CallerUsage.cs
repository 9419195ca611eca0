using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace OrleansGeo.Api.Access.Callers;

/// <summary>Counts what each caller currently uses of a node, and enforces <see cref="CallerLimits"/>.</summary>
internal sealed class CallerUsage(CallerLimits limits, TimeProvider time)
{
    private const int RetryAfterMs = 1_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<CallerId, Used> _callers = [];

    // When the key file changes, each key is a new object with a full limit.
    private readonly ConditionalWeakTable<Credential, KeyRates> _rates = [];

    /// <summary>Returns what a key has used of its limits per second; null if it has no such limits.</summary>
    public KeyRates? RatesOf(Credential? key) => key?.Limits is { RequestsPerSecond: null, BytesPerSecond: null } or null
        ? null
        : _rates.GetValue(key, key => new(key, time));

    /// <summary>Returns the error for requests on a connection above the limit.</summary>
    public GeoError TooManyConnections(CallerId caller) =>
        Refusal($"{caller} has more than {limits.ConnectionsMax} connections to this node, which is the limit for one caller; close some");

    /// <summary>Adds a connection. Returns false if it is above the limit. It is counted in either case, until it is removed.</summary>
    public bool AddConnection(CallerId caller) => Add(caller, new(1, 0, 0)).Connections <= limits.ConnectionsMax;

    /// <summary>Removes a connection.</summary>
    public void RemoveConnection(CallerId caller) => Add(caller, new(-1, 0, 0));

    /// <summary>Starts counting a request. Returns an error if a limit is exceeded; then the request is not counted.</summary>
    public GeoError? Begin(CallerId caller, long bodyBytes)
    {
        var used = Add(caller, new(0, 1, bodyBytes));
        var error = used.Requests > limits.RequestsMax
            ? Refusal(
                $"{caller} has {limits.RequestsMax} running requests on this node, which is the limit for one caller; wait until some end")
            : Check(caller, used);
        if (error is not null)
        {
            End(caller, bodyBytes);
        }

        return error;
    }

    /// <summary>
    /// Adds bytes to a request. Returns an error if the limit is exceeded. The bytes are counted in either case, until the request ends.
    /// </summary>
    public GeoError? Grow(CallerId caller, long bytes) => Check(caller, Add(caller, new(0, 0, bytes)));

    /// <summary>Ends a request, and subtracts all bytes that were counted for it.</summary>
    public void End(CallerId caller, long bytes) => Add(caller, new(0, -1, -bytes));

    /// <summary>Adds to the bytes that the cursors of a caller have in files, and returns their sum.</summary>
    public long AddFileBytes(CallerId caller, long bytes) => Add(caller, new(0, 0, 0, bytes)).FileBytes;

    private GeoError? Check(CallerId caller, Used used) => used.Bytes <= limits.BytesMax ? null : Refusal(
        $"the running requests of {caller} use more than {limits.BytesMax >> 20} MiB of memory on this node, which is the limit for one "
        + "caller; wait until some end");

    private static GeoError Refusal(string detail) => new(GeoErrorKind.Overloaded, "caller-limit", detail, RetryAfterMs: RetryAfterMs);

    private Used Add(CallerId caller, Used more)
    {
        lock (_lock)
        {
            ref var used = ref CollectionsMarshal.GetValueRefOrAddDefault(_callers, caller, out _);
            used = new(
                used.Connections + more.Connections, used.Requests + more.Requests, used.Bytes + more.Bytes,
                used.FileBytes + more.FileBytes);
            var now = used;
            if (now == default)
            {
                _callers.Remove(caller);
            }

            return now;
        }
    }

    private readonly record struct Used(int Connections, int Requests, long Bytes, long FileBytes = 0);
}
