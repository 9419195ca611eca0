using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo;

// Operators get these through REST. None of them needs a quorum. They are sealed, because a proxy or a mock of this public interface
// cannot override an internal method.
public partial interface IGeoStore
{
    /// <summary>Asks all live nodes for their reports, and waits for them until the timeout.</summary>
    internal sealed Task<GeoResult<Listing<ReportedNode>>> ListNodeReportsAsync(
        bool withSlowRequests, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListNodeReports(withSlowRequests), options, cancellation);

    /// <summary>Returns the report of the called node.</summary>
    internal sealed Task<GeoResult<NodeReport>> GetNodeReportAsync(
        bool withSlowRequests, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetNodeReport(withSlowRequests), options, cancellation);

    /// <summary>Returns the details of a node; of the called one for null.</summary>
    internal sealed Task<GeoResult<NodeDiagnostics>> GetNodeDiagnosticsAsync(
        string? node, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetNodeDiagnostics(node), options, cancellation);

    /// <summary>Counts the ranges by their problems, and asks some of them for a strong read.</summary>
    internal sealed Task<GeoResult<RangeSurvey>> SurveyRangesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SurveyRanges(), options, cancellation);

    /// <summary>Returns the state of each schedule of backups, by name.</summary>
    internal sealed Task<GeoResult<Listing<ScheduleStatistics>>> ListScheduleStatisticsAsync(
        RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListScheduleStatistics(), options, cancellation);
}
