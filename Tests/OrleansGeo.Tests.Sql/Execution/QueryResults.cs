namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The rule by which the result of a generated query is compared with that of a reference.</summary>
internal static class QueryResults
{
    /// <summary>
    /// Tells if the reference has no opinion. PostgreSQL moves divisions past their protection, and refuses some full joins. It converts
    /// constants before a row reaches them, which can fail. A plain execution can be too slow.
    /// </summary>
    public static bool IsUndecided(List<string> expected) => ResultText.Fails(
        expected, SqlStates.DivisionByZero, SqlStates.FeatureNotSupported, SqlStates.NumericOutOfRange, SqlStates.QueryCanceled);

    public static bool Agree(List<string> expected, List<string> actual) => !ResultText.Fails(actual, SqlStates.DivisionByZero)
        && (IsUndecided(expected) || (expected.SequenceEqual(actual) && !ResultText.Fails(expected)));
}
