using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql.Pipelines;

/// <summary>Transactions of one node that all change row 1 of a <see cref="LockStory"/>. That node does not have the lease.</summary>
internal sealed class PipelineStory
{
    public const string Increment = "UPDATE items SET n = n + 1 WHERE id = 1";

    public PipelineStory()
    {
        Node = Locks.Followers[0];
        Host.Cluster.Net.Loses = (_, message) => message switch
        {
            RangeRequest { Operation.Unwrapped: RangeOperation.CommitPipeline commits } when LosesPipeline => (Lost = commits) is not null,
            RangeRequest { Operation.Unwrapped: RangeOperation.Write write } when write.Writes.Any(IsHeld) => NoteHeld(write),
            RangeRequest { Operation.Unwrapped: RangeOperation.WriteIntents intents } => intents.Writes.Any(IsHeld),
            RangeRequest { Operation.Unwrapped: RangeOperation.Refresh } => LosesRefreshes,
            RangeReply { Outcome: RangeOutcome.PipelineCommitted } => LosesAnswers,
            _ => false,
        };
    }

    public LockStory Locks { get; } = new();

    public ScenarioHost Host => Locks.Host;

    public RangeCalls Range => field ??= new(Host, LockStory.Items);

    public int Node { get; }

    /// <summary>The writes of these rows are lost, except those of a pipeline.</summary>
    public HashSet<int> HeldRows { get; } = [];

    /// <summary>The requests of the held writes to one range.</summary>
    public HashSet<Key> HeldWriters { get; } = [];

    public bool LosesPipeline { get; set; }

    public bool LosesRefreshes { get; set; }

    public bool LosesAnswers { get; set; }

    /// <summary>The last call of a pipeline that was lost.</summary>
    public RangeOperation.CommitPipeline? Lost { get; private set; }

    public Key KeyOf(int id) => TableKeys.Row(Host.RangeOf(LockStory.Items).PartitionId, TableKeys.PrimaryIndex, Datum.FromInt64(id));

    /// <summary>Begins a transaction with some statements.</summary>
    public SimSqlConnection Begin(string statements = "", int timeoutSeconds = 30, string level = LockStory.ReadCommitted)
    {
        var connection = Locks.Connect(Node, timeoutSeconds);
        Assert.Null(Locks.Finish(Locks.Start(connection, $"BEGIN ISOLATION LEVEL {level}; {statements}")).Error);
        return connection;
    }

    /// <summary>Lets a transaction wait for row 1, and then begins the commit of its holder, whose writes of that row are lost.</summary>
    public (Task<SimSqlAnswer> Commit, Task<SimSqlAnswer> Update) Meet(
        SimSqlConnection holder, SimSqlConnection waiter, string update = Increment)
    {
        var waiting = Locks.StartWaiting(waiter, update);
        HeldRows.Add(1);
        return (Locks.Start(holder, "COMMIT"), waiting);
    }

    /// <summary>Does the same, and requires that the waiter changes the row before the commit has ended. Returns the commit.</summary>
    public Task<SimSqlAnswer> Follow(SimSqlConnection holder, SimSqlConnection waiter)
    {
        var (commit, update) = Meet(holder, waiter);
        Assert.Equal(("UPDATE 1", false), (Locks.Finish(update).ToString(), commit.IsCompleted));
        return commit;
    }

    /// <summary>Returns the SQLSTATE of each answer, or "ok".</summary>
    public string Outcomes(params Task<SimSqlAnswer>[] answers) =>
        string.Join(' ', answers.Select(answer => Locks.Finish(answer).State ?? "ok"));

    /// <summary>Runs many clients at once, and returns the time in milliseconds.</summary>
    public double RunAll(int clients, Func<int, Task> client) => Host.Measure(() => Locks.Finish(Locks.Start(async () =>
    {
        await Task.WhenAll(Enumerable.Range(0, clients).Select(client));
        return true;
    }))).Ms;

    private bool NoteHeld(RangeOperation.Write write)
    {
        HeldWriters.Add(new([.. write.RequestId]));
        return true;
    }

    private bool IsHeld(KeyWrite write) => HeldRows.Any(id => KeyOf(id) == write.Key);
}
