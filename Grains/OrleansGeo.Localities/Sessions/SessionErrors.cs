using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The errors of requests and transactions that another session has ended. No client repeats them.</summary>
internal static class SessionErrors
{
    /// <summary>Test builds only: a cancelled request with an unknown outcome is reported as failed.</summary>
    public const string BugHidesUnknownOutcome = "sessions.hides-unknown-outcome";

    public static GeoError Terminated { get; } = new(
        GeoErrorKind.Unprocessable, "transaction-terminated", "an administrator has ended the transaction; nothing was written",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, SqlStates.AdminShutdown));

    /// <summary>Converts the error of a cancelled request, if its early deadline has caused it. An unknown outcome stays one.</summary>
    public static GeoError OfCancelled(GeoError error)
    {
        var facts = error.Facts ?? ImmutableSortedDictionary<string, string>.Empty;
        var isLate = error.Kind is GeoErrorKind.DeadlineExceeded or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable;
        var isCaused = isLate && facts.GetValueOrDefault(SqlFacts.State) != SqlStates.OutcomeUnknown;
        return !isCaused && !PlantedBug.Is(BugHidesUnknownOutcome) ? error : new(
            GeoErrorKind.Unprocessable, "request-cancelled", "canceling statement due to user request",
            Facts: facts.SetItem(SqlFacts.State, SqlStates.QueryCanceled));
    }
}
