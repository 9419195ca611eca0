namespace OrleansGeo.WebConsole;

/// <summary>The addresses of the pages of databases and tables.</summary>
internal static class Links
{
    public static string Of(string database) => $"#/tables/{Uri.EscapeDataString(database)}";

    public static string Of(string database, string table) => $"{Of(database)}/{Uri.EscapeDataString(table)}";
}
