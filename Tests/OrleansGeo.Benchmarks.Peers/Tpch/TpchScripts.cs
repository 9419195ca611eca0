using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>The statements, which both systems get unchanged.</summary>
internal static class TpchScripts
{
    public static string[] Tables => Statements("tpch-tables.sql");

    /// <summary>The statements that follow the load.</summary>
    public static string[] Indexes => Statements("tpch-indexes.sql");

    /// <summary>Returns the 22 queries. Each orders its rows completely.</summary>
    public static string[] Queries(TpchOptions size) => Array.ConvertAll(
        Statements("tpch-queries.sql"),
        text => text.Replace(":suppliers", size.Suppliers.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));

    /// <summary>Writes the tables, the queries, and <c>load.sql</c>, which <c>psql</c> runs in the same folder.</summary>
    public static void WriteFiles(TpchOptions size, string folder)
    {
        var tables = new TpchData(size).Tables;
        foreach (var (name, lines) in tables)
        {
            File.WriteAllLines(Path.Combine(folder, $"{name}.tsv"), lines);
        }

        File.WriteAllLines(Path.Combine(folder, "load.sql"),
        [
            .. Tables.Select(static text => $"{text};"), .. tables.Select(static table => $@"\copy {table.Name} FROM {table.Name}.tsv"),
            .. Indexes.Select(static text => $"{text};"),
        ]);
        foreach (var (index, text) in Queries(size).Index())
        {
            File.WriteAllText(Path.Combine(folder, $"q{index + 1}.sql"), $"{text};\n");
        }
    }

    private static string[] Statements(string resource)
    {
        using var reader = new StreamReader(typeof(TpchScripts).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd().Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
