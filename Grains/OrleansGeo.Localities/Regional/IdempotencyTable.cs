using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The idempotency keys that this node has seen. The records that make a write exactly-once are in the ranges, each beside the row of the
/// request. So a key that is used again for <i>another</i> row finds no record there. This table detects that for requests through this
/// node, for as long as it keeps the key. It also knows which requests are running. Exactly-once never depends on it.
/// </summary>
internal sealed class IdempotencyTable(TimeProvider time)
{
    private const int RememberedMax = 65_536;
    private readonly HashSet<Key> _running = [];
    private readonly Dictionary<Key, (ImmutableArray<byte> Body, long At)> _remembered = [];
    private readonly Queue<Key> _oldestFirst = new();

    /// <summary>Returns true when a request with this key was, or may have been, executed through this node.</summary>
    public bool Remembers(Key request) => _remembered.ContainsKey(request);

    /// <summary>Executes a request, unless one with its key is running here or had another body.</summary>
    public Task<GeoResult<T>> RunAsync<T>(RequestState scope, RequestName name, Func<Task<GeoResult<T>>> execute)
        where T : class => RunAsync(name, execute, static result => result.Error, refusal => scope.Fail<T>(refusal));

    /// <summary>Does the same for any type of result.</summary>
    public async Task<T> RunAsync<T>(RequestName name, Func<Task<T>> execute, Func<T, GeoError?> errorOf, Func<GeoError, T> refuse)
    {
        var (request, mayHaveBeenExecuted) = (new Key([.. name.Id]), true);
        if (Begin(request, name.BodyHash) is { } refusal)
        {
            return refuse(refusal);
        }

        try
        {
            var result = await execute();
            mayHaveBeenExecuted = errorOf(result) is null or { Kind: GeoErrorKind.OutcomeUnknown };
            return result;
        }
        finally
        {
            End(request, name.BodyHash, mayHaveBeenExecuted);
        }
    }

    /// <summary>Begins a request. Returns null when it may continue; <see cref="End"/> must then follow.</summary>
    public GeoError? Begin(Key request, ImmutableArray<byte> body)
    {
        if (_remembered.TryGetValue(request, out var earlier) && time.GetElapsedTime(earlier.At) < Kept
            && !earlier.Body.AsSpan().SequenceEqual(body.AsSpan()))
        {
            return Mismatch;
        }

        return _running.Add(request) ? null : new(
            GeoErrorKind.IdempotencyInFlight,
            "idempotency-in-flight",
            "a request with this idempotency key is still running",
            "Idempotency-Key",
            RetryAfterMs: 200);
    }

    /// <summary>Ends a request, and keeps its body hash if it was or may have been executed.</summary>
    public void End(Key request, ImmutableArray<byte> body, bool mayHaveBeenExecuted)
    {
        _running.Remove(request);
        if (!mayHaveBeenExecuted || !_remembered.TryAdd(request, (body, time.GetTimestamp())))
        {
            return;
        }

        _oldestFirst.Enqueue(request);
        if (_oldestFirst.Count > RememberedMax)
        {
            _remembered.Remove(_oldestFirst.Dequeue());
        }
    }

    /// <summary>Returns the name of a request whose record is kept like that of an idempotency key.</summary>
    public static RequestName NameOf(ImmutableArray<byte> id, ImmutableArray<byte> body) => new(id, body, (long)Kept.TotalMilliseconds);

    /// <summary>How long the records of idempotency keys are kept.</summary>
    public static TimeSpan Kept { get; } = TimeSpan.FromHours(24);

    /// <summary>The key was used with another body.</summary>
    public static GeoError Mismatch { get; } = new(
        GeoErrorKind.IdempotencyMismatch, "idempotency-mismatch", "this idempotency key was used with another body", "Idempotency-Key");
}
