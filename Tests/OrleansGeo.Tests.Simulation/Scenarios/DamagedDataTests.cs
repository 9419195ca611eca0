using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The damaged data of n1 is deleted only when other nodes have all of it.</summary>
public sealed class DamagedDataTests
{
    private static readonly DamageFacts s_store = new("n1~2", LacksRoom: false);
    private static readonly DamageFacts s_crowded = s_store with { LacksRoom = true };

    [Fact]
    public void Damaged_data_is_kept_while_it_may_be_the_last_copy()
    {
        var joining = new ScenarioHost(63, syncMicros: 200).NodeOf(new(2)).System;
        var successor = joining.Nodes[new(1)] with { Id = new(10), Name = s_store.Successor };
        var view = joining with { Nodes = joining.Nodes.Add(successor.Id, successor) };
        var live = view.Nodes.Keys.Where(static node => node.Value != 1).ToHashSet();
        Assert.Equal(DamagedDataNeed.UntilRepaired, DamageRules.NeedOf(view, live, s_store));
        Assert.Equal(DamagedDataNeed.None, DamageRules.NeedOf(view, live, s_crowded));
        Assert.Equal(DamagedDataNeed.UntilRepaired, DamageRules.NeedOf(joining, live, s_crowded));
        Assert.Equal(DamagedDataNeed.UntilRepaired, DamageRules.NeedOf(view, live.Where(static n => n.Value != 2).ToHashSet(), s_crowded));
        Assert.Equal(DamagedDataNeed.Unknown, DamageRules.NeedOf(view, live, s_crowded with { Successor = "n4" }));

        var repaired = view with { Nodes = view.Nodes.Remove(new(1)) };
        Assert.Equal(DamagedDataNeed.None, DamageRules.NeedOf(repaired, live, s_store));
        var recovery = new QuorumRecoveryRecord(new(7), new(8), default, "geo.zonal", "op", HlcTimestamp.FromMillis(1), new(3));
        var recovered = repaired with { QuorumRecoveries = repaired.QuorumRecoveries.Add(new(7), recovery) };
        Assert.Equal(DamagedDataNeed.Unknown, DamageRules.NeedOf(recovered, live, s_crowded));
        Assert.Equal(DamagedDataNeed.Unknown, DamageRules.NeedOf(SystemDataRecoveredWithout(new(1)), live, s_crowded));
        Assert.Equal(DamagedDataNeed.None, DamageRules.NeedOf(SystemDataRecoveredWithout(new(9)), live, s_crowded));

        SystemView SystemDataRecoveredWithout(NodeId lost) => repaired with { Recovery = new(default, [], new(10), [view.Nodes[lost]]) };
    }
}
