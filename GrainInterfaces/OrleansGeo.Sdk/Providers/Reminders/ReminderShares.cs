namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Decides when this silo may claim a tick. The active silos divide the hashes of grains among them, so that they rarely compete. Any silo
/// takes a tick that has waited too long. That covers a silo that stops, fails or is cut off, and a cluster that is lost.
/// </summary>
/// <param name="self">The address of this silo.</param>
/// <param name="membership">Returns the current membership.</param>
/// <param name="cluster">The name of this cluster as an owner; null if reminders have no owners.</param>
internal sealed class ReminderShares(SiloAddress self, Func<ClusterMembershipSnapshot> membership, string? cluster)
{
    /// <summary>The time that a tick waits for the silo or the cluster that it belongs to.</summary>
    public const long GraceTicks = 5 * TimeSpan.TicksPerSecond;

    private const long Hashes = uint.MaxValue + 1L;

    // A silo of another cluster may still be delivering: Orleans waits 30 seconds for a grain.
    private static readonly TimeSpan s_foreignClaimAge = TimeSpan.FromMinutes(1);

    // A silo stays a member while it reaches its peers, also if it reaches no node.
    private static readonly TimeSpan s_memberClaimAge = TimeSpan.FromMinutes(10);

    /// <summary>The claim of this silo.</summary>
    public string Claim { get; } = self.ToParsableString();

    /// <summary>True for a while after the store has failed. The holder of an old claim then needs time to remove it.</summary>
    public bool IsAfterOutage { get; set; }

    /// <summary>Returns the hashes of this silo; none unless it is active.</summary>
    public (long From, long To) FindOwn()
    {
        var active = membership().Members.Values.Where(static silo => silo.Status == SiloStatus.Active)
            .Select(static silo => silo.SiloAddress).Order().ToList();
        return active.IndexOf(self) is >= 0 and var own ? (Hashes * own / active.Count, Hashes * (own + 1) / active.Count) : (0, 0);
    }

    /// <summary>Returns how long a tick is left to other silos.</summary>
    public long GraceOf(ReminderRow row, bool isOwnShare)
    {
        var isOwnCluster = cluster is null || row.Owner is null || row.Owner == cluster;
        var ofCluster = isOwnCluster ? 0 : row.PeriodTicks > 0 ? Math.Min(GraceTicks, row.PeriodTicks / 2) : GraceTicks;
        return ofCluster + (isOwnShare ? 0 : GraceTicks);
    }

    /// <summary>True if another silo has claimed the last tick, and may still deliver it.</summary>
    public bool IsClaimedByOther(StoredReminder reminder) => reminder.Progress.Claim is { } claim && claim != Claim
        && membership().GetSiloStatus(SiloAddress.FromParsableString(claim)) switch
        {
            SiloStatus.Dead => false,
            SiloStatus.None => IsAfterOutage || reminder.Age < s_foreignClaimAge,
            _ => IsAfterOutage || reminder.Age < s_memberClaimAge,
        };
}
