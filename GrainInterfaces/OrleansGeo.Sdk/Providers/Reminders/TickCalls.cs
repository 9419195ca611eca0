using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.Invocation;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Both ends of the call that delivers a tick. The sender must know whether a failure came from the grain, which then has had its tick. An
/// activation skips a tick that it has already begun, because a sender repeats a call that has timed out.
/// </summary>
internal sealed partial class TickCalls(IServiceProvider host) : IIncomingGrainCallFilter
{
    private const string Mark = "geo-tick";

    /// <summary>Returns the sender of a silo.</summary>
    public static TickSender SenderOf(IGrainFactory grains, ILogger log) => async (grain, name, tick) =>
    {
        CallerRegion.Omit();
        RequestContext.Set(Mark, true);
        try
        {
            await grains.GetGrain<IRemindable>(grain).ReceiveReminder(name, tick, CancellationToken.None);
        }
        catch (Exception failure) when (failure.Data.Contains(Mark))
        {
            LogThrown(log, name, grain, failure);
        }
    };

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.InterfaceMethod?.DeclaringType == typeof(IRemindable) && RequestContext.Remove(Mark)
            ? ReceiveAsync(context)
            : context.Invoke();

    [LoggerMessage(Level = LogLevel.Error, Message = "The grain {Grain} has thrown during a tick of its reminder {Name}.")]
    private static partial void LogThrown(ILogger log, string name, GrainId grain, Exception failure);

    private async Task ReceiveAsync(IIncomingGrainCallContext call)
    {
        if (call.TargetContext.GetComponent<BegunTicks>() is not { } begun)
        {
            call.TargetContext.SetComponent(begun = new());
        }

        var (name, tick) = ((string)call.Request.GetArgument(0)!, (TickStatus)call.Request.GetArgument(1)!);
        if (!begun.TryAdd(name, tick))
        {
            call.Response = Response.Completed;
            return;
        }

        try
        {
            var running = call.Invoke();
            if (!running.IsCompleted)
            {
                host.GetRequiredService<ReminderTicks>().ConfirmIfLong(call.TargetId, name, tick, running);
            }

            await running;
        }
        catch (Exception failure)
        {
            // Orleans must see the exception, because it deactivates a grain whose state is outdated. It sends the data to the caller.
            failure.Data[Mark] = true;
            throw;
        }
    }

    /// <summary>The last tick of each reminder of one activation.</summary>
    private sealed class BegunTicks
    {
        private const int NamesMax = 1_000;

        private readonly Dictionary<string, (long Start, long Number)> _last = new(StringComparer.Ordinal);

        public bool TryAdd(string name, TickStatus tick)
        {
            var next = (tick.FirstTickTime.Ticks, StoredReminder.NumberOf(tick));
            if (_last.TryGetValue(name, out var last) && last == next)
            {
                return false;
            }

            if (_last.Count == NamesMax)
            {
                _last.Clear();
            }

            _last[name] = next;
            return true;
        }
    }
}
