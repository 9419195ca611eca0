using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Gives each activation with <c>[HomeRegion]</c> a <see cref="HomeTracker"/>, and reports its calls to it.</summary>
internal sealed class HomeTracking(IServiceProvider host) : IConfigureGrainContextProvider, IIncomingGrainCallFilter
{
    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        configurator = HomeSettings.Of(properties) is { } settings ? new Configurator(host, settings) : null;
        return configurator is not null;
    }

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.TargetContext?.GetComponent<HomeTracker>() is { } tracker ? TrackAsync(context, tracker) : context.Invoke();

    private static async Task TrackAsync(IIncomingGrainCallContext context, HomeTracker tracker)
    {
        var caller = CallerRegion.Current;
        await context.Invoke();
        tracker.NoteCall(caller);
    }

    private sealed class Configurator(IServiceProvider host, HomeSettings settings) : IConfigureGrainContext
    {
        public void Configure(IGrainContext context)
        {
            var tracker = new HomeTracker(host, settings, context);
            context.SetComponent(tracker);
            context.ObservableLifecycle.Subscribe(nameof(HomeTracker), GrainLifecycleStage.First, tracker);
        }
    }
}
