using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Api.Status;

/// <summary>The services that start after the silo.</summary>
public sealed class StartGateTests
{
    [Fact]
    public async Task A_late_service_is_disposed_unless_it_was_given_as_an_instance()
    {
        var (services, created, given) = (new ServiceCollection(), new Service(), new Service());
        StartGate.AddAfterSilo(services, () => services.AddSingleton<IHostedService>(_ => created).AddSingleton<IHostedService>(given));
        await using (var provider = services.BuildServiceProvider())
        {
            Assert.Equal(2, provider.GetServices<IHostedService>().Count());
        }

        Assert.Equal((1, 0), (created.Disposals, given.Disposals));
    }

    private sealed class Service : IHostedService, IDisposable
    {
        public int Disposals { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => Disposals++;
    }
}
