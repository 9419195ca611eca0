using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Passes the ticks of Orleans' reminder service to <see cref="ReminderTicks"/>. That service has timers for the reminders that were just
/// registered, and for all of them while the table has no index.
/// </summary>
internal sealed class TickFilter(IServiceProvider host) : IOutgoingGrainCallFilter
{
    // The table is resolved late, because it may need grain references, which need all filters.
    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (context.InterfaceMethod?.DeclaringType != typeof(IRemindable) || context.SourceContext?.GrainId.IsSystemTarget() != true
            || host.GetService<IReminderTable>() is not GeoReminderTable table)
        {
            return context.Invoke();
        }

        table.Offer(context.TargetId, (string)context.Request.GetArgument(0)!);
        context.Response = Response.Completed;
        return Task.CompletedTask;
    }
}
