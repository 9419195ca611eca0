namespace OrleansGeo.Patterns;

/// <summary>
/// Two masters in step, in two regions. Both take reads and writes, and a write is acknowledged when both have it on disk. One of them
/// decides the order. A master cannot tell a dead peer from a cut, so it stops writing in both cases, until a person tells one master to
/// continue alone. From then on there is only one copy.
/// </summary>
internal sealed class TwoMasters() : Pattern("two-masters", "Two masters in step", [Places.EastA, Places.EuropeA])
{
    public override Server Start(Machine machine) => new Master(machine, Machines.Single(other => other != machine.Id));

    public override void Repair(Lab lab, Fault fault)
    {
        var survivor = lab.Servers<Master>().Single(server => server.Id != Primary);
        lab.TakeStep($"run {survivor.Id} alone", survivor, survivor.ContinueAloneAsync);
    }

    public override void FailBack(Lab lab)
    {
        var survivor = lab.Servers<Master>().Single(static server => server.IsAlone);
        lab.TakeStep($"rejoin {Primary}", survivor, survivor.RejoinAsync);
    }

    private sealed class Master(Machine machine, NodeId peer) : LogServer(machine)
    {
        private static readonly TimeSpan s_heartbeatTimeout = TimeSpan.FromMilliseconds(500);

        public bool IsAlone { get; private set; }

        protected override IEnumerable<NodeId> Followers => IsPrimary && !IsAlone ? [peer] : [];

        // A master without its peer still answers reads. They are stale once the peer continues alone.
        public override Service Service =>
            !IsCurrent ? Service.None : IsAlone || Silence < s_heartbeatTimeout ? Service.ReadsAndWrites : Service.Reads;

        public override async Task<Answer> HandleAsync(Request request)
        {
            if (IsAlone)
            {
                return await base.HandleAsync(request);
            }

            if (!request.IsWrite)
            {
                // A write that the peer has not confirmed may never take effect, so reads do not show it.
                var read = await base.HandleAsync(request);
                return IsPrimary ? read with { Row = read.Row.Except(Unconfirmed) } : read;
            }

            return Service != Service.ReadsAndWrites ? Answer.Refused
                : IsPrimary ? await WriteBothAsync(request)
                : await Machine.CallAsync(peer, server => ((Master)server).WriteBothAsync(request), CallTimeout) ?? Answer.Refused;
        }

        public Task ContinueAloneAsync()
        {
            IsAlone = true;
            return TakeOverAsync();
        }

        public Task RejoinAsync()
        {
            IsAlone = false;
            return HandOverAsync(peer);
        }

        private async Task<Answer> WriteBothAsync(Request write)
        {
            var length = Length + 1;
            var answer = await AppendAsync(write);
            if (answer.Outcome != Outcome.Done)
            {
                return answer;
            }

            if (await ShipAsync(peer) < length)
            {
                return Answer.Refused;
            }

            History.Commit(write.Item);
            return answer;
        }
    }
}
