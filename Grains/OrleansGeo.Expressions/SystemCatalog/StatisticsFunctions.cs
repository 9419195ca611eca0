using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>The functions for the sizes of relations and databases, and that of pg_stat_statements.</summary>
internal static class StatisticsFunctions
{
    public const string RelationSize = "pg_relation_size";
    public const string TableSize = "pg_table_size";
    public const string IndexesSize = "pg_indexes_size";
    public const string TotalRelationSize = "pg_total_relation_size";
    public const string DatabaseSize = "pg_database_size";
    public const string Reset = "pg_stat_statements_reset";

    private static readonly string[] s_units = ["kB", "MB", "GB", "TB", "PB"];

    /// <summary>True for the name of one of these that the gateway computes.</summary>
    public static bool Has(string name) => name is RelationSize or TableSize or IndexesSize or TotalRelationSize or DatabaseSize or Reset;

    public static void AddTo(FunctionCatalog catalog)
    {
        foreach (var name in (string[])[RelationSize, TableSize, IndexesSize, TotalRelationSize])
        {
            AddSize(name, SqlType.RegClass);
        }

        AddSize(DatabaseSize, SqlType.Identifier);
        AddSize(DatabaseSize, SqlType.Oid);
        ImmutableArray<SqlType> ids = [SqlType.Oid, SqlType.Oid, SqlType.BigInt];
        for (var count = 0; count <= ids.Length; count++)
        {
            catalog.Add(new GatewayFunction(Reset, ids[..count], SqlType.Void, hasEffects: true));
        }

        catalog.Add("pg_size_pretty", SqlType.BigInt, SqlType.Text, bytes => SqlValue.Text(Format(new(bytes.AsInt64, 0))));
        catalog.Add("pg_size_pretty", SqlType.Numeric, SqlType.Text, bytes => SqlValue.Text(Format(bytes.AsNumeric)));

        void AddSize(string name, SqlType parameter) =>
            catalog.Add(new GatewayFunction(name, [parameter], SqlType.BigInt, hasEffects: false, FunctionTraits.ReadsDefinitions));
    }

    // The next unit begins at 10,240 of the former one.
    private static string Format(Numeric bytes)
    {
        const long Limit = 10 << 10;
        if (!bytes.IsFinite)
        {
            return $"{bytes} {s_units[^1]}";
        }

        var whole = bytes.Unscaled / Numeric.PowerOfTen(bytes.Scale);
        var (unit, halves) = (0, whole / 512);
        for (; unit < s_units.Length - 1 && BigInteger.Abs(halves) >= (2 * Limit) - 1; unit++)
        {
            halves /= 1_024;
        }

        return BigInteger.Abs(whole) < Limit ? $"{bytes} bytes" : $"{new Numeric((halves + halves.Sign) / 2, 0)} {s_units[unit]}";
    }
}
