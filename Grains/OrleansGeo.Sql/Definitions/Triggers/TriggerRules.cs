using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Tests that the clauses of a CREATE TRIGGER fit each other, and its table or view. Pure.</summary>
internal static class TriggerRules
{
    /// <summary>Fails with a <see cref="SqlException"/> unless they do.</summary>
    public static void Check(CreateTriggerStatement create, bool isOnView)
    {
        var truncates = create.Events.Contains(TriggerEvent.Truncate);
        if (isOnView ? truncates || (create.IsForRows && !create.IsInstead) || !create.Transitions.IsEmpty : create.IsInstead)
        {
            var rule = isOnView ? "is a view, whose triggers for rows are INSTEAD OF INSERT, UPDATE or DELETE, without transition tables"
                : "is a table, and only a view can have an INSTEAD OF trigger";
            throw new SqlException(SqlStates.WrongObjectType, $"\"{create.Table.Name.Text}\" {rule}", create.Table.Offset);
        }

        var unsupported = create switch
        {
            { IsForRows: true } when truncates => "a trigger for each row of a TRUNCATE",
            { IsForRows: false, IsInstead: true } => "an INSTEAD OF trigger for statements",
            { IsInstead: true } and ({ Condition: not null } or { Columns.IsEmpty: false }) => "WHEN or UPDATE OF in an INSTEAD OF trigger",
            { Transitions.IsEmpty: false, IsBefore: false } when truncates || create.Events.Length > 1 || !create.Columns.IsEmpty =>
                "a transition table for TRUNCATE, for several events or for UPDATE OF",
            _ => null,
        };
        if (unsupported is not null)
        {
            throw SqlException.Unsupported(unsupported, create.Offset);
        }

        if (MistakeOfTransitions(create) is { } mistake)
        {
            throw new SqlException(SqlStates.InvalidObjectDefinition, mistake, create.Transitions[0].Name.Offset);
        }
    }

    private static string? MistakeOfTransitions(CreateTriggerStatement create) => create.Transitions switch
    {
        [] => null,
        _ when create.IsBefore => "only an AFTER trigger can have transition tables",
        var all when all.Any(one => create.Events[0] == (one.IsNew ? TriggerEvent.Delete : TriggerEvent.Insert)) =>
            "an INSERT trigger has no OLD TABLE, and a DELETE trigger has no NEW TABLE",
        var all when all.DistinctBy(static one => one.IsNew).DistinctBy(static one => one.Name.Text).Count() < all.Length =>
            "a trigger can have one OLD TABLE and one NEW TABLE, with different names",
        _ => null,
    };
}
