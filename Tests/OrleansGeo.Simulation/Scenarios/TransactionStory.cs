using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// A <see cref="ScenarioHost"/> with tables of numbers whose ranges have different leaseholders. A test can run an action when a certain
/// message of a transaction is sent, so that a fault happens at an exact step and not at a certain time.
/// </summary>
internal sealed class TransactionStory
{
    /// <summary>A table that survives a zone failure, in the home region.</summary>
    public static readonly TableRef Near = new("geo", "near");

    /// <summary>A table that survives a region failure, in the home region. In <see cref="WithZoneGoals"/> it does not.</summary>
    public static readonly TableRef Wide = new("geo", "wide");

    /// <summary>A table that survives a zone failure, in europe-west1.</summary>
    public static readonly TableRef Far = new("geo", "far");

    private readonly List<(Func<Passing, bool> Matches, Action Then)> _once = [];
    private readonly List<Func<Passing, bool>> _lost = [];

    /// <summary>Starts the cluster, creates the tables, and writes 0 to the key "k" of each.</summary>
    public TransactionStory(ulong seed, Func<NodeOptions, NodeOptions>? tune = null)
        : this(new SimWorld(seed), tune)
    {
    }

    /// <summary>Creates the cluster in an existing world.</summary>
    public TransactionStory(SimWorld world, Func<NodeOptions, NodeOptions>? tune = null)
        : this(world, tune, SurvivalGoal.Region)
    {
    }

    private TransactionStory(SimWorld world, Func<NodeOptions, NodeOptions>? tune, SurvivalGoal wideGoal)
    {
        Host = new(world, tune, syncMicros: 200);
        Create(Near, SurvivalGoal.Zone, null);
        Create(Wide, wideGoal, null);
        Create(Far, SurvivalGoal.Zone, "europe-west1");
        Host.RunFor(3_000);
        foreach (var table in Tables)
        {
            Expect(Put(1, table, "k", 0));
        }

        // After these reads every node knows the leaseholders.
        foreach (var node in Host.Nodes)
        {
            Values(node.Value);
        }

        Host.RunFor(1_000);
        Host.Cluster.Net.Loses = (envelope, message) => IsLost(new(envelope.From, envelope.To, message));
    }

    /// <summary>A message of the engine on the network.</summary>
    public sealed record Passing(NodeId From, NodeId To, NodeMessage Message)
    {
        /// <summary>The operation, if the message is a request to a range; otherwise null.</summary>
        public RangeOperation? Operation => (Message as RangeRequest)?.Operation;

        /// <summary>The outcome, if the message is an answer of a range; otherwise null.</summary>
        public RangeOutcome? Outcome => (Message as RangeReply)?.Outcome;

        /// <summary>The range that receives the request; null if the message is not a request.</summary>
        public RangeId? Range => (Message as RangeRequest)?.Range;
    }

    /// <summary>The tables of numbers.</summary>
    public static IReadOnlyList<TableRef> Tables { get; } = [Near, Wide, Far];

    /// <summary>The cluster.</summary>
    public ScenarioHost Host { get; }

    /// <summary>Ids of the attempts whose intents were sent over the network.</summary>
    public HashSet<TransactionId> Attempts { get; } = [];

    /// <summary>Returns a story whose tables have one goal, so that a transaction over all of them writes its intents at once.</summary>
    public static TransactionStory WithZoneGoals(ulong seed, Func<NodeOptions, NodeOptions>? tune = null) =>
        new(new(seed), tune, SurvivalGoal.Zone);

    /// <summary>Runs an action once, when the first matching message has been sent.</summary>
    public void Once(Func<Passing, bool> matches, Action then) => _once.Add((matches, then));

    /// <summary>Loses every matching message.</summary>
    public void Lose(Func<Passing, bool> matches) => _lost.Add(matches);

    /// <summary>Stops losing messages.</summary>
    public void LoseNothing() => _lost.Clear();

    /// <summary>A transaction that adds 1 to the same key of several tables.</summary>
    public static TransactionRequest AddOne(string key, params IEnumerable<TableRef> tables) => new(
        TransactionIsolation.Serializable, [], [], [.. tables.Select(table => Add(table, key))]);

    /// <summary>A write that adds 1 to a row.</summary>
    public static TransactionWrite Add(TableRef table, string key) =>
        new(table.Table, new(WriteKind.Increment, ScenarioHost.Key(key), Number(1), Precondition.None));

    /// <summary>A put of a number.</summary>
    public static RowWrite PutOf(string key, long value) => new(WriteKind.Put, ScenarioHost.Key(key), Number(value), Precondition.None);

    /// <summary>The condition that a row has this number.</summary>
    public static TransactionCondition Is(TableRef table, string key, long value) =>
        new TransactionCondition.Field(table.Table, ScenarioHost.Key(key), new("v", ScanOperator.Equal, Datum.FromInt64(value)));

    /// <summary>Runs a transaction through a node.</summary>
    public GeoResult<TransactionResult> Transact(int node, TransactionRequest request, string? name = null, int timeoutMs = 5_000) =>
        Host.Ask(node, store => store.TransactAsync(
            "geo", request, new(TimeSpan.FromMilliseconds(timeoutMs), name), CancellationToken.None));

    /// <summary>Begins a transaction. The returned object receives the answer, unless the node dies.</summary>
    public Pending Begin(int node, TransactionRequest request, string? name = null, int timeoutMs = 5_000)
    {
        var pending = new Pending();
        Host.Begin(async () =>
        {
            pending.Answer = await Host.StoreOf(new(node))!.TransactAsync(
                "geo", request, new(TimeSpan.FromMilliseconds(timeoutMs), name), CancellationToken.None);
            pending.EndedMicros = Host.World.NowMicros;
        });
        return pending;
    }

    /// <summary>A running transaction.</summary>
    public sealed class Pending
    {
        /// <summary>Its answer, once there is one.</summary>
        public GeoResult<TransactionResult>? Answer { get; set; }

        /// <summary>When it was answered.</summary>
        public long EndedMicros { get; set; }
    }

    /// <summary>Puts a number.</summary>
    public GeoResult<WriteResult> Put(int node, TableRef table, string key, long value) =>
        Host.Ask(node, store => store.WriteRowAsync(table, PutOf(key, value), RequestOptions.Default, CancellationToken.None));

    /// <summary>Reads the numbers at "k" and their versions from all tables in one transaction.</summary>
    public (long[] Values, HlcTimestamp[] Versions) Values(int node)
    {
        var reads = Tables.Select(table => new TransactionRead(table.Table, ScenarioHost.Key("k")));
        var read = Transact(node, new(TransactionIsolation.Serializable, [.. reads], [], []));
        Expect(read);
        return (
            [.. read.Value!.Reads.Select(row => row!.Row["v"].AsInt64())], [.. read.Value.Reads.Select(row => row!.Version)]);
    }

    /// <summary>Creates a table of numbers.</summary>
    public void Create(TableRef table, SurvivalGoal goal, string? region) => Expect(Host.Ask(1, store => store.CreateTableAsync(
        table.Database,
        new(
            table.Table,
            [new("k", DatumType.String, Nullable: false), new("v", DatumType.Int64)],
            ["k"],
            new TableLocality.Regional(region),
            goal),
        new(TimeSpan.FromSeconds(30)),
        CancellationToken.None)));

    /// <summary>
    /// Sends operations to the leaseholder of a table's range, one directly after the other, like delayed messages. Returns the last
    /// answer.
    /// </summary>
    public RangeOutcome? Deliver(TableRef table, params RangeOperation[] operations)
    {
        var (range, node) = (Host.RangeOf(table).Id, Host.LeaseholderOf(table));
        var calls = Host.World.RunTask(
            Host.Cluster.Cluster.Nodes[node].Scheduler!,
            () => Task.WhenAll(operations.Select(
                operation => Host.NodeOf(node).CallAsync(node, range, operation, TimeSpan.FromSeconds(2), CancellationToken.None))),
            3_000_000);
        return calls[^1].Outcome;
    }

    /// <summary>
    /// Leaves the row "k" of <see cref="Near"/> locked by a transaction that was acknowledged, but whose intents are not resolved until
    /// <see cref="LoseNothing"/> is called. The transaction adds 1 to "k" of <see cref="Near"/> and of <see cref="Far"/>.
    /// </summary>
    public void LockNear(int coordinator)
    {
        Lose(passing => passing.From.Value == coordinator
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish or RangeOperation.AnnounceCommit);
        if (!Transact(coordinator, AddOne("k", Near, Far)).IsOk)
        {
            throw new SimFailureException("the row could not be locked");
        }
    }

    /// <summary>
    /// Commits eight transactions whose timestamps come from a clock that is ahead. The clock belongs to a node near the coordinator, and
    /// the nodes of <see cref="Near"/> on the other side of the ocean do not receive its time. Each transaction adds 1 to "k" of
    /// <see cref="Far"/> and to "x" of Near.
    /// </summary>
    /// <param name="then">Called after each transaction with the number of transactions so far.</param>
    public void CommitAhead(Action<int> then)
    {
        var (far, range) = (Host.LeaseholderOf(Far), Host.RangeOf(Far).Id);
        var coordinator = ScenarioHost.NodesOf("europe-west1").First(node => node != far);
        Lose(passing => passing.From == coordinator && passing.Range != range
            && passing.Operation is RangeOperation.Finish or RangeOperation.AnnounceCommit);

        // Every message carries the clock of its sender. During a transaction, only requests of the coordinator reach the nodes of Near.
        var (isQuiet, home) = (false, ScenarioHost.NodesOf(ScenarioHost.Home));
        Lose(passing => isQuiet && home.Contains(passing.To) && !home.Contains(passing.From)
            && (passing.From != coordinator || passing.Message is not RangeRequest));
        for (var i = 1; i <= 8; i++)
        {
            Host.RunFor(3_000);
            Host.Cluster.JumpClock(far, 300);
            var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [Add(Far, "k"), Add(Near, "x")]);
            var isRead = Host.Read(far.Value, Far, "k").IsOk;
            isQuiet = true;
            if (!isRead || !Transact(coordinator.Value, request).IsOk)
            {
                throw new SimFailureException("the transaction did not commit");
            }

            isQuiet = false;
            then(i);
        }
    }

    /// <summary>Counts the intents in the storage of running nodes.</summary>
    public int IntentsLeft()
    {
        var count = 0;
        var bounds = IntentKey.SpanBounds(new(Key.Min, Key.Max));
        foreach (var node in Host.Cluster.Cluster.Nodes.Values.Where(node => node.Node is not null))
        {
            using var cursor = node.Storage!.OpenCursor(bounds.Start, bounds.End);
            for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
            {
                count++;
            }
        }

        return count;
    }

    private static ImmutableArray<KeyValuePair<string, Datum>> Number(long value) => [new("v", Datum.FromInt64(value))];

    private bool IsLost(Passing passing)
    {
        if (passing.Operation is RangeOperation.WriteIntents write)
        {
            Attempts.Add(write.Transaction.Id);
        }

        for (var i = 0; i < _once.Count; i++)
        {
            var (matches, then) = _once[i];
            if (matches(passing))
            {
                _once.RemoveAt(i--);
                Host.World.After(0, "the story continues", then);
            }
        }

        return _lost.Exists(matches => matches(passing));
    }

    private void Expect<T>(GeoResult<T> result)
        where T : class
    {
        if (!result.IsOk)
        {
            throw new SimFailureException($"seed {Host.World.Seed}, {Host.World.NowMicros} us: {result.Error}");
        }
    }
}
