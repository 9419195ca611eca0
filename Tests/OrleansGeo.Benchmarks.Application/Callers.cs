using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace OrleansGeo.Benchmarks.Application;

/// <summary>Makes calls from inside the silo, as the controllers of a web application do.</summary>
internal sealed class Callers(
    IGrainFactory grains, [FromKeyedServices(ConsumerGrain.Streams)] IStreamProvider streams, Arrivals arrivals)
{
    public async Task<CallOutcome> RunAsync(Calls calls)
    {
        arrivals.Expect(calls);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Calls.Callers };
        await Parallel.ForAsync(calls.First, calls.First + calls.Count, options, async (number, _) =>
        {
            try
            {
                await CallAsync(calls, number);
            }
            catch (Exception failure)
            {
                arrivals.AddFailure(failure);
            }
        });
        return arrivals.Outcome;
    }

    private static string KeyOf(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static async Task ExpectAsync<T>(Task<T> call, T expected)
    {
        var answer = await call;
        if (!EqualityComparer<T>.Default.Equals(answer, expected))
        {
            throw new InvalidOperationException($"The grain answered {answer} instead of {expected}.");
        }
    }

    private Task CallAsync(Calls calls, int number) => calls.Kind switch
    {
        CallKind.Register => grains.GetGrain<IAlarmGrain>(KeyOf(number)).RegisterAsync(calls.Due),
        CallKind.FindReminder => ExpectAsync(grains.GetGrain<IAlarmGrain>(KeyOf(number)).HasReminderAsync(), expected: true),
        CallKind.Publish => streams.GetStream<Payload>(ConsumerGrain.Streams, KeyOf(number % Calls.SharedGrains))
            .OnNextAsync(Payload.Of(number)),
        CallKind.Store => grains.GetGrain<IStateGrain>(KeyOf(number)).WriteAsync(number, deactivates: true),
        CallKind.Load => ExpectAsync(grains.GetGrain<IStateGrain>(KeyOf(number)).ReadAsync(), number),
        CallKind.Ping => grains.GetGrain<IStatelessGrain>(KeyOf(number)).PingAsync(),
        CallKind.Write => grains.GetGrain<IStateGrain>(KeyOf(number % Calls.SharedGrains)).WriteAsync(number, deactivates: false),
        _ => throw new ArgumentOutOfRangeException(nameof(calls), calls.Kind, "The kind of call is unknown."),
    };
}
