using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>Errors of transactions that could not get a row lock.</summary>
internal static class LockErrors
{
    private const string DeadlockCode = "deadlock";
    private const string UnavailableCode = "lock-not-available";

    public static bool IsDeadlock(GeoError? error) => error is { Code: DeadlockCode };

    public static bool IsUnavailable(GeoError? error) => error is { Code: UnavailableCode };

    public static GeoError Deadlock(SystemView view, Key key) => Make(
        GeoErrorKind.Conflict, DeadlockCode, SqlStates.Deadlock, view, key,
        row => $"deadlock detected while waiting for {row}; roll the transaction back, and begin it again");

    public static GeoError Lost(SystemView view, Key key)
    {
        var table = TableOf(view, key);
        var conflict = OpenTransactionErrors.Conflict($"the lock on {Describe(table)} was lost, and another transaction may have taken it");
        return table is null ? conflict : conflict with { Facts = ImmutableSortedDictionary<string, string>.Empty.Add("table", table) };
    }

    public static GeoError FollowedFailure(SystemView view, Key key) => OpenTransactionErrors.Conflict(
        $"the transaction has changed {Describe(TableOf(view, key))} after another one, whose commit has then failed");

    public static GeoError NotFree(SystemView view, Key key) => Make(
        GeoErrorKind.Unprocessable, UnavailableCode, SqlStates.LockNotAvailable, view, key, row => $"could not obtain lock on {row}");

    public static GeoError TimedOut(SystemView view, Key key) => Make(
        GeoErrorKind.Unprocessable, UnavailableCode, SqlStates.LockNotAvailable, view, key,
        row => $"canceling statement due to lock timeout while waiting for {row}");

    public static GeoError TableDeadlock(string table) => Make(
        GeoErrorKind.Conflict, DeadlockCode, SqlStates.Deadlock, table,
        $"deadlock detected while waiting for relation \"{table}\"; roll the transaction back, and begin it again");

    public static GeoError TableTimedOut(string table) => Make(
        GeoErrorKind.Unprocessable, UnavailableCode, SqlStates.LockNotAvailable, table,
        $"canceling statement due to lock timeout while waiting for relation \"{table}\"");

    public static GeoError AdvisoryDeadlock(AdvisoryId id) =>
        Make(GeoErrorKind.Conflict, DeadlockCode, SqlStates.Deadlock, null, $"deadlock detected while waiting for the advisory lock {id}");

    public static GeoError AdvisoryTimedOut(AdvisoryId id) => Make(
        GeoErrorKind.Unprocessable, UnavailableCode, SqlStates.LockNotAvailable, null,
        $"canceling statement due to lock timeout while waiting for the advisory lock {id}");

    public static GeoError Deadline(SystemView view, Key key) => GatewayServices.Deadline(
        $"the request ended while it waited for the lock on {Describe(TableOf(view, key))}; nothing was written");

    private static GeoError Make(GeoErrorKind kind, string code, string state, SystemView view, Key key, Func<string, string> message) =>
        Make(kind, code, state, TableOf(view, key), message(Describe(TableOf(view, key))));

    private static GeoError Make(GeoErrorKind kind, string code, string state, string? table, string message)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, state);
        return new(kind, code, message, Facts: table is null ? facts : facts.Add(SqlFacts.Table, table));
    }

    private static string? TableOf(SystemView view, Key key) => view.TableOf(TableKeys.TableOf(key.Span))?.Info.Spec.Name;

    private static string Describe(string? table) => table is null ? "a row" : $"row in relation \"{table}\"";
}
