namespace OrleansGeo.Sql;

/// <summary>Converts the errors with which the catalog refuses the changes of a statement.</summary>
internal static class DdlErrors
{
    /// <summary>True if the catalog has refused a step, so that a repetition would fail too.</summary>
    public static bool IsRefusal(GeoError error) =>
        error.Kind is GeoErrorKind.Unprocessable or GeoErrorKind.AlreadyExists or GeoErrorKind.NotFound;

    /// <summary>Returns the error of a statement for a refusal.</summary>
    public static SqlException Of(GeoError refusal, int offset) => new(StateOf(refusal), refusal.Detail, offset);

    /// <summary>Returns the error of a statement that may still take effect, or has done so in part.</summary>
    public static StoreFailedException Unknown(string detail, string? operation = null)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, SqlStates.OutcomeUnknown);
        return new(new(
            GeoErrorKind.OutcomeUnknown, "outcome-unknown", detail, RetryAfterMs: 100,
            Facts: operation is null ? facts : facts.Add("operation", operation)));
    }

    // Most mistakes are found while planning. The store finds those about regions, and those that a concurrent change has caused.
    private static string StateOf(GeoError error) => error.Facts?.GetValueOrDefault(SqlFacts.State) ?? error.Code switch
    {
        "database-exists" => SqlStates.DuplicateDatabase,
        "database-not-found" => SqlStates.InvalidCatalogName,
        "table-exists" or "index-exists" => SqlStates.DuplicateTable,
        "table-not-found" => SqlStates.UndefinedTable,
        "column-exists" or "duplicate-column" => SqlStates.DuplicateColumn,
        "column-not-found" or "unknown-column" => SqlStates.UndefinedColumn,
        "unknown-region" or "region-not-in-database" => SqlStates.UndefinedObject,
        "bad-name" => SqlStates.InvalidName,
        "table-busy" or "database-in-use" => SqlStates.ObjectInUse,
        "column-in-use" or "rows-would-move" or "region-in-key" or "region-column-stays" => SqlStates.FeatureNotSupported,
        "region-has-rows" or "region-in-rule" or "region-is-home" or "region-in-failover" or "region-is-primary" or "region-is-secondary"
            or "region-in-super-region" => SqlStates.DependentObjects,
        _ => error.Kind switch
        {
            GeoErrorKind.AlreadyExists => SqlStates.DuplicateObject,
            GeoErrorKind.NotFound => SqlStates.UndefinedObject,
            _ => SqlStates.InvalidParameterValue,
        },
    };
}
