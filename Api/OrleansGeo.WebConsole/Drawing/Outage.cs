namespace OrleansGeo.WebConsole;

/// <summary>How long users were without an answer since a fault, according to the pulse.</summary>
/// <param name="Longest">The longest time without an acknowledgement, counted from the last one before the fault.</param>
/// <param name="IsOpen">Whether that time has not ended yet.</param>
/// <param name="Only">The only region whose users noticed it; null if there are several or none.</param>
internal sealed record Outage(TimeSpan Longest, bool IsOpen, string? Only)
{
    /// <summary>The pulse itself pauses for a third of a second, and a slow answer is no outage.</summary>
    public static readonly TimeSpan Noticeable = TimeSpan.FromSeconds(1.1);

    /// <summary>True if users would have noticed it.</summary>
    public bool IsFelt => Longest > Noticeable;

    /// <summary>
    /// Returns the worst outage of one kind of request. Users of a region that is down do not count: they have to call another.
    /// </summary>
    public static Outage Of(PulseState pulse, PulseKind kind, Func<string, bool> isDown)
    {
        var own = pulse.Outages.Where(outage => outage.Kind == kind && !isDown(outage.Caller)).ToArray();
        var felt = own.Where(static outage => outage.Longest > Noticeable).Select(static outage => outage.Caller).Distinct().ToArray();
        var callers = own.Select(static outage => outage.Caller).Distinct().Count();
        return own.MaxBy(static outage => outage.Longest) is { } worst
            ? new(worst.Longest, worst.IsOpen && worst.Longest > Noticeable, felt.Length == 1 && callers > 1 ? felt[0] : null)
            : new(TimeSpan.Zero, false, null);
    }
}
