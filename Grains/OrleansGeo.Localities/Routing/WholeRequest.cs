using System.Diagnostics;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The state that all parts of a request share. Each part has a <see cref="RequestState"/>.</summary>
internal sealed class WholeRequest(IGatewayHost host, RequestOptions options, HlcTimestamp session, long started)
{
    private ReplicaAnswers _answers;
    private RequestStatistics _statistics;
    private RequestNames _names;
    private NamedTenant _tenant;
    private (HlcTimestamp Seen, string Text) _token;

    // It has no timer and no wait handle, so it needs no disposal.
    private CancellationTokenSource? _cancelled;

    public IGatewayHost Host => host;

    public RequestOptions Options => options;

    /// <summary>The timestamp of the client's session; zero without one.</summary>
    public HlcTimestamp Session => session;

    public long Started => started;

    public TimeSpan Age => host.Time.GetElapsedTime(started);

    public ref ReplicaAnswers Answers => ref _answers;

    public ref RequestStatistics Statistics => ref _statistics;

    public ref RequestNames Names => ref _names;

    /// <summary>The tenant of the running statement, with its functions and triggers.</summary>
    public ref NamedTenant Tenant => ref _tenant;

    /// <inheritdoc cref="RequestState.Span"/>
    public Activity? Span { get; set; }

    /// <summary>The table with the shortest history among those that it uses.</summary>
    public TableDescriptor? ShortestKept { get; private set; }

    /// <summary>Expired rows to remove before the request is answered; see <see cref="ExpiredRows"/>.</summary>
    public List<(TableDescriptor Table, Key Row)>? RowsToRemove { get; set; }

    /// <summary>The temporary objects of the connection that has sent the request; null if it has never had any.</summary>
    public ITemporaryTables? Temporary { get; set; }

    /// <summary>The values that its present statements have got from sequences, also those that have failed; or null.</summary>
    public SqlSequenceValues? Sequences { get; set; }

    public List<WriteTurn>? Turns { get; set; }

    /// <summary>The request of a client for which it works. A step of a transaction takes that of the transaction.</summary>
    public WorkOrigin Origin { get; set; }

    /// <summary>The request, once <see cref="ActiveRequests"/> lists it.</summary>
    public object? Request { get; set; }

    /// <summary>Its place in that list.</summary>
    public int Position { get; set; }

    /// <summary>Another session has cancelled the request, so it has no time left.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Ends a long wait at <see cref="Cancel"/>. A wait that begins later has no time anyway.</summary>
    public CancellationToken Cancelled => (_cancelled ??= new()).Token;

    /// <summary>The time by which the deadlines of all parts have moved.</summary>
    public TimeSpan Postponed { get; set; }

    /// <summary>The age of the request up to which <see cref="RequestDeadline.Prolong"/> moves them; zero if it does not.</summary>
    public TimeSpan AgeMax { get; set; }

    /// <summary>The memory of its open transaction that has a share of its own, and so is not charged to the statements.</summary>
    public long TransactionBytesCounted { get; set; }

    /// <summary>The memory of the messages of its finished statements. A transaction that begins again drops them.</summary>
    public (long Notices, long Warnings) Messages { get; set; }

    public long MessageBytes => Messages.Notices + Messages.Warnings;

    /// <summary>The error of the last call to a range that ended without an outcome; null if there was none.</summary>
    public GeoError? LastError { get; set; }

    /// <summary>The caller reads no session token, so the answers have none.</summary>
    public bool OmitsToken { get; set; }

    /// <summary>Lets its deadline pass now.</summary>
    public void Cancel()
    {
        IsCancelled = true;
        _cancelled?.Cancel();
    }

    /// <summary>Releases the locks that the writes of all parts have kept for another attempt. Call it when the request ends.</summary>
    public void EndTurns() => Turns?.ForEach(static turn => turn.End(isDone: true));

    /// <summary>Measures a call to a replica until the result is disposed.</summary>
    public CallTimer TimeCall(RangeOperation operation, RangeId range, NodeId node) => new(this, operation, range, node);

    /// <summary>
    /// Names a table. The log of slow requests shows the first, and an error about collected versions the one with the shortest history.
    /// </summary>
    public void SetSubject(TableDescriptor table)
    {
        _statistics.NoteTable(table);
        if (ShortestKept is not { } other
            || VersionRetention.OfTable(table, host.VersionRetentionMs) < VersionRetention.OfTable(other, host.VersionRetentionMs))
        {
            ShortestKept = table;
        }
    }

    /// <summary>Returns the session token. The layers of a request each ask for it, and a signature is costly.</summary>
    public string TokenOf(HlcTimestamp seen) =>
        (_token = _token.Seen == seen ? _token : (seen, SessionToken.Seal(TokenKeys.Current(host), seen))).Text;

    /// <summary>A call to a replica, whose duration is measured until the value is disposed.</summary>
    public readonly struct CallTimer(WholeRequest request, RangeOperation operation, RangeId range, NodeId node) : IDisposable
    {
        private readonly long _started = request.Host.Time.GetTimestamp();

        public void Dispose() => request._statistics.AddCall(operation, range, node, request.Host.Time.GetElapsedTime(_started));
    }
}
