using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The errors of requests and transactions that another session has ended. No client repeats them.</summary>
internal static class SessionErrors
{
    /// <summary>Test builds only: a cancelled request with an unknown outcome is reported as failed.</summary>
    public const string BugHidesUnknownOutcome = "sessions.hides-unknown-outcome";

    public const string Cancelled = "canceling statement due to user request";

    public static GeoError Terminated { get; } = new(
        GeoErrorKind.Unprocessable, "transaction-terminated", "an administrator has ended the transaction; nothing was written",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, SqlStates.AdminShutdown));

    public static GeoError ConnectionTerminated { get; } =
        Terminated with { Detail = "terminating connection due to administrator command" };

    /// <summary>Converts the error of a cancelled request, if its early deadline has caused it. An unknown outcome stays one.</summary>
    /// <param name="error">The error.</param>
    /// <param name="ending">The reason why its connection ends; null if that continues.</param>
    public static GeoError OfCancelled(GeoError error, GeoError? ending = null)
    {
        var facts = error.Facts ?? ImmutableSortedDictionary<string, string>.Empty;
        var isLate = error.Kind is GeoErrorKind.DeadlineExceeded or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable;
        var isCaused = isLate && facts.GetValueOrDefault(SqlFacts.State) != SqlStates.OutcomeUnknown;
        return !isCaused && !PlantedBug.Is(BugHidesUnknownOutcome) ? error : ending ?? new(
            GeoErrorKind.Unprocessable, "request-cancelled", Cancelled, Facts: facts.SetItem(SqlFacts.State, SqlStates.QueryCanceled));
    }

    /// <summary>Converts all errors in the answer to a cancelled request, also those of the single writes of a batch.</summary>
    public static GeoResult<T> OfCancelled<T>(GeoResult<T> result)
        where T : class => result.Error is { } error ? result with { Error = OfCancelled(error) } : result with
        {
            Value = (T?)(result.Value switch
            {
                Listing<GeoResult<WriteResult>> batch => batch with { Items = [.. batch.Items.Select(static one => OfCancelled(one))] },
                ImportedRows rows => rows with
                {
                    Failures = [.. rows.Failures.Select(static one => one with { Error = OfCancelled(one.Error) })],
                },
                var other => (object?)other,
            }),
        };
}
