using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Demo.Silos;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Cleanup after a silo failed to start in a process that continues.</summary>
public sealed class SiloStartTests
{
    [Fact]
    public async Task Started_services_are_stopped_when_a_silo_fails_to_start()
    {
        var isStopped = false;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePorts.Next(), FreePorts.Next());
            silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(new Part(lifecycle =>
            {
                lifecycle.Subscribe("early", ServiceLifecycleStage.RuntimeInitialize, static _ => Task.CompletedTask, _ =>
                {
                    isStopped = true;
                    return Task.CompletedTask;
                });
                lifecycle.Subscribe("late", ServiceLifecycleStage.Active, static _ => throw new InvalidDataException("no data"));
            }));
        });
        var host = builder.Build(); // A silo that failed to start must not be disposed.
        await Assert.ThrowsAsync<InvalidDataException>(() => SiloStart.RunAsync(host, TestContext.Current.CancellationToken));
        Assert.True(isStopped);
    }

    private sealed class Part(Action<ISiloLifecycle> subscribe) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) => subscribe(lifecycle);
    }
}
