using System.Runtime.InteropServices;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Limits what the running requests of a node hold together, and lets no caller take all of it. Requests that name no caller, such as
/// those of other nodes, count as one. Used on the gateway's thread.
/// </summary>
/// <param name="max">The limit of the node.</param>
/// <param name="callerMax">The limit of one caller.</param>
/// <param name="describe">Returns an amount in words.</param>
internal sealed class SharedLimit(long max, long callerMax, Func<long, string> describe)
{
    /// <summary>The number of requests that one caller can run at once.</summary>
    public const int RequestsOfCallerMax = 256;

    private readonly Dictionary<object, long> _byCaller = [];
    private long _all;

    public static SharedLimit OfRequests() => new(4 * RequestsOfCallerMax, RequestsOfCallerMax, static count => $"{count} requests of SQL");

    public static SharedLimit OfStreams() => new(32, 24, static count => $"{count} large results");

    public Share Open(RequestState scope) => new(this, scope.Options.Source?.Caller);

    private GeoError? Add(object? caller, long growth)
    {
        ref var held = ref CollectionsMarshal.GetValueRefOrAddDefault(_byCaller, caller ?? this, out _);
        (_all, held) = (_all + growth, held + growth);
        if (held == 0)
        {
            _byCaller.Remove(caller ?? this);
            return null;
        }

        return growth < 0 ? null
            : held > callerMax ? Refusal(caller is null ? "overloaded" : "caller-limit", "one caller", callerMax)
            : _all > max ? Refusal("overloaded", "all callers", max)
            : null;
    }

    private GeoError Refusal(string code, string callers, long limit) =>
        new(GeoErrorKind.Overloaded, code, $"this node allows {callers} {describe(limit)} at once; wait until some end", RetryAfterMs: 200);

    /// <summary>The part of one request.</summary>
    internal sealed class Share(SharedLimit limit, object? caller) : IDisposable
    {
        private long _amount;

        /// <summary>Records how much the request holds now. Returns an error if it has grown beyond a limit.</summary>
        public GeoError? Set(long amount)
        {
            (var growth, _amount) = (amount - _amount, amount);
            return growth == 0 ? null : limit.Add(caller, growth);
        }

        public void Dispose() => Set(0);
    }
}
