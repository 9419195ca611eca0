using System.Globalization;
using Orleans.Streams;

namespace OrleansGeo.Benchmarks.Application;

public interface IAlarmGrain : IGrainWithStringKey
{
    /// <summary>The grain type, as the tables of reminders have it.</summary>
    const string Type = "bench-alarm";

    const string Reminder = "daily";

    Task RegisterAsync(DateTimeOffset due);

    Task<bool> HasReminderAsync();
}

internal interface IStateGrain : IGrainWithStringKey
{
    Task WriteAsync(int number, bool deactivates);

    Task<int> ReadAsync();
}

internal interface IStatelessGrain : IGrainWithStringKey
{
    Task PingAsync();
}

/// <summary>A state or an event.</summary>
[GenerateSerializer]
[Alias("bench-payload")]
internal sealed class Payload
{
    [Id(0)]
    public int Number { get; set; }

    [Id(1)]
    public string Text { get; set; } = "";

    public static Payload Of(int number) => new() { Number = number, Text = new('x', Calls.PayloadBytes) };
}

internal abstract class NumberedGrain : Grain
{
    protected int Number => int.Parse(this.GetPrimaryKeyString(), CultureInfo.InvariantCulture);
}

[GrainType(IAlarmGrain.Type)]
internal sealed class AlarmGrain(Arrivals arrivals) : NumberedGrain, IAlarmGrain, IRemindable
{
    public async Task RegisterAsync(DateTimeOffset due)
    {
        await this.RegisterOrUpdateReminder(IAlarmGrain.Reminder, due - DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        DeactivateOnIdle();
    }

    public async Task<bool> HasReminderAsync() => await this.GetReminder(IAlarmGrain.Reminder) is not null;

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        arrivals.Add(Number);
        return Task.CompletedTask;
    }
}

[GrainType("bench-state")]
internal sealed class StateGrain([PersistentState("payload")] IPersistentState<Payload> state, Arrivals arrivals)
    : NumberedGrain, IStateGrain
{
    private bool _isNew = true;

    public async Task WriteAsync(int number, bool deactivates)
    {
        (_isNew, state.State) = (false, Payload.Of(number));
        await state.WriteStateAsync();
        arrivals.Add(number);
        if (deactivates)
        {
            DeactivateOnIdle();
        }
    }

    // Only the first call of an activation counts, so a grain that was still active is reported as missing.
    public Task<int> ReadAsync()
    {
        if (_isNew)
        {
            arrivals.Add(Number);
        }

        _isNew = false;
        return Task.FromResult(state.State.Number);
    }
}

[GrainType("bench-stateless")]
internal sealed class StatelessGrain(Arrivals arrivals) : NumberedGrain, IStatelessGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        arrivals.Add(Number);
        return Task.CompletedTask;
    }

    public Task PingAsync() => Task.CompletedTask;
}

[GrainType("bench-consumer")]
[ImplicitStreamSubscription(Streams)]
internal sealed class ConsumerGrain(Arrivals arrivals) : Grain, IGrainWithStringKey
{
    /// <summary>The name of the provider, and the namespace of the streams.</summary>
    public const string Streams = "bench";

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider(Streams).GetStream<Payload>(Streams, this.GetPrimaryKeyString()).SubscribeAsync((payload, _) =>
        {
            arrivals.Add(payload.Number);
            return Task.CompletedTask;
        });
}
