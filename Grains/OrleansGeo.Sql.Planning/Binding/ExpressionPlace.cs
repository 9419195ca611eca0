using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The kinds of expressions in the definition of a table.</summary>
internal enum PlaceKind
{
    Check,
    Default,
    Generated,
    IndexPart,
    IndexPredicate,

    /// <summary>The USING of a new type.</summary>
    Conversion,
}

/// <summary>The place of an expression in the definition of a table. The id of each column in its tree is the position here.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Table">The stored name of the table.</param>
/// <param name="Columns">The columns that it can read.</param>
/// <param name="Target">The type of the column that gets its value, or null.</param>
internal sealed record ExpressionPlace(PlaceKind Kind, string Table, IReadOnlyList<SqlColumn> Columns, SqlType? Target = null)
{
    /// <summary>The place in a message.</summary>
    public string Name => Kind switch
    {
        PlaceKind.Check => "check constraint",
        PlaceKind.Default => "DEFAULT expression",
        PlaceKind.Generated => "column generation expression",
        PlaceKind.IndexPart => "index expression",
        PlaceKind.IndexPredicate => "index predicate",
        _ => "transform expression",
    };

    public bool IsOfIndex => Kind is PlaceKind.IndexPart or PlaceKind.IndexPredicate;

    public static ExpressionPlace OfDefault(SqlType type) => new(PlaceKind.Default, Table: "", [], type);
}
