namespace OrleansGeo.Patterns;

/// <summary>An entry of the log: a write, or the beginning of an epoch in which a server is the primary.</summary>
public sealed record LogEntry(int Epoch, int Primary, Request? Write = null);

/// <summary>
/// The base of all patterns in which one primary orders the writes in a log, and ships the log to other servers. Each takeover begins a new
/// epoch. A server that receives the log of a newer epoch discards its own entries that are not in it: this is where writes are lost.
/// </summary>
internal abstract class LogServer : Server
{
    private readonly Journal<LogEntry> _log;
    private readonly Dictionary<string, ImmutableSortedSet<string>> _rows = [];
    private readonly Dictionary<NodeId, int> _shipped = [];
    private long _lastContact;
    private int _confirmed;
    private bool _isHandingOver;

    protected LogServer(Machine machine)
        : base(machine)
    {
        _log = new(machine);
        Apply(_log.Entries);
        _lastContact = machine.Time.GetTimestamp();
    }

    /// <summary>The number of entries in the log.</summary>
    public int Length => _log.Entries.Count;

    /// <summary>The primary according to this server. There is no agreement on it, so two servers can both name themselves.</summary>
    public NodeId Primary => Length == 0 ? Places.EastA : new(_log.Entries[^1].Primary);

    public bool IsPrimary => Primary == Id;

    /// <summary>False after a start until another server confirms the epoch, and when one has reported a newer epoch.</summary>
    protected bool IsCurrent { get; private set; }

    protected bool TakesWrites => IsPrimary && IsCurrent && !_isHandingOver;

    /// <summary>The time since another server last shipped its log to this one, or confirmed a shipment.</summary>
    protected TimeSpan Silence => Machine.Time.GetElapsedTime(_lastContact);

    /// <summary>The writes at the end of the primary's log that no follower has confirmed.</summary>
    protected IEnumerable<string> Unconfirmed => _log.Entries.Skip(_confirmed).Select(static entry => entry.Write?.Item).OfType<string>();

    /// <summary>The servers to which this one ships its log.</summary>
    protected abstract IEnumerable<NodeId> Followers { get; }

    /// <summary>The time between two shipments. A shipment without entries is a heartbeat.</summary>
    protected virtual TimeSpan ShippingInterval => TimeSpan.FromMilliseconds(100);

    private int Epoch => Length == 0 ? 0 : _log.Entries[^1].Epoch;

    public override async Task RunAsync()
    {
        if (Length == 0 && IsPrimary)
        {
            await TakeOverAsync();
        }

        while (true)
        {
            foreach (var follower in Followers)
            {
                Machine.Begin(() => ShipAsync(follower));
            }

            await DelayAsync(ShippingInterval);
        }
    }

    /// <summary>Acknowledges a write as soon as it is on the disk of the primary, before any other server has it.</summary>
    public override async Task<Answer> HandleAsync(Request request)
    {
        if (!request.IsWrite)
        {
            return Service == Service.None ? Answer.Refused : Answer.Found(RowOf(request.Key));
        }

        var answer = await AppendAsync(request);
        if (answer.Outcome == Outcome.Done)
        {
            History.Commit(request.Item);
        }

        return answer;
    }

    /// <summary>Makes this server the primary, with the log that it has.</summary>
    public Task TakeOverAsync()
    {
        History.TakeOver(Id);
        _shipped.Clear();
        (IsCurrent, _confirmed) = (true, Length);
        return _log.AppendAsync(new(Epoch + 1, Id.Value));
    }

    /// <summary>Makes another server the primary without losing a write: stops writes, ships the rest of the log, and steps down.</summary>
    public async Task HandOverAsync(NodeId successor)
    {
        _isHandingOver = true;
        while (await ShipAsync(successor) < Length)
        {
            await DelayAsync(TimeSpan.FromMilliseconds(10));
        }

        await Machine.CallAsync(
            successor,
            static async server =>
            {
                await ((LogServer)server).TakeOverAsync();
                return Answer.Done;
            },
            CallTimeout);
    }

    /// <summary>Executes a write at the primary, and waits until it is on its disk.</summary>
    protected async Task<Answer> AppendAsync(Request write)
    {
        if (!TakesWrites || write.IsTakenIn(RowOf(write.Key)))
        {
            return TakesWrites ? Answer.Taken : Answer.Refused;
        }

        var entry = new LogEntry(Epoch, Id.Value, write);
        Apply([entry]);
        await _log.AppendAsync(entry);
        return Answer.Done;
    }

    /// <summary>Sends the entries that a follower has not been sent, and returns how many entries of this log it has confirmed.</summary>
    protected async Task<int> ShipAsync(NodeId follower)
    {
        // Only entries that survive a crash are shipped, and the first shipment of an epoch must contain its beginning.
        var (epoch, start) = (Epoch, _shipped.GetValueOrDefault(follower));
        if (_log.Synced == 0 || _log.Entries[_log.Synced - 1].Epoch != epoch)
        {
            return 0;
        }

        ImmutableArray<LogEntry> entries = [.. _log.Entries.Take(_log.Synced).Skip(start)];
        _shipped[follower] = start + entries.Length;
        var receipt = await Machine.CallAsync(follower, server => ((LogServer)server).ReceiveAsync(epoch, start, entries), CallTimeout);
        if (receipt is null || receipt.Epoch > epoch || Epoch != epoch)
        {
            IsCurrent &= !(receipt?.Epoch > Epoch);
            return 0;
        }

        (IsCurrent, _lastContact) = (true, Machine.Time.GetTimestamp());
        _confirmed = Math.Max(_confirmed, receipt.Length);
        if (receipt.HasGap)
        {
            _shipped[follower] = receipt.Length;
        }

        return receipt.Length;
    }

    private async Task<Receipt> ReceiveAsync(int epoch, int start, ImmutableArray<LogEntry> entries)
    {
        // Within an epoch, the log of a follower is the beginning of the primary's log. Nothing of another epoch is known to match.
        var matching = epoch == Epoch ? Length : 0;
        if (epoch < Epoch || start > matching)
        {
            return new(Epoch, matching, HasGap: true);
        }

        if (epoch > Epoch)
        {
            _rows.Clear();
            _shipped.Clear();
            _isHandingOver = false;
        }

        (IsCurrent, _lastContact) = (true, Machine.Time.GetTimestamp());
        ImmutableArray<LogEntry> added = [.. entries.Skip(matching - start)];
        Apply(added);
        await _log.ReplaceFromAsync(matching, added);
        return new(epoch, matching + added.Length, HasGap: false);
    }

    private ImmutableSortedSet<string> RowOf(string key) => _rows.GetValueOrDefault(key, Rows.Empty);

    private void Apply(IEnumerable<LogEntry> entries)
    {
        foreach (var write in entries.Select(static entry => entry.Write).OfType<Request>())
        {
            _rows[write.Key] = write.ApplyTo(RowOf(write.Key));
            History.Store(Id, write.Item);
        }
    }

    private sealed record Receipt(int Epoch, int Length, bool HasGap);
}
