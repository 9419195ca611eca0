namespace OrleansGeo.Patterns;

/// <summary>
/// Active-passive with a cold standby in another region. The standby only stores the log, which the primary sends every few seconds. A
/// person starts the database there when the primary is lost, but not during a cut, because the primary still runs then.
/// </summary>
internal sealed class ColdStandby() : SinglePrimaryPattern(
    "cold-standby", "Active-passive, cold standby in another region", [Places.EastA, Places.EuropeA])
{
    public override Server Start(Machine machine) => new ColdServer(machine, Machines.Single(other => other != machine.Id));

    public override void Repair(Lab lab, Fault fault)
    {
        if (lab.Servers<ColdServer>().ToList() is [{ IsPrimary: false } standby])
        {
            lab.TakeStep($"start {standby.Id}", standby, standby.StartDatabaseAsync);
        }
    }

    private sealed class ColdServer(Machine machine, NodeId peer) : LogServer(machine)
    {
        private static readonly TimeSpan s_startTime = TimeSpan.FromSeconds(5);

        protected override IEnumerable<NodeId> Followers => IsPrimary ? [peer] : [];

        protected override TimeSpan ShippingInterval => TimeSpan.FromSeconds(3);

        public override Service Service => TakesWrites ? Service.ReadsAndWrites : Service.None;

        public async Task StartDatabaseAsync()
        {
            await DelayAsync(s_startTime);
            await TakeOverAsync();
        }
    }
}
