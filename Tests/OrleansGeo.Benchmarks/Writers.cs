namespace OrleansGeo.Benchmarks;

/// <summary>A load of puts: so many clients that each wait for their answer, or so many puts a second.</summary>
internal sealed record Writers(int Count, bool IsRate)
{
    public static IEnumerable<Writers> Of(BenchOptions options) =>
        [new(options.Rate, IsRate: true), .. options.Clients.Select(static clients => new Writers(clients, IsRate: false))];

    public Task<LoadResult> RunAsync(BenchOptions options, Func<int, Prng, Task> put, Func<TimeSpan>? otherTime = null)
    {
        var (warmup, duration) = (TimeSpan.FromSeconds(options.WarmupSeconds), TimeSpan.FromSeconds(options.Seconds));
        return IsRate
            ? new OpenLoop(Count, warmup, duration, otherTime).RunAsync(put)
            : new ClosedLoop(Count, warmup, duration, otherTime).RunAsync(put);
    }

    public override string ToString() => IsRate ? $"{Count:N0} a second" : Count == 1 ? "1 client" : $"{Count:N0} clients";
}
