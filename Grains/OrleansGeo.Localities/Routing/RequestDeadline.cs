namespace OrleansGeo.Localities;

/// <summary>
/// The deadline of a part of a request. Each part has its own timeout, but extending one deadline extends all of them.
/// <see cref="RequestState"/> stores the values.
/// </summary>
internal readonly ref struct RequestDeadline(RequestState part, ref TimeSpan timeout)
{
    private readonly RequestState _part = part;
    private readonly ref TimeSpan _timeout = ref timeout;

    /// <summary>The time left until the deadline; zero or less when it has passed.</summary>
    public TimeSpan Remaining => Whole.IsCancelled ? TimeSpan.Zero : _timeout - Elapsed;

    /// <summary>The time that counts for deadlines.</summary>
    public TimeSpan Elapsed => Whole.Age - Whole.Postponed;

    /// <summary>True between <see cref="AllowProlonging"/> and <see cref="EndProlonging"/>. All parts share it.</summary>
    public bool MayProlong => Whole.AgeMax != TimeSpan.Zero;

    /// <summary>While it may be prolonged, the time until it must end.</summary>
    public TimeSpan ProlongingLeft => Whole.AgeMax - Whole.Age;

    private WholeRequest Whole => _part.Whole;

    /// <summary>Moves the deadline. The records of writes are kept for a limited time, so no write may use a longer one.</summary>
    public void SetRemaining(TimeSpan remaining) => _timeout = Elapsed + remaining;

    /// <summary>Allows <see cref="Prolong"/> for some time from now; null for any time.</summary>
    public void AllowProlonging(TimeSpan? within) => Whole.AgeMax = within is { } time ? Whole.Age + time : TimeSpan.MaxValue;

    /// <summary>Forbids <see cref="Prolong"/>. After work that has used it, the rest of the request has the whole timeout.</summary>
    public void EndProlonging(TimeSpan postponedBefore)
    {
        Whole.AgeMax = TimeSpan.Zero;
        if (Whole.Postponed != postponedBefore)
        {
            SetRemaining(Whole.Options.Timeout);
        }
    }

    /// <summary>
    /// Gives a request that makes progress its timeout again. So it can take long, but no call and no wait takes longer than that
    /// timeout. The attempts of one write must stay within a minute, so it does nothing while one is open.
    /// </summary>
    public void Prolong(bool evenIfOver = false)
    {
        if (MayProlong && !_part.HasOpenWrite && Remaining is var remaining && (evenIfOver || remaining > TimeSpan.Zero))
        {
            Postpone(TimeSpan.FromTicks(Math.Max(0, Math.Min(Whole.Options.Timeout.Ticks, ProlongingLeft.Ticks) - remaining.Ticks)));
        }
    }

    /// <summary>Moves the deadlines of all parts.</summary>
    public void Postpone(TimeSpan time) => Whole.Postponed += time;
}
