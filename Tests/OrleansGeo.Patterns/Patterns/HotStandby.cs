namespace OrleansGeo.Patterns;

/// <summary>
/// Active-passive with a hot standby. The primary has the address of the service and ships its log asynchronously. The standby takes the
/// address when the heartbeats stop. It cannot tell a dead primary from one that is cut off, so a cut leaves two primaries.
/// </summary>
internal sealed class HotStandby(string name, string title, NodeId standby) : SinglePrimaryPattern(name, title, [Places.EastA, standby])
{
    public override Server Start(Machine machine) => new HotServer(machine, Machines.Single(other => other != machine.Id));

    private sealed class HotServer(Machine machine, NodeId peer) : LogServer(machine)
    {
        // As long as the lease of a leader in OrleansGeo.
        private static readonly TimeSpan s_heartbeatTimeout = TimeSpan.FromMilliseconds(1_500);

        protected override IEnumerable<NodeId> Followers => IsPrimary ? [peer] : [];

        /// <summary>Only the server that has the address answers, so load balancers follow a takeover.</summary>
        public override Service Service => TakesWrites ? Service.ReadsAndWrites : Service.None;

        public override Task RunAsync()
        {
            Machine.Begin(WatchHeartbeatsAsync);
            return base.RunAsync();
        }

        private async Task WatchHeartbeatsAsync()
        {
            while (true)
            {
                await DelayAsync(ShippingInterval);
                if (!IsPrimary && Silence > s_heartbeatTimeout)
                {
                    await TakeOverAsync();
                }
            }
        }
    }
}
