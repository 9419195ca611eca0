namespace OrleansGeo.Sql;

/// <summary>Prints parts of the definition of a table as SQL.</summary>
internal static class TablePrinter
{
    public static string RuleOf(RegionRule rule, TableSpec table) =>
        throw SqlException.Unsupported($"the {rule.Cases.Length} computed regions of {table.Name}");
}
