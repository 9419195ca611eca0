using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Globalization;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A vote to declare a silo dead.</summary>
internal sealed record SiloVote(string Silo, long Ticks);

/// <summary>The row of a silo in the membership, or the row with the version of the membership. Times are UTC ticks.</summary>
/// <param name="Cluster">The id of the Orleans cluster.</param>
/// <param name="Silo">The address of the silo, or <see cref="VersionKey"/>.</param>
/// <param name="Version">The version of the membership at which the row was last changed, other than by a heartbeat.</param>
internal sealed record SiloRow(
    [property: Key, Column("cluster", Order = 1)] string Cluster,
    [property: Key, Column("silo", Order = 2)] string Silo,
    int Version)
{
    public const string VersionKey = "version";

    public SiloStatus Status { get; init; }

    [Column(TypeName = "json")]
    public SiloVote[] Votes { get; init; } = [];

    public int GatewayPort { get; init; }

    public string? HostName { get; init; }

    public string? SiloName { get; init; }

    public string? RoleName { get; init; }

    public int UpdateZone { get; init; }

    public int FaultZone { get; init; }

    public long StartTicks { get; init; }

    public long AliveTicks { get; init; }

    public static SiloRow Of(string cluster, MembershipEntry entry, int version) =>
        new(cluster, entry.SiloAddress.ToParsableString(), version)
        {
            Status = entry.Status,
            Votes = [.. (entry.SuspectTimes ?? []).Select(static vote => VoteOf(vote.Item1, vote.Item2))],
            GatewayPort = entry.ProxyPort,
            HostName = entry.HostName,
            SiloName = entry.SiloName,
            RoleName = entry.RoleName,
            UpdateZone = entry.UpdateZone,
            FaultZone = entry.FaultZone,
            StartTicks = UtcTicks.Of(entry.StartTime),
            AliveTicks = UtcTicks.Of(entry.IAmAliveTime),
        };

    public static string TagOf(int version) => version.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the time of the silo's start, last heartbeat or last vote against it, whichever is latest.</summary>
    public long LastEventTicks() => Votes.Select(static vote => vote.Ticks).Append(StartTicks).Append(AliveTicks).Max();

    public Tuple<MembershipEntry, string> ToEntry() => new(
        new()
        {
            SiloAddress = SiloAddress.FromParsableString(Silo),
            Status = Status,
            SuspectTimes = [.. Votes.Select(static vote => Tuple.Create(SiloAddress.FromParsableString(vote.Silo), TimeOf(vote)))],
            ProxyPort = GatewayPort,
            HostName = HostName!,
            SiloName = SiloName!,
            RoleName = RoleName!,
            UpdateZone = UpdateZone,
            FaultZone = FaultZone,
            StartTime = UtcTicks.ToTime(StartTicks),
            IAmAliveTime = UtcTicks.ToTime(AliveTicks),
        },
        TagOf(Version));

    private static SiloVote VoteOf(SiloAddress voter, DateTime at) => new(voter.ToParsableString(), UtcTicks.Of(at));

    private static DateTime TimeOf(SiloVote vote) => UtcTicks.ToTime(vote.Ticks);
}
