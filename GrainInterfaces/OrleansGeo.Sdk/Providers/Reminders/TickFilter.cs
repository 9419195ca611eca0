using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Passes the ticks of Orleans' reminder service through <see cref="ReminderTicks"/>, before they activate a grain.</summary>
internal sealed class TickFilter(IServiceProvider host) : IOutgoingGrainCallFilter
{
    public static bool IsTick(IGrainCallContext call) => call.InterfaceMethod?.DeclaringType == typeof(IRemindable);

    // The table is resolved late, because it may need grain references, which need all filters.
    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.SourceContext?.GrainId.IsSystemTarget() == true && IsTick(context)
        && host.GetService<IReminderTable>() is GeoReminderTable table
            ? DeliverAsync(context, table.Ticks)
            : context.Invoke();

    private static async Task DeliverAsync(IOutgoingGrainCallContext call, ReminderTicks ticks)
    {
        var (name, tick) = ((string)call.Request.GetArgument(0)!, (TickStatus)call.Request.GetArgument(1)!);
        if (!await ticks.DeliverAsync(call.TargetId, name, tick, call.Invoke, call.Request.GetCancellationToken()))
        {
            call.Response = Response.Completed;
        }
    }
}
