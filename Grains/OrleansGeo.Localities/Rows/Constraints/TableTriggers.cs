namespace OrleansGeo.Localities;

/// <summary>
/// Tells which writes fire the triggers of a table. Its <see cref="CallingRules"/> count as a trigger of inserts and updates, because they
/// need the same way to SQL. Hot path: it allocates nothing. Pure.
/// </summary>
internal static class TableTriggers
{
    public static bool HasTriggersFor(this TableDescriptor table, TriggerEvent kind)
    {
        foreach (var trigger in table.Spec.Triggers)
        {
            if (trigger.IsFiredBy(kind))
            {
                return true;
            }
        }

        return kind is TriggerEvent.Insert or TriggerEvent.Update && RowLayout.Of(table).HasCallingRules;
    }

    /// <summary>Only the stored row tells whether a put or upsert is an insert or an update.</summary>
    public static bool HasTriggersFor(this TableDescriptor table, WriteKind kind) => kind switch
    {
        WriteKind.Insert => table.HasTriggersFor(TriggerEvent.Insert),
        WriteKind.Delete => table.HasTriggersFor(TriggerEvent.Delete),
        WriteKind.Put or WriteKind.Upsert => table.HasTriggersFor(TriggerEvent.Insert) || table.HasTriggersFor(TriggerEvent.Update),
        _ => table.HasTriggersFor(TriggerEvent.Update),
    };
}
