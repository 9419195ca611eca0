using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>Adds a locality to a statement that creates a table in PostgreSQL. The columns that <c>*</c> shows stay the same.</summary>
internal static class TableLocalities
{
    public const string Regional = "regional";
    public const string Global = "global";

    /// <summary>A hidden column has the region of the node that inserted the row.</summary>
    public const string ByRow = "by row";

    /// <summary>The visible column region places the row.</summary>
    public const string ByColumn = "by column";

    /// <summary>A hidden column is computed from another one.</summary>
    public const string Computed = "computed";

    /// <summary>Each table has any locality.</summary>
    public const string Mixed = "mixed";

    /// <summary>A table is created by row, and later follows its <see cref="TenantParents"/>. It is not among <see cref="All"/>.</summary>
    public const string Following = "following";

    public static ImmutableArray<string> All { get; } = [Regional, Global, ByRow, ByColumn, Computed, Mixed];

    /// <summary>Returns the statement that creates a table.</summary>
    /// <param name="random">The source of the choices.</param>
    /// <param name="locality">One of <see cref="All"/>.</param>
    /// <param name="table">The name, and the text between the parentheses.</param>
    /// <param name="rule">The column from which a region is computed, and values that it can have; null to compute none.</param>
    public static string CreateTable(Prng random, string locality, (string Name, string Body) table, (string Column, string[] Values)? rule)
    {
        var start = $"CREATE TABLE {table.Name} ({table.Body}";
        return (locality == Mixed ? random.Pick(All) : locality) switch
        {
            Regional => $"{start})",
            Global => $"{start}) LOCALITY GLOBAL",
            ByColumn when table.Body.Contains("region text") => $"{start}) LOCALITY REGIONAL BY ROW AS region",
            Computed when rule is var (column, values) => $"{start}, home crdb_internal_region NOT VISIBLE AS (CASE "
                + $"WHEN {Test(column, values)} THEN 'europe-west1' WHEN {Test(column, values)} THEN 'us-west1' ELSE 'us-east1' END) STORED"
                + ") LOCALITY REGIONAL BY ROW AS home",
            ByRow or ByColumn or Computed or Following => $"{start}) LOCALITY REGIONAL BY ROW",
            _ => $"{start}) LOCALITY REGIONAL IN \"europe-west1\"",
        };

        string Test(string column, string[] values) => $"{column} IN ({random.Several(3, () => RandomTable.Literal(random.Pick(values)))})";
    }
}
