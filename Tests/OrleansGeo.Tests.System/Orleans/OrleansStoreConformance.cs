using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Requests;
using OrleansGeo.Tests.Api.Conformance;
using OrleansGeo.Tests.Engine;
using OrleansGeo.Tests.Orleans.Sdk;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Runs the conformance tests on silos, where time is real. The tests share the silos, and each removes its databases.</summary>
public abstract class SiloStoreConformance(IGeoStore shared) : GeoStoreConformance
{
    // Writes of global tables put the clock a little ahead at any time.
    private const long AheadMsMax = 500;

    private readonly StoreOfTest _store = new(new RetryingStore(shared));

    protected override async Task<IGeoStore> CreateAsync()
    {
        await _store.UntilReadyAsync();
        return _store;
    }

    // The leaders close time with a short delay. After a change of leader, timestamps of writes can be ahead by the support duration of the
    // old leader, which is long in these tests. The clock of the store then stands still, so a change during the wait begins it again.
    protected override async Task AdvanceAsync(TimeSpan by)
    {
        var until = Math.Max(_store.Seen.WallMillis, NowMillis()) + by.TotalMilliseconds;
        await Eventually.HoldsAsync($"the clock has advanced by {by}", async () =>
        {
            await Store.ReadRowAsync(new("geo", "city"), [Text("clock")], ReadBound.Strong, Options, Cancellation);
            until = _store.Seen.WallMillis > NowMillis() + AheadMsMax ? _store.Seen.WallMillis + by.TotalMilliseconds : until;
            return NowMillis() > until;
        });
        await Store.UntilTimeIsClosedAsync();

        static long NowMillis() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    }

    protected override async ValueTask CloseAsync()
    {
        foreach (var database in Ok(await Store.ListDatabasesAsync(Options, Cancellation)).Items)
        {
            foreach (var table in database.Tables)
            {
                Ok(await Store.DropTableAsync(new(database.Spec.Name, table), Options, Cancellation));
            }

            foreach (var dropped in Ok(await Store.ListDroppedTablesAsync(database.Spec.Name, Options, Cancellation)).Items)
            {
                Ok(await Store.PurgeTableAsync(new(database.Spec.Name, dropped.Table.Spec.Name), Options, Cancellation));
            }

            Ok(await Store.DropDatabaseAsync(database.Spec.Name, Options, Cancellation));
        }
    }

    /// <summary>Keeps the idempotency keys of a test apart from those of earlier tests, whose outcomes outlive their databases.</summary>
    private sealed class StoreOfTest(IGeoStore store) : IForwardingStore
    {
        private readonly Guid _test = Guid.NewGuid();
        private readonly Lock _lock = new();

        /// <summary>The highest timestamp in any answer.</summary>
        public HlcTimestamp Seen { get; private set; }

        public async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
            where T : class
        {
            var own = options.IdempotencyKey is { } key ? options with { IdempotencyKey = $"{key}-{_test:N}" } : options;
            var result = await request.CallAsync(store, own, cancellation);
            if (result.Meta.Session is { } session)
            {
                // The timestamp follows the kind and the format of the token.
                var seen = new CodecReader(System.Buffers.Text.Base64Url.DecodeFromChars(session).AsSpan(2)).ReadTimestamp();
                lock (_lock)
                {
                    Seen = HlcTimestamp.Later(Seen, seen);
                }
            }

            return result;
        }
    }
}

/// <summary>Three silos and a client outside them. Orleans carries all messages and requests.</summary>
[Long]
public sealed class OrleansStoreConformance(OrleansStoreConformance.Silos silos)
    : SiloStoreConformance(silos.Store), IClassFixture<OrleansStoreConformance.Silos>
{
    public sealed class Silos : IAsyncLifetime
    {
        private GeoTestCluster _cluster = null!;

        public IGeoStore Store => _cluster.Client;

        public async ValueTask InitializeAsync() => _cluster = await GeoTestCluster.StartEmptyAsync();

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }
}

/// <summary>Three silos over TCP, of which one is called. Streams carry messages and requests between their nodes.</summary>
public sealed class StreamStoreConformance(StreamStoreConformance.Silos silos)
    : SiloStoreConformance(silos.Store), IClassFixture<StreamStoreConformance.Silos>
{
    public sealed class Silos : IAsyncLifetime
    {
        private TcpCluster _cluster = null!;

        public IGeoStore Store => _cluster.Services.Last().GetRequiredService<IGeoStore>();

        public async ValueTask InitializeAsync() => _cluster = await TcpCluster.StartAsync("us-east1-a", "us-east1-b", "us-east1-c");

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }
}
