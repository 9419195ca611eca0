using OrleansGeo.Reports;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(90, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record ListNodeReports(bool WithSlowRequests) : StoreRequest<Listing<ReportedNode>>;

[StoreOperation(91, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record GetNodeReport(bool WithSlowRequests) : StoreRequest<NodeReport>;

// Settings and logs name addresses and folders, which an observer does not need.
[StoreOperation(92, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record GetNodeDiagnostics(string? Node) : StoreRequest<NodeDiagnostics>;

[StoreOperation(93, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record SurveyRanges : StoreRequest<RangeSurvey>;

[StoreOperation(94, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record ListScheduleStatistics : StoreRequest<Listing<ScheduleStatistics>>;
