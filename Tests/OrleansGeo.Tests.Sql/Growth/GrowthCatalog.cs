using System.Globalization;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Growth;

/// <summary>
/// Tables with indexes and statistics, and without rows. A number in a name chooses a member of a family: <c>wide25</c> has 25 columns,
/// the view <c>chain3</c> reads <c>chain2</c>, and the view <c>twice3</c> reads <c>twice2</c> two times.
/// </summary>
internal sealed class GrowthCatalog : NoPlanFacts, ISqlCatalog
{
    private const int SampledRows = 64;

    private readonly Dictionary<string, SqlTable?> _tables = [];
    private readonly Dictionary<string, TableStatistics> _statistics = [];

    public SqlTable? FindTable(string name) => _tables.TryGetValue(name, out var table) ? table : _tables[name] = Create(name);

    public override TableStatistics StatisticsOf(SqlTable table) =>
        _statistics.GetValueOrDefault(table.Name) ?? (_statistics[table.Name] = Sample(table));

    /// <summary>Parses, binds and plans a text. Its parameters have no declared type, and the plan holds for all their values.</summary>
    public PreparedQuery[] Plan(string text)
    {
        var types = Enumerable.Repeat(SqlType.Unknown, text.Count(static one => one == '$')).ToArray();
        var context = new EvaluationContext { ParameterCasts = new(types.Length) };
        return [.. SqlParser.Parse(text).Select(statement => new PreparedQuery(statement, this, types, context, new() { Facts = this }))];
    }

    private static SqlTable? Create(string name)
    {
        var digits = name.AsSpan().IndexOfAnyInRange('0', '9');
        var n = digits < 0 ? 0 : int.Parse(name[digits..], CultureInfo.InvariantCulture);
        return (digits < 0 ? name : name[..digits]) switch
        {
            "t" => new(
                name, [Number("a"), Number("b"), Number("c"), Number("d"), new("s", SqlType.Text, IsNullable: true)], [0, 1],
                [Index("t_c", 2), Index("t_d", 3, 2), Index("t_s", 4), Index("t_partial", 1) with { Predicate = IsPositive(3) }]),
            "wide" => new(name, [.. Enumerable.Range(0, n).Select(static i => Number($"c{i}"))], [0], [Index("wide_c1", 1)]),
            "chain" => View(name, n == 0 ? "SELECT a, c FROM t" : $"SELECT a, c + 1 FROM chain{n - 1} WHERE c <> {n}"),
            "twice" => View(name, n == 0 ? "SELECT a, c FROM t" : $"SELECT x.a, y.c FROM twice{n - 1} x JOIN twice{n - 1} y USING (a)"),
            _ => null,
        };
    }

    private static TableStatistics Sample(SqlTable table) => new(
        100_000,
        [
            .. Enumerable.Range(0, SampledRows).Select(SqlValue[] (row) =>
                [.. table.Columns.Select(column => column.Type.IsString ? SqlValue.Text($"{row}") : SqlValue.Int64(row))]),
        ]);

    private static SqlColumn Number(string name) => new(name, SqlType.Integer, IsNullable: name is not ("a" or "b" or "c0"));

    private static SqlIndex Index(string name, params int[] columns) => new(name, [.. columns.Select(c => new SqlIndexColumn(c))], false);

    private static SqlTable View(string name, string query) => new(name, [Number("a"), Number("c")], [], []) { View = new(query) };

    private static Comparison IsPositive(int column) =>
        new(ComparisonOperator.Greater, new ColumnRef(column, SqlType.Integer), new Constant(SqlValue.Int64(0), SqlType.Integer));
}
