using System.Globalization;
using Orleans.Concurrency;
using OrleansGeo.Primitives;

namespace OrleansGeo.GrainInterfaces;

/// <summary>
/// Receives requests for a node's replica of a range. The key (<see cref="RangeGrainKey"/>) names the silo on which the grain is activated,
/// even if the replica is not there. The replicas elect their leader themselves; correctness does not depend on the number of activations.
/// Requests and answers are encoded envelopes, with their version. If a call fails, it is not known whether it was executed.
/// </summary>
[Alias("geo.IRangeGrain")]
public interface IRangeGrain : IGrainWithStringKey
{
    /// <summary>Commits writes with a majority of the range's voters. A call has the writes of one turn of the calling node.</summary>
    [Alias("Write")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> WriteAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Executes a step of a commit: writes, finds or resolves the intents of a transaction, or changes its record.</summary>
    [Alias("Transact")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> TransactAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Splits the range.</summary>
    [Alias("Split")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> SplitAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Stops the range, so that its left neighbour can take over its keys.</summary>
    [Alias("Merge")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> MergeAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Hands the lease to another voter.</summary>
    [Alias("TransferLease")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> TransferLeaseAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Adds or removes replicas.</summary>
    [Alias("Reconfigure")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> ReconfigureAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Makes the range refuse requests with an older schema of its table.</summary>
    [Alias("ChangeSchema")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> ChangeSchemaAsync(Immutable<byte[]> request, CancellationToken cancellation);

    /// <summary>Executes a read for which no stream is open.</summary>
    [Alias("Ask")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> AskAsync(Immutable<byte[]> request, CancellationToken cancellation);
}

/// <summary>The keys of <see cref="IRangeGrain"/> and <see cref="IHomeLocalityGrain"/>: <c>{range}@{node}</c>.</summary>
public static class RangeGrainKey
{
    /// <summary>Returns the key of a node's replica of a range.</summary>
    public static string Of(RangeId range, string node) => string.Create(CultureInfo.InvariantCulture, $"{range.Value}@{node}");

    /// <summary>Returns the node in a key; null if the key is invalid.</summary>
    public static string? NodeOf(string key)
    {
        var at = key.IndexOf('@', StringComparison.Ordinal);
        return at > 0 && at < key.Length - 1 && long.TryParse(key.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? key[(at + 1)..]
            : null;
    }
}
