using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Fires the triggers of one statement. It keeps the AFTER triggers until its sink has all changes.</summary>
internal interface ITriggerHost
{
    /// <summary>Called before a write reads its first row.</summary>
    ValueTask BeginAsync(TriggeredWrite write, PendingChanges changes);

    /// <summary>Returns the value of a call for one row.</summary>
    ValueTask<SqlValue> CallAsync(TriggerCall call, SqlValue[] arguments, PendingChanges changes);

    /// <summary>Called after the last row of a write.</summary>
    ValueTask EndAsync(TriggeredWrite write, PendingChanges changes);
}
