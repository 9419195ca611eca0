using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>
/// Where the time of all parts of a request went, for the statistics of statements and the log of slow requests. It is a mutable struct, so
/// change it only through <see cref="WholeRequest.Statistics"/>.
/// </summary>
internal struct RequestStatistics
{
    private TableDescriptor? _firstTable;
    private (RangeOperation Operation, RangeId Range, NodeId Node, TimeSpan Time) _slowestCall;
    private int _calls;
    private TimeSpan _pauses;
    private NamedStatement? _slowestStatement;
    private float _slowestStatementMs;
    private bool _hasChargedArrival;

    /// <summary>How often a statement, transaction or commit was retried.</summary>
    public int Retries { get; private set; }

    /// <summary>Counts a retry of a statement, transaction or commit.</summary>
    public void AddRetry() => Retries++;

    /// <summary>Records a pause before a retry.</summary>
    public void AddPause(TimeSpan pause) => _pauses += pause;

    /// <summary>Counts a call to a replica. The log shows the slowest.</summary>
    public void AddCall(RangeOperation operation, RangeId range, NodeId node, TimeSpan time)
    {
        if (_calls++ == 0 || time > _slowestCall.Time)
        {
            _slowestCall = (operation, range, node, time);
        }
    }

    /// <summary>Names a table. The log shows the first.</summary>
    public void NoteTable(TableDescriptor table) => _firstTable ??= table;

    /// <summary>Names a statement that has ended. The log shows the slowest.</summary>
    public void NoteStatement(NamedStatement statement, double ms)
    {
        if (ms >= _slowestStatementMs)
        {
            (_slowestStatement, _slowestStatementMs) = (statement, (float)ms);
        }
    }

    /// <summary>True for the first statement that asks. It stands for the round trip that has brought the request to this node.</summary>
    public bool TryChargeArrival() => !_hasChargedArrival && (_hasChargedArrival = true);

    /// <summary>Returns the entry of the request in the log of slow requests.</summary>
    public readonly SlowRequest Describe(string operation, string outcome, ResponseMeta meta, RequestOptions options, SystemView view)
    {
        var (call, range, node, time) = _slowestCall;
        var slowest = _calls == 0 ? null : $"{NodeTraces.NameOf(call)} in range {range} on {view.NameOf(node)}";
        var table = _firstTable is { } first ? $"{first.Database}/{first.Spec.Name}" : null;
        return new(operation, table, outcome, meta, _calls, slowest, time.TotalMilliseconds, _pauses.TotalMilliseconds, options.Source)
        {
            Statement = _slowestStatement,
        };
    }
}
