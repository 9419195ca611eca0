using Orleans.Concurrency;

namespace OrleansGeo.GrainInterfaces;

/// <summary>
/// Executes the requests that nodes of other regions forward to the home of their rows. The key (<see cref="RangeGrainKey"/>) names a range
/// of these rows, and the node that is expected to hold its lease. The encoding is that of <see cref="IRangeGrain"/>.
/// </summary>
[Alias("geo.IHomeLocalityGrain")]
public interface IHomeLocalityGrain : IGrainWithStringKey
{
    /// <summary>Executes a whole write, read, scan or transaction.</summary>
    [Alias("Execute")]
    [ResponseTimeout("00:01:10")]
    Task<Immutable<byte[]>> ExecuteAsync(Immutable<byte[]> request, CancellationToken cancellation);
}
