namespace OrleansGeo.Api.Views;

/// <summary>
/// The ranges and bytes that this request has compared, and its findings. If <c>next</c> is not null, the comparison continues with it as
/// the parameter resume.
/// </summary>
internal sealed record VerificationView(long Ranges, long Bytes, IReadOnlyList<FindingView> Findings, string? Next)
{
    internal static VerificationView Of(ReplicaVerification result) => new(
        result.Ranges, result.Bytes,
        [.. result.Findings.Select(static finding => new FindingView(finding.Range, finding.Table, finding.Node, finding.Problem))],
        result.Next);
}

/// <summary>
/// A replica whose data <c>differs</c> from that of most others, or that was not compared because it is <c>down</c> or <c>behind</c>.
/// </summary>
internal sealed record FindingView(long Range, string Table, string Node, string Problem);
