namespace OrleansGeo.Protocol;

/// <summary>Changes whether the foreign keys of a table are known to hold. No write depends on that. Pure.</summary>
internal static class ForeignKeyStates
{
    /// <summary>Returns a table in which some foreign keys are replaced.</summary>
    public static TableDescriptor Change(
        TableDescriptor table, Func<ForeignKeySpec, bool> isChosen, Func<ForeignKeySpec, ForeignKeySpec> change) =>
        With(table, table.Spec.ForeignKeys.Select(key => isChosen(key) ? change(key) : key));

    public static TableDescriptor With(TableDescriptor table, IEnumerable<ForeignKeySpec> keys) =>
        table with { Spec = table.Spec with { ForeignKeys = [.. keys] } };

    /// <summary>Returns a key that no operation tests.</summary>
    public static ForeignKeySpec Settled(ForeignKeySpec key, bool isValid) =>
        key with { Valid = isValid, Validation = null, IsTentative = false };

    /// <summary>
    /// Returns the next version of a table after writes were lost: some of its foreign keys are not valid, and their running tests end.
    /// Returns null if that changes nothing.
    /// </summary>
    public static TableDescriptor? AfterLoss(TableDescriptor table, Func<ForeignKeySpec, bool> isAffected)
    {
        return !table.Spec.ForeignKeys.Any(IsChosen) ? null
            : Change(table, IsChosen, static key => Settled(key, isValid: false)) with { SchemaVersion = table.SchemaVersion + 1 };

        bool IsChosen(ForeignKeySpec key) => (key.Valid || key.Validation is not null) && isAffected(key);
    }
}
