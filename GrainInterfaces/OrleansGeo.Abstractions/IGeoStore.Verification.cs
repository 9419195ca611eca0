using OrleansGeo.Requests;

namespace OrleansGeo;

/// <summary>The result of a comparison of replicas, or of a part of it.</summary>
/// <param name="Ranges">The number of ranges whose comparison has ended in this part.</param>
/// <param name="Bytes">The size of the data that was compared in this part, on one replica.</param>
/// <param name="Findings">The replicas that differ, or that could not be compared.</param>
/// <param name="Next">The token with which the comparison continues; null if it is complete.</param>
[Encoded]
public sealed record ReplicaVerification(long Ranges, long Bytes, ImmutableArray<ReplicaFinding> Findings, string? Next);

/// <summary>A replica that is not known to be equal to the others.</summary>
/// <param name="Range">The id of its range.</param>
/// <param name="Table">The owner of the range, as in <see cref="RangeInfo"/>.</param>
/// <param name="Node">The name of its node.</param>
/// <param name="Problem"><see cref="Differs"/>, <see cref="Down"/> or <see cref="Behind"/>.</param>
[Encoded]
public sealed record ReplicaFinding(long Range, string Table, string Node, string Problem)
{
    /// <summary>Its data is not that of more than half of the compared replicas.</summary>
    public const string Differs = "differs";

    /// <summary>It was not compared, because its node is down.</summary>
    public const string Down = "down";

    /// <summary>It was not compared, because it lags behind, is being moved, or did not answer in time.</summary>
    public const string Behind = "behind";
}

public partial interface IGeoStore
{
    /// <summary>
    /// Compares the data of all replicas, or of those of a table. A comparison that needs more than half of the timeout returns a token.
    /// Repeat the request with it as <paramref name="resume"/>, through any node. Each answer has only the findings of its own part.
    /// </summary>
    Task<GeoResult<ReplicaVerification>> VerifyReplicasAsync(
        TableRef? table, string? resume, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new VerifyReplicas(table, resume), options, cancellation);
}
