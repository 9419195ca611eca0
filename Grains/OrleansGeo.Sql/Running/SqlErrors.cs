using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>The store could not do what a query needs.</summary>
internal sealed class StoreFailedException(GeoError error) : Exception(error.Detail)
{
    public GeoError Error => error;
}

/// <summary>Gives each error of a statement its SQLSTATE.</summary>
internal static class SqlErrors
{
    /// <summary>Converts an error in a text.</summary>
    public static GeoError Of(SqlException failure, string text)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.State, failure.State);
        if (failure.Offset is { } offset)
        {
            var before = text[..Math.Min(offset, text.Length)];
            var position = 1 + before.Length - before.Count(char.IsLowSurrogate);
            facts = facts.Add(SqlFacts.Position, position.ToString(CultureInfo.InvariantCulture));
        }

        var kind = failure.State is SqlStates.OutOfMemory or SqlStates.LimitExceeded ? GeoErrorKind.TooLarge : GeoErrorKind.Unprocessable;
        return new(kind, "sql-error", failure.Message, "sql", Facts: facts);
    }

    /// <summary>Adds the SQLSTATE to an error of the store, which keeps its kind and code.</summary>
    public static GeoError WithState(GeoError error) => error.Facts?.ContainsKey(SqlFacts.State) == true ? error
        : error with { Facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).Add(SqlFacts.State, StateOf(error)) };

    private static string StateOf(GeoError error) => error.Kind switch
    {
        GeoErrorKind.NotFound => error.Code == "database-not-found" ? SqlStates.InvalidCatalogName : SqlStates.UndefinedTable,
        GeoErrorKind.DeadlineExceeded => SqlStates.QueryCanceled,
        GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.TooFresh => SqlStates.CannotConnectNow,
        GeoErrorKind.Overloaded => SqlStates.InsufficientResources,
        GeoErrorKind.TooLarge => SqlStates.LimitExceeded,
        GeoErrorKind.TooOld => SqlStates.SnapshotTooOld,
        _ => SqlStates.InvalidParameterValue,
    };
}
