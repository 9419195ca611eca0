using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The row of a reminder. The hash of the grain comes first, because Orleans reads ranges of hashes.</summary>
internal record ReminderRow(
    [property: Key, Column("service", Order = 1)] string Service,
    [property: Key, Column("hash", Order = 2)] long Hash,
    [property: Key, Column("grainType", Order = 3)] string GrainType,
    [property: Key, Column("grainKey", Order = 4)] string GrainKey,
    [property: Key, Column("name", Order = 5)] string Name,
    long StartTicks,
    long PeriodTicks)
{
    /// <summary>The ETag. The version of the row changes with each tick, and Orleans restarts a reminder whose ETag has changed.</summary>
    public string Tag { get; init; } = "";

    /// <summary>The cluster that has registered the reminder; null if all clusters are equal.</summary>
    public string? Owner { get; init; }

    /// <summary>The number of the last tick that a silo has claimed, counted from 0.</summary>
    public long LastTick { get; init; } = -1;

    /// <summary>Returns the first key values of the reminders of a grain.</summary>
    public static RowKey KeyOf(string service, GrainId grain) =>
        RowKey.Of(service, (long)grain.GetUniformHashCode(), grain.Type.ToString()!, GrainKeyText.Of(grain.Key));

    public RowKey ToKey() => RowKey.Of(Service, Hash, GrainType, GrainKey, Name);

    public GrainId ToGrainId() => GrainId.Create(Orleans.Runtime.GrainType.Create(GrainType), GrainKeyText.Parse(GrainKey));

    public ReminderEntry ToEntry() =>
        new() { GrainId = ToGrainId(), ReminderName = Name, StartAt = UtcTicks.ToTime(StartTicks), Period = new(PeriodTicks), ETag = Tag };
}

/// <summary>The row of a reminder in a table that has the index of due times. A registration leaves both further columns null.</summary>
internal sealed record IndexedReminderRow(
    string Service, long Hash, string GrainType, string GrainKey, string Name, long StartTicks, long PeriodTicks)
    : ReminderRow(Service, Hash, GrainType, GrainKey, Name, StartTicks, PeriodTicks)
{
    public const string NextColumn = "nextTicks";
    public const string ClaimColumn = "claim";

    /// <summary>When silos must look at the row again; null for its start. It moves only when a tick is delivered or postponed.</summary>
    public long? NextTicks { get; init; }

    /// <summary>The silo that has claimed the last tick, until it has delivered it.</summary>
    public string? Claim { get; init; }
}
