namespace OrleansGeo.Tests.Api.Access;

/// <summary>A <see cref="HandTime"/> that also moves the wall clock.</summary>
internal sealed class HandClock : TimeProvider
{
    private readonly HandTime _hand = new();

    public override long TimestampFrequency => _hand.TimestampFrequency;

    public override long GetTimestamp() => _hand.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _hand.CreateTimer(callback, state, dueTime, period);

    public void Advance(TimeSpan time) => _hand.Advance(time);

    public void FireAll(TimeSpan period) => _hand.FireAll(period);
}
