using OrleansGeo.Rights;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Creates the errors of a connection, and finds the SQLSTATE of those of the store.</summary>
internal static class PostgresError
{
    public const string ProtocolViolation = "08P01";
    public const string FeatureNotSupported = "0A000";
    public const string InvalidCharacter = "22021";
    public const string InvalidParameterValue = "22023";
    public const string InFailedTransaction = "25P02";
    public const string UndefinedStatement = "26000";
    public const string InvalidAuthorization = "28000";
    public const string InvalidPassword = "28P01";
    public const string UndefinedPortal = "34000";
    public const string InsufficientPrivilege = "42501";
    public const string SyntaxError = "42601";
    public const string DuplicatePortal = "42P03";
    public const string DuplicateStatement = "42P05";
    public const string TooManyConnections = "53300";
    public const string LimitExceeded = "54000";
    public const string WrongObjectState = "55000";
    public const string LockNotAvailable = "55P03";
    public const string QueryCanceled = "57014";
    public const string AdminShutdown = "57P01";
    public const string CannotConnectNow = "57P03";
    public const string OutcomeUnknown = "40003";
    public const string InternalError = "XX000";

    public static GeoError BlockHasFailed { get; } =
        Of(InFailedTransaction, "current transaction is aborted, commands ignored until end of transaction block");

    /// <summary>Creates an error.</summary>
    public static GeoError Of(string state, string message) =>
        new(GeoErrorKind.Invalid, "sql-error", message, Facts: ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, state));

    /// <summary>Returns the SQLSTATE of an error. A request that fails before its first statement has none in its facts.</summary>
    public static string StateOf(GeoError error) => error.Facts?.GetValueOrDefault(SqlFacts.State) ?? error.Kind switch
    {
        _ when error.Code == StoreRight.RefusalCode => InsufficientPrivilege,
        GeoErrorKind.NotFound => "3D000",
        GeoErrorKind.Overloaded => "53000",
        GeoErrorKind.TooLarge => LimitExceeded,
        GeoErrorKind.DeadlineExceeded => QueryCanceled,
        GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable => CannotConnectNow,
        GeoErrorKind.OutcomeUnknown or GeoErrorKind.IdempotencyInFlight => OutcomeUnknown,
        _ => InvalidParameterValue,
    };
}

/// <summary>Ends a connection with an error of the severity FATAL.</summary>
internal sealed class ConnectionEndedException(GeoError error) : Exception(error.Detail)
{
    public ConnectionEndedException(string state, string message)
        : this(PostgresError.Of(state, message))
    {
    }

    public GeoError Error { get; } = error;
}
