using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>
/// A client whose calls meet one fault. A call makes one attempt of 5 s, so a late request is executed up to 5 s after its call has failed.
/// </summary>
internal sealed class FaultyCalls
{
    private readonly StoreFault _fault;

    private FaultyCalls(ProviderWorld world, StoreFault fault)
    {
        (World, _fault, Store) = (world, fault, world.Store());
        Client = world.Client(Store).WithTimeout(TimeSpan.FromSeconds(5));
    }

    public ProviderWorld World { get; }

    public UnreliableStore Store { get; }

    public GeoClient Client { get; }

    /// <summary>True if a write has been executed when its call ends.</summary>
    public bool IsExecuted => _fault is StoreFault.Slow or StoreFault.Unanswered;

    /// <summary>Returns each call with each fault.</summary>
    public static TheoryData<string, StoreFault> Cases(params string[] calls) =>
        [.. calls.SelectMany(static call => Enum.GetValues<StoreFault>().Skip(1).Select(fault => (call, fault)))];

    public static void Run(StoreFault fault, Func<FaultyCalls, Task> test) => ProviderWorld.Run(1, world => test(new(world, fault)));

    /// <summary>Requires that a call whose reads meet the fault succeeds if they are slow, and else fails as unavailable.</summary>
    public async Task ReadAsync(Func<Task> call, Type? unavailable = null) => Assert.Equal(
        _fault == StoreFault.Slow ? null : unavailable ?? typeof(GeoUnavailableException), await FailureAsync(call, sparesReads: false));

    /// <summary>Requires that a call whose writes meet the fault tells its caller the truth.</summary>
    public async Task WriteAsync(Func<Task> call) => Assert.Equal(
        _fault switch
        {
            StoreFault.Slow => null,
            StoreFault.Refused => typeof(GeoUnavailableException),
            _ => typeof(GeoOutcomeUnknownException),
        },
        await FailureAsync(call, sparesReads: true));

    /// <summary>Requires that a call succeeds although its writes meet the fault.</summary>
    public async Task SucceedAsync(Func<Task> call) => Assert.Null(await FailureAsync(call, sparesReads: true));

    /// <summary>Begins the fault now, and ends it after some seconds.</summary>
    public async Task OutageAsync(double seconds, bool sparesReads = true)
    {
        (Store.Fault, Store.SparesReads) = (_fault, sparesReads);
        await World.PauseAsync(seconds);
        Store.Fault = StoreFault.None;
    }

    /// <summary>Waits until all late requests are executed.</summary>
    public Task SettleAsync() => World.PauseAsync(_fault == StoreFault.Late ? 6 : 0);

    private async Task<Type?> FailureAsync(Func<Task> call, bool sparesReads)
    {
        (Store.Fault, Store.SparesReads) = (_fault, sparesReads);
        try
        {
            await call();
            return null;
        }
        catch (Exception failure) when (failure is GeoException || failure.InnerException is GeoException)
        {
            return failure.GetType();
        }
        finally
        {
            Store.Fault = StoreFault.None;
        }
    }
}
