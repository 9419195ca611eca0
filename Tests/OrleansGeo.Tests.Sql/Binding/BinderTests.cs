using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Binding;

/// <summary>Tests offsets, parameters, and the rules that PostgreSQL does not have. Transcripts cannot cover these.</summary>
public sealed class BinderTests
{
    [Theory]
    [InlineData("SELECT * FROM §missing", "42P01")]
    [InlineData("SELECT id, §nmae FROM orders", "42703")]
    [InlineData("SELECT §o.nmae FROM orders o", "42703")]
    [InlineData("SELECT §x.id FROM orders o", "42P01")]
    [InlineData("SELECT §id FROM orders a, orders b", "42702")]
    [InlineData("SELECT * FROM orders a JOIN orders b USING (§x)", "42703")]
    [InlineData("SELECT id §|| 1 FROM orders", "42883")]
    [InlineData("SELECT 1 + §nothing(1)", "42883")]
    [InlineData("SELECT * FROM §generate_series(true, 1)", "42883")]
    [InlineData("SELECT §'x'::int", "22P02")]
    [InlineData("SELECT 1::§nothing", "42704")]
    [InlineData("SELECT 1 FROM orders WHERE true AND §id", "42804")]
    [InlineData("SELECT max(total), 1 + §total FROM orders", "42803")]
    [InlineData("SELECT (SELECT 1 + §total) FROM orders HAVING true", "42803")]
    [InlineData("SELECT sum(1 + §count(*)) FROM orders", "42803")]
    [InlineData("SELECT id FROM orders ORDER BY 1, §2", "42P10")]
    [InlineData("SELECT 1 UNION §SELECT 1, 2", "42601")]
    [InlineData("SELECT §$1", "42P02")]
    [InlineData("SELECT §xmax FROM orders", "0A000")]
    [InlineData("SELECT (SELECT 1 FROM orders AS OF SYSTEM TIME §'-1s')", "0A000")]
    [InlineData("SELECT §\"createdat\" FROM \"Users\"", "42703")]
    [InlineData("SELECT * FROM §\"users\"", "42P01")]
    [InlineData("SELECT §twin FROM \"Users\"", "42702")]
    [InlineData("SELECT * FROM §Users", "42P01")]
    [InlineData("INSERT INTO orders (id, §totl) VALUES (1, 2)", "42703")]
    [InlineData("INSERT INTO orders VALUES (1, 2), (2, §'x')", "22P02")]
    [InlineData("INSERT INTO orders SELECT 1, §true", "42804")]
    [InlineData("INSERT INTO orders VALUES (1) §ON CONFLICT (total) DO NOTHING", "42P10")]
    [InlineData("UPDATE orders SET total = 1, §total = 2", "42601")]
    [InlineData("SELECT nextval(§'orders_id_seq')", "42P01")]
    public void An_error_has_the_offset_of_its_cause(string marked, string state)
    {
        var error = Assert.Throws<SqlException>(() => Bind(marked.Replace("§", "")));

        Assert.Equal((state, marked.IndexOf('§')), (error.State, error.Offset));
    }

    [Theory]
    [InlineData("SELECT createdAt, u.createdAt, u.ID FROM \"Users\" u", "createdAt date, createdAt date, Id integer")]
    [InlineData("SELECT createdAt FROM \"Users\" a JOIN \"Users\" b USING (createdAt)", "createdAt date")]
    [InlineData("SELECT DISTINCT createdAt FROM \"Users\" GROUP BY createdAt ORDER BY createdAt", "createdAt date")]
    [InlineData("SELECT createdAt FROM \"Users\" UNION SELECT NULL ORDER BY createdAt", "createdAt date")]
    [InlineData("SELECT id FROM \"Users\", orders", "id bigint")]
    [InlineData("SELECT (SELECT id FROM \"Users\") FROM orders", "id bigint")]
    public void A_column_that_matches_nothing_takes_another_case(string text, string columns) =>
        Assert.Equal(columns, Describe(Bind(text)));

    [Fact]
    public void A_parameter_without_a_type_takes_that_of_its_use()
    {
        var context = new EvaluationContext { Parameters = [SqlValue.Int64(1), SqlValue.Text("2"), SqlValue.Null] };
        SqlType[] types = [SqlType.SmallInt, SqlType.Unknown, SqlType.Unknown];

        var query = Binder.Bind(Parse("SELECT $1 a, $2 + id b, $3 c FROM orders ORDER BY $1 LIMIT $2"), new Tables(), types, context);

        Assert.Equal("a smallint, b bigint, c text", Describe(query));
    }

    [Theory]
    [InlineData("now() - interval '5 seconds'", null)]
    [InlineData("id", "42703")]
    [InlineData("(SELECT now())", "0A000")]
    [InlineData("max(now())", "42803")]
    public void The_system_time_cannot_depend_on_rows(string time, string? state)
    {
        var syntax = Parse($"SELECT id FROM orders AS OF SYSTEM TIME {time}").AsOfSystemTime!;

        var error = Record.Exception(() => Assert.Equal(SqlType.TimestampTz, Binder.BindAsOfSystemTime(syntax, [], new()).Type));

        Assert.Equal(state, ((SqlException?)error)?.State);
    }

    private static QueryStatement Parse(string text) => (QueryStatement)SqlParser.Parse(text)[0];

    private static BoundQuery Bind(string text) => Binder.Bind(Parse(text), new Tables(), [], new());

    private static string Describe(BoundQuery query) => string.Join(", ", query.Columns.Select(column => $"{column.Name} {column.Type}"));

    private sealed class Tables : ISqlCatalog
    {
        private readonly SqlTable[] _tables =
        [
            Table("orders", ("id", SqlType.BigInt), ("total", SqlType.Numeric)),
            Table("Users", ("Id", SqlType.Integer), ("createdAt", SqlType.Date), ("Twin", SqlType.Text), ("tWin", SqlType.Text)),
        ];

        public SqlTable? FindTable(string name) => Array.Find(_tables, table => table.Name == name);

        private static SqlTable Table(string name, params (string Name, SqlType Type)[] columns) =>
            new(name, [.. columns.Select(column => new SqlColumn(column.Name, column.Type, IsNullable: false))], [0], []);
    }
}
