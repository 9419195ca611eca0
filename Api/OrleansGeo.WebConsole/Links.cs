using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole;

/// <summary>The addresses of pages that have names in them.</summary>
internal static class Links
{
    public static string Of(string database) => $"#/tables/{Uri.EscapeDataString(database)}";

    public static string Of(string database, string table) => $"{Of(database)}/{Uri.EscapeDataString(table)}";

    /// <summary>Returns the page of a row with its followers.</summary>
    public static string OfTenant(TableInfo table, ImmutableArray<Datum> key) =>
        $"#/tenant/{Uri.EscapeDataString(table.Database)}/{Uri.EscapeDataString(table.Spec.Name)}?key=" + Uri.EscapeDataString(
            string.Join(',', key.Select(static value => $"'{DatumText.Format(value).Replace("'", "''", StringComparison.Ordinal)}'")));

    public static string OfObjects(string database) => $"#/objects/{Uri.EscapeDataString(database)}";

    public static string OfBackups(string location) => $"#/backups/{Uri.EscapeDataString(location)}";

    /// <summary>Returns the path of a location in the REST interface, or with a second name that of a backup.</summary>
    public static string OfBackupRequests(params string[] names) => $"/v1/backups/{string.Join('/', names.Select(Uri.EscapeDataString))}";
}
