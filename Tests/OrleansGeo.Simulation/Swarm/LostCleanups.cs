using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Some announcements of commits are lost, and at times all messages that finish transactions. So the records of acknowledged transactions
/// stay staged until a recovery decides them, while other requests use their rows.
/// </summary>
internal sealed class LostCleanups : SwarmFeature
{
    private const string Receipts = "receipts beside a lost cleanup";
    private bool _isLosing;

    public override double Chance => 0.2;

    public override IEnumerable<string> Events => [Receipts];

    public override Task RunAsync()
    {
        var lostShare = Pick([0, 0.02, 0.3]);
        AlsoLose((_, message) => !Run.IsOver && message switch
        {
            RangeRequest { Operation: RangeOperation.AnnounceCommit } => Prng.Chance(lostShare),
            RangeRequest { Operation: RangeOperation.Finish } => _isLosing,
            _ => false,
        });
        return RepeatAsync(6_000, LoseAsync);
    }

    // Ranges recover a record after five seconds.
    private async Task LoseAsync()
    {
        _isLosing = true;
        await DelayAsync(500, 8_000);
        _isLosing = false;
        Run.World.Count(Receipts, Running.SelectMany(static node => node.Replicas.Values)
            .Sum(static replica => replica.Data.Intents.All.Count(static intent => intent.IsReceipt)));
    }
}
