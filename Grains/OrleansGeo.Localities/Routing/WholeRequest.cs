using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>The state that all parts of a request share. <see cref="RequestState"/> describes it.</summary>
internal sealed class WholeRequest(IGatewayHost host, RequestOptions options, HlcTimestamp session, long started)
{
    /// <summary>The most that a read is charged for rows that it decodes a few at a time.</summary>
    public const long DecodedBytesMax = 32L << 20;

    private NodeMemory? _answerMemory;
    private MemoryShare? _answerShare;
    private long? _keptSinceBytes;
    private long _lastAnswerBytes;
    private bool _decodesAll;
    private (HlcTimestamp Seen, string Text) _token;
    private TableInfo? _firstTable;
    private CallTimer _slowestCall;
    private TimeSpan _slowestCallTime;
    private int _calls;
    private NamedStatement? _slowestStatement;
    private float _slowestStatementMs;

    // It has no timer and no wait handle, so it needs no disposal.
    private CancellationTokenSource? _cancelled;

    public IGatewayHost Host => host;

    public RequestOptions Options => options;

    public HlcTimestamp Session => session;

    public long Started => started;

    /// <summary>The table with the shortest history among those that it uses.</summary>
    public TableInfo? ShortestKept { get; private set; }

    public List<(TableInfo Table, Key Row)>? RowsToRemove { get; set; }

    public List<WriteTurn>? Turns { get; set; }

    public Requests.WorkOrigin Origin { get; set; }

    /// <summary>The request, once <see cref="ActiveRequests"/> lists it.</summary>
    public object? Request { get; set; }

    /// <summary>Its place in that list.</summary>
    public int Position { get; set; }

    public bool IsCancelled { get; private set; }

    /// <summary>Ends a long wait at <see cref="Cancel"/>. A wait that begins later has no time anyway.</summary>
    public CancellationToken Cancelled => (_cancelled ??= new()).Token;

    /// <summary>The time by which the deadlines of all parts have moved.</summary>
    public TimeSpan Postponed { get; set; }

    /// <summary>The age of the request up to which <see cref="RequestState.Prolong"/> moves them; zero if it does not.</summary>
    public TimeSpan AgeMax { get; set; }

    public TimeSpan Pauses { get; set; }

    public long RowsRead { get; private set; }

    /// <summary>The number and the size of the rows that replicas have sent.</summary>
    public (long Rows, long Bytes) Received { get; private set; }

    /// <summary>The memory of its open transaction that has a share of its own, and so is not charged to the statements.</summary>
    public long TransactionBytesCounted { get; set; }

    /// <summary>The memory of the messages of its finished statements. A transaction that begins again drops them.</summary>
    public (long Notices, long Warnings) Messages { get; set; }

    public long MessageBytes => Messages.Notices + Messages.Warnings;

    public int Retries { get; set; }

    public bool HasChargedArrival { get; set; }

    public GeoError? LastError { get; set; }

    public bool HasCheckedNames { get; set; }

    public bool OmitsToken { get; set; }

    public object? NamesFrom { get; set; }

    /// <inheritdoc cref="RequestState.FirstNames"/>
    public ImmutableSortedDictionary<(string Database, string Table), TableRecord>? FirstNames { get; set; }

    /// <summary>Lets its deadline pass now.</summary>
    public void Cancel()
    {
        IsCancelled = true;
        _cancelled?.Cancel();
    }

    /// <summary>Counts the rows that a replica has read for an answer from a table.</summary>
    public void AddRowsRead(RangeOutcome? outcome)
    {
        var (listed, result) = outcome switch
        {
            RangeOutcome.Found found => (found.Values, null),
            RangeOutcome.Scanned scanned => (scanned.Rows, scanned.Result),
            RangeOutcome.TransactionalRows read => (read.Rows, read.Result),
            _ => (ImmutableArray<FoundValue>.Empty, null),
        };
        var (rows, bytes) = (0L, 0L);
        foreach (var row in listed)
        {
            (rows, bytes) = (rows + (row.Value is null ? 0 : 1), bytes + (row.Value?.Length ?? 0));
        }

        RowsRead += rows + (result?.UnlistedRows ?? 0);
        foreach (var batch in result?.Batches ?? [])
        {
            (rows, bytes) = (rows + batch.Count, bytes + batch.Bytes.Length);
        }

        (Received, _lastAnswerBytes) = ((Received.Rows + rows, Received.Bytes + bytes), bytes);
    }

    /// <summary>Charges the answers of replicas to a budget, until <see cref="ReleaseAnswers"/>.</summary>
    /// <param name="memory">The budget.</param>
    /// <param name="keepsAll">False if each answer is dropped before the next, as when a scan filters its rows.</param>
    public void ChargeAnswers(NodeMemory memory, bool keepsAll) =>
        (_answerMemory, _keptSinceBytes) = (memory, keepsAll ? Received.Bytes : null);

    /// <summary>Does the same if a request of REST or the SDK returns rows. A statement of SQL charges each of its reads itself.</summary>
    public void ChargeAnswersOf(object request, NodeMemory memory)
    {
        if (request is Requests.ReadRow or Requests.Scan or Requests.StepTransaction { Step: TransactionStep.Scan })
        {
            ChargeAnswers(memory, keepsAll: false);
        }
        else if (request is Requests.ReadRows or Requests.Transact { Transaction.Reads.IsDefaultOrEmpty: false }
            or Requests.StepTransaction { Step: TransactionStep.Read })
        {
            ChargeAnswers(memory, keepsAll: true);
            _decodesAll = true;
        }
    }

    /// <summary>
    /// Returns the end of the call whose rows were just counted, or an error if the node has no memory for them. They must be dropped as
    /// they arrive, because many answers would otherwise wait to be decoded.
    /// </summary>
    public CallEnd ChargeAnswer(CallEnd end)
    {
        // Decoded strings take two more bytes for each stored byte.
        var kept = Received.Bytes - _keptSinceBytes ?? _lastAnswerBytes;
        var bytes = kept + (_decodesAll ? 2 * kept : Math.Min(2 * _lastAnswerBytes, DecodedBytesMax));
        if (_answerMemory is null || end.Outcome is not (RangeOutcome.Found or RangeOutcome.Scanned or RangeOutcome.TransactionalRows)
            || bytes < Math.Max(MemoryShare.UnitBytes, _answerShare?.Bytes ?? 0))
        {
            return end;
        }

        _answerShare ??= _answerMemory.OpenBrief(options.Source?.Caller);
        return _answerShare.Set(bytes) is { } refusal ? new(null, refusal) : end;
    }

    /// <summary>Notes that the answers so far were dropped, because their rows are read again.</summary>
    public void DropAnswers() => _keptSinceBytes = _keptSinceBytes is null ? null : Received.Bytes;

    /// <summary>Releases that memory. Answers that arrive later are not charged.</summary>
    public void ReleaseAnswers()
    {
        _answerMemory = null;
        _answerShare?.Dispose();
    }

    /// <inheritdoc cref="RequestState.SetSubject"/>
    public void SetSubject(TableInfo table)
    {
        _firstTable ??= table;
        if (ShortestKept is not { } other
            || VersionRetention.OfTable(table, host.VersionRetentionMs) < VersionRetention.OfTable(other, host.VersionRetentionMs))
        {
            ShortestKept = table;
        }
    }

    /// <inheritdoc cref="RequestState.Describe"/>
    public SlowRequest Describe(string operation, string outcome, ResponseMeta meta) => new(
        operation, _firstTable is { } table ? $"{table.Database}/{table.Spec.Name}" : null, outcome, meta, _calls,
        _calls == 0 ? null : _slowestCall.ToString(), _slowestCallTime.TotalMilliseconds, Pauses.TotalMilliseconds, options.Source)
    {
        Statement = _slowestStatement,
    };

    /// <inheritdoc cref="RequestState.NoteStatement"/>
    public void NoteStatement(NamedStatement statement, double ms)
    {
        if (ms >= _slowestStatementMs)
        {
            (_slowestStatement, _slowestStatementMs) = (statement, (float)ms);
        }
    }

    /// <summary>Returns the session token. The layers of a request each ask for it, and a signature is costly.</summary>
    public string TokenOf(HlcTimestamp seen) =>
        (_token = _token.Seen == seen ? _token : (seen, SessionToken.Seal(TokenKeys.Current(host), seen))).Text;

    /// <summary>A call to a replica, whose duration is measured until the value is disposed.</summary>
    public readonly struct CallTimer(WholeRequest request, RangeOperation operation, RangeId range, NodeId node) : IDisposable
    {
        private readonly long _started = request.Host.Time.GetTimestamp();

        public void Dispose()
        {
            var time = request.Host.Time.GetElapsedTime(_started);
            if (request._calls++ == 0 || time > request._slowestCallTime)
            {
                (request._slowestCall, request._slowestCallTime) = (this, time);
            }
        }

        public override string ToString() => $"{NodeTraces.NameOf(operation)} in range {range} on {request.Host.System.NameOf(node)}";
    }
}
