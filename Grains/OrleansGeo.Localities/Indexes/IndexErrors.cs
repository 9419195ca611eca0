using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>Errors of requests that name or violate an index.</summary>
internal static class IndexErrors
{
    /// <summary>The table has no index with this name.</summary>
    public static GeoError NoIndex(TableDescriptor table, string name) => new(
        GeoErrorKind.Unprocessable,
        "unknown-index",
        table.Spec.Indexes.IsEmpty
            ? $"{table.Spec.Name} has no indexes"
            : $"{table.Spec.Name} has no index {DatumText.Quote(name)}; it has "
                + string.Join(", ", table.Spec.Indexes.Select(one => one.Name)),
        "index");

    /// <summary>A scan names an index that lacks some rows, or whose values are not those of columns.</summary>
    public static GeoError OnlyForSql(IndexSpec index) => new(
        GeoErrorKind.Unprocessable,
        "index-needs-sql",
        $"the index {index.Name} {(index.Predicate is null ? "has an expression" : "is partial")}, so only queries of SQL can use it",
        "index");

    /// <summary>Another row has the same values in a unique index.</summary>
    /// <param name="table">The table.</param>
    /// <param name="index">The index's id.</param>
    public static GeoError Violation(TableDescriptor table, long index)
    {
        // The refusal may have been recorded before the index was dropped.
        var spec = RowLayout.Of(table).Indexes.FirstOrDefault(one => one.State.Id == index)?.Spec;
        return new GeoError(
            GeoErrorKind.AlreadyExists,
            "unique-violation",
            spec is null
                ? $"another row of {table.Spec.Name} had the same values in a unique index that has since been dropped"
                : $"the index {spec.Name} of {table.Spec.Name} is unique, and another row has the same {string.Join(", ", spec.Columns)}",
            spec is { Columns: [var only] } && !IndexSpec.IsExpression(only) ? only : null,
            Facts: spec is null ? null : ImmutableSortedDictionary<string, string>.Empty.Add("index", spec.Name))
            .WithState(SqlStates.UniqueViolation, table, constraint: spec?.Name);
    }
}
