namespace OrleansGeo.Sql.Execution;

internal static class DataErrors
{
    /// <summary>
    /// Tells if the values of one row caused the error, because they are wrong or not supported. Operators work ahead in batches, so they
    /// hold such an error back until the row is needed. Errors of limits and of the row source end the statement at once.
    /// </summary>
    public static bool IsCausedByRow(this SqlException error) => error.State is ['2', '1' or '2', ..] or SqlStates.FeatureNotSupported;
}
