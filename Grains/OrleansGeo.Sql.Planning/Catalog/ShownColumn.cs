namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The column of a table or view that a column of a result shows.</summary>
internal closed record ShownColumn
{
    public sealed record Stored(SqlTable Table, int Position) : ShownColumn;

    public sealed record OfSystem(SystemTable Table, int Position) : ShownColumn;
}
