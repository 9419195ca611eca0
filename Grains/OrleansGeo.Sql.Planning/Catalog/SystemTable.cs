namespace OrleansGeo.Sql.Planning.Catalog;

internal enum SystemColumnRole
{
    Plain,

    /// <summary>The oid of a table, index or sequence. It is never 0.</summary>
    Relation,

    /// <summary>The relation of a composite type. There are no such types, so it is always 0.</summary>
    CompositeRelation,
}

internal sealed record SystemColumn(string Name, SqlType Type, SystemColumnRole Role);

/// <summary>A table of pg_catalog or information_schema. Each execution computes its rows, so a plan has none.</summary>
/// <param name="ShowsDefinitions">Whether its rows change with the definitions of tables or databases.</param>
/// <param name="Read">Returns the rows, with the columns at some positions.</param>
internal sealed record SystemTable(
    long Oid, string Schema, string Name, ImmutableArray<SystemColumn> Columns, bool ShowsDefinitions,
    Func<EvaluationContext, ImmutableArray<int>, IEnumerable<SqlValue[]>> Read)
{
    /// <summary>
    /// Tells whether a query of some tables needs the newest definitions. Drivers join the types with their schemas when they connect.
    /// The node answers such a query alone, because all types are in pg_catalog and have no comments.
    /// </summary>
    public static bool NeedDefinitions(SystemTable[] tables) =>
        tables.Any(table => table.ShowsDefinitions
            && (table.Name is not ("pg_namespace" or "pg_description") || tables.All(other => other.Name != "pg_type")));
}
