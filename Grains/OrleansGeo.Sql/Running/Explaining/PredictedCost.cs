using System.Globalization;

namespace OrleansGeo.Sql.Running;

/// <summary>The cost of a statement, as <see cref="StatementCost"/> predicts it.</summary>
/// <param name="Region">The region in which it is executed.</param>
/// <param name="RoundTrips">The round trips between regions for which it waits.</param>
/// <param name="Ms">Their time; null if one was never measured.</param>
/// <param name="Steps">The calls for which it waits, in their order.</param>
internal sealed record PredictedCost(string Region, int RoundTrips, double? Ms, ImmutableArray<ExplainedStep> Steps)
{
    /// <summary>True if it reads replicas nearby. The cost holds only if these are fresh enough.</summary>
    public bool IsStale { get; init; }

    /// <summary>True if each further batch of rows adds round trips.</summary>
    public bool GrowsWithRows { get; init; }

    /// <summary>True if rows in <see cref="Region"/> need fewer round trips.</summary>
    public bool MayBeLower { get; init; }

    /// <summary>Returns the last lines of EXPLAIN.</summary>
    public string[] ToLines() =>
    [
        $"Executed in: {Region}",
        string.Create(CultureInfo.InvariantCulture, $"Round trips between regions: {RoundTrips}")
            + (RoundTrips > 0 && Ms is { } ms ? string.Create(CultureInfo.InvariantCulture, $" (about {ms:0} ms)") : "")
            + (IsStale ? ", where the replicas nearby are fresh enough" : "")
            + (GrowsWithRows ? ", and more for each further batch of rows" : "")
            + (MayBeLower ? ", or fewer for rows in that region" : ""),
    ];
}
