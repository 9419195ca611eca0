using System.Globalization;

namespace OrleansGeo;

/// <summary>The names of tables that a restore or copy is still filling. Users can only describe and drop such a table. Pure.</summary>
internal static class UnfinishedTables
{
    // A name of a user with this prefix is stored in quotes.
    private const string Prefix = QualifiedNames.UnfinishedPrefix;

    /// <summary>Returns the name that a table has until its restore is complete.</summary>
    public static string Name(string operation, int position) => $"{Prefix}{operation}-{position + 1}";

    /// <summary>True also for the <see cref="AdvisoryTable"/>, which must be hidden in the same places.</summary>
    public static bool IsName(string table) =>
        (table is ['_', ..] && table.StartsWith(Prefix, StringComparison.Ordinal)) || AdvisoryTable.IsName(table);

    /// <summary>Returns the arguments of <see cref="Name"/>; null for the name of any other table.</summary>
    public static (string Operation, int Position)? Parse(string table) =>
        IsName(table) && table.LastIndexOf('-') is var dash && dash > Prefix.Length
        && int.TryParse(table.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? (table[Prefix.Length..dash], number - 1) : null;

    /// <summary>True also for a temporary table. Lists, backups and feeds leave all these out.</summary>
    public static bool IsUnlisted(string table) => IsName(table) || TemporaryNames.IsTable(table);

    /// <summary>Returns null when a request may use a table with this name.</summary>
    public static GeoError? Check(TableRef name) => TemporaryNames.IsTable(name.Table) ? Temporary(name) : !IsName(name.Table) ? null : new(
        GeoErrorKind.Unprocessable, "table-unfinished",
        AdvisoryTable.IsName(name.Table) ? $"the table {name.Table} has the advisory locks of its database, and no request can use it"
            : $"the name {name.Table} belongs to a restore or copy; the table can be used when it has its own name",
        "table");

    private static GeoError Temporary(TableRef name) => new(
        GeoErrorKind.NotFound, "table-not-found", $"{name.Table} is the name of a temporary table, which only its connection can use",
        "table");
}
