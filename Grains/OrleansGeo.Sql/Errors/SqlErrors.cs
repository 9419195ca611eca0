using System.Globalization;
using OrleansGeo.Rights;

namespace OrleansGeo.Sql;

/// <summary>The store could not do what a statement needs, or has refused it.</summary>
internal sealed class StoreFailedException(GeoError error) : Exception(error.Detail)
{
    public GeoError Error => error;
}

/// <summary>Gives each error of a statement its SQLSTATE.</summary>
internal static class SqlErrors
{
    /// <summary>The code of all errors that the statements cause themselves, with their text or with the rows that they meet.</summary>
    public const string Code = "sql-error";

    public static GeoError OutOfTime { get; } =
        GatewayServices.Deadline("the deadline passed while the statement ran; give it more time, or let it read fewer rows");

    public static GeoError ConflictsUntilDeadline { get; } = With(
        GatewayServices.Deadline("the transaction conflicted with other transactions until its deadline; nothing was written"),
        SqlFacts.State, SqlStates.SerializationFailure);

    public static SqlException StaleWrite(int offset) =>
        new(SqlStates.ReadOnlyTransaction, "a request that reads stale rows or the past cannot write; use the consistency strong", offset);

    public static SqlException ReadOnly(int offset) =>
        new(SqlStates.ReadOnlyTransaction, "a read-only transaction cannot change anything", offset);

    public static SqlException SeveralStatements() =>
        new(SqlStates.SyntaxError, "cannot insert multiple commands into a prepared statement");

    /// <summary>Returns a 40001 after which the statement does not run again.</summary>
    public static GeoError SerializationFailure(string message, ImmutableSortedDictionary<string, string>? facts) =>
        WithState(new(GeoErrorKind.Conflict, Code, message, Facts: facts), SqlStates.SerializationFailure);

    /// <summary>Sets a fact of an error.</summary>
    public static GeoError With(GeoError error, string fact, string value) =>
        error with { Facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).SetItem(fact, value) };

    /// <summary>Returns the SQLSTATE of any error.</summary>
    public static string State(GeoError error) => WithState(error).Facts![SqlFacts.State];

    /// <summary>True if an error says that the transaction has no effect, and may succeed if it is repeated.</summary>
    public static bool IsRollback(GeoError error) =>
        State(error) is SqlStates.SerializationFailure or SqlStates.Deadlock && !CodeErrors.IsRaised(error);

    /// <summary>Replaces the SQLSTATE of an error.</summary>
    public static GeoError WithState(GeoError error, string state) => With(error, SqlFacts.State, state);

    /// <summary>True for the refusal of a newer feature. A node that could not read the cluster's version is only unavailable.</summary>
    public static bool AwaitsUpgrade(GeoError? ofVersion) => ofVersion is { Kind: GeoErrorKind.Unprocessable };

    public static GeoError Make(string state, string message)
    {
        var kind = state is SqlStates.OutOfMemory or SqlStates.LimitExceeded or SqlStates.ConfiguredLimitExceeded ? GeoErrorKind.TooLarge
            : GeoErrorKind.Unprocessable;
        return With(new(kind, Code, message, "sql"), SqlFacts.State, state);
    }

    /// <summary>Throws an error of the store, unless it is null.</summary>
    public static void ThrowIf(GeoError? error)
    {
        if (error is not null)
        {
            throw new StoreFailedException(error);
        }
    }

    /// <summary>Converts an error in a text. Its position counts from an index of the text.</summary>
    public static GeoError Of(SqlException failure, string text, int start = 0)
    {
        var error = Make(failure.State, failure.Message);
        return failure.Offset is not { } offset ? error
            : With(error, SqlFacts.Position, 1 + CodePoints(text.AsSpan(start..Math.Clamp(offset, start, text.Length))));
    }

    /// <summary>Returns the error with which a statement has ended; null for other exceptions.</summary>
    public static GeoError? OfFailure(Exception failure, string text, int start = 0) =>
        failure is SqlException mistake ? Of(mistake, text, start) : (failure as StoreFailedException)?.Error;

    /// <summary>Lets the position in an error of a part count from the beginning of the whole text.</summary>
    public static GeoError InText(GeoError error, string text, int start) => Moved(error, CodePoints(text.AsSpan(..start)));

    /// <summary>Does the reverse of <see cref="InText"/>.</summary>
    public static GeoError InPart(GeoError error, string text, int start) => Moved(error, -CodePoints(text.AsSpan(..start)));

    /// <summary>Lets the number of the statement in an error of a part count from the beginning of the whole text.</summary>
    public static GeoError AmongParts(GeoError error, int first, int count) =>
        error.Facts?.GetValueOrDefault(SqlFacts.Statement) is { } number
            ? With(error, SqlFacts.Statement, first + int.Parse(number, CultureInfo.InvariantCulture))
            : error.Code == Code && count == 1 ? With(error, SqlFacts.Statement, first + 1) : error;

    /// <summary>Adds which statement of a part has caused an error, from 0.</summary>
    public static GeoError InStatement(GeoError error, int index) => With(error, SqlFacts.Statement, index + 1);

    /// <summary>Adds that earlier statements have taken effect. Then no error may say that the request was not executed.</summary>
    public static GeoError After(int completed, GeoError error)
    {
        if (completed == 0)
        {
            return error;
        }

        var told = With(WithState(error), SqlFacts.Completed, completed) with
        {
            Detail = $"{error.Detail}; the changes of the first {(completed == 1 ? "statement" : $"{completed} statements")} stay",
        };
        return error.Kind is >= GeoErrorKind.Overloaded or GeoErrorKind.Conflict
            ? told with { Kind = GeoErrorKind.OutcomeUnknown, Code = RequestState.UnknownOutcome.Code }
            : told;
    }

    public static GeoError AsRecorded(GeoError error) => With(error, SqlFacts.Recorded, "true");

    /// <summary>Adds the SQLSTATE to an error of the store, which keeps its kind and code.</summary>
    public static GeoError WithState(GeoError error) =>
        error.Facts?.ContainsKey(SqlFacts.State) == true ? error : With(error, SqlFacts.State, StateOf(error));

    private static GeoError Moved(GeoError error, int by) => error.Facts?.GetValueOrDefault(SqlFacts.Position) is { } position
        ? With(error, SqlFacts.Position, int.Parse(position, CultureInfo.InvariantCulture) + by)
        : error;

    private static int CodePoints(ReadOnlySpan<char> text)
    {
        var count = text.Length;
        foreach (var unit in text)
        {
            count -= char.IsLowSurrogate(unit) ? 1 : 0;
        }

        return count;
    }

    private static GeoError With(GeoError error, string fact, int value) => With(error, fact, value.ToString(CultureInfo.InvariantCulture));

    private static string StateOf(GeoError error) => error.Kind switch
    {
        _ when error.Code == StoreRight.RefusalCode => SqlStates.InsufficientPrivilege,
        GeoErrorKind.NotFound => error.Code == "database-not-found" ? SqlStates.InvalidCatalogName : SqlStates.UndefinedTable,
        GeoErrorKind.DeadlineExceeded => SqlStates.QueryCanceled,
        GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.TooFresh => SqlStates.CannotConnectNow,
        GeoErrorKind.OutcomeUnknown or GeoErrorKind.IdempotencyInFlight => SqlStates.OutcomeUnknown,
        GeoErrorKind.Conflict => SqlStates.SerializationFailure,
        GeoErrorKind.Overloaded => SqlStates.InsufficientResources,
        GeoErrorKind.StorageFull => SqlStates.DiskFull,
        GeoErrorKind.TooLarge => SqlStates.LimitExceeded,
        GeoErrorKind.TooOld => SqlStates.SnapshotTooOld,
        _ => SqlStates.InvalidParameterValue,
    };
}
