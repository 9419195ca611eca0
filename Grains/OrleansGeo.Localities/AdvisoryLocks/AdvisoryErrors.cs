using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The errors of advisory locks.</summary>
internal static class AdvisoryErrors
{
    /// <summary>Ends a session.</summary>
    public static GeoError Lost { get; } = Of(
        GeoErrorKind.RegionUnavailable, "advisory-lock-lost", SqlStates.AdminShutdown,
        "terminating connection because it may have lost an advisory lock; connect again, and take the lock again");

    /// <summary>Ends a session.</summary>
    public static GeoError Idle { get; } = Of(
        GeoErrorKind.Unprocessable, "advisory-lock-lost", SqlStates.IdleInTransaction,
        "terminating connection due to idle-in-transaction timeout");

    /// <summary>Ends a statement or a commit on another node than that of its session.</summary>
    public static GeoError Unconfirmed { get; } = Of(
        GeoErrorKind.RegionUnavailable, "advisory-lock-unconfirmed", SqlStates.SerializationFailure,
        "the node of the connection did not confirm its advisory locks; nothing was written: begin the transaction again");

    /// <summary>Ends a statement whose session did not expect a lock, and so would not keep it.</summary>
    public static GeoError Unannounced { get; } = Of(
        GeoErrorKind.Unprocessable, "sql-error", SqlStates.FeatureNotSupported,
        "an advisory lock needs a connection to the SQL port of a node, and a statement other than DECLARE; use FOR UPDATE");

    public static GeoError TooMany(string what, int limit) =>
        Of(GeoErrorKind.TooLarge, "sql-error", SqlStates.OutOfMemory, FormattableString.Invariant($"{what}; the limit is {limit}"));

    private static GeoError Of(GeoErrorKind kind, string code, string state, string message) =>
        new(kind, code, message, Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, state));
}
