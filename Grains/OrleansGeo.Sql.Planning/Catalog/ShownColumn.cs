namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The column of a table or view that a column of a result shows. Closed.</summary>
internal abstract record ShownColumn
{
    private ShownColumn() { }

    public sealed record Stored(SqlTable Table, int Position) : ShownColumn;

    public sealed record OfSystem(SystemTable Table, int Position) : ShownColumn;
}
