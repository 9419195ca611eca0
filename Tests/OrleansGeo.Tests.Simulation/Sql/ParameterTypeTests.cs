using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>On a connection, a parameter without a declared type gets the one type that PostgreSQL gives to it.</summary>
public sealed class ParameterTypeTests
{
    private readonly ScenarioHost _host = new(880_031, syncMicros: 200);

    [Fact]
    public void A_parameter_has_one_type_that_keeps_its_value()
    {
        const string Merge = "MERGE INTO t USING (SELECT 1) s (k) ON id = k WHEN MATCHED";
        _host.Expect("ok CREATE TABLE t (id int PRIMARY KEY, big bigint, day date, at timestamp, code text, name varchar(9))");
        var session = new SqlClientSession(_host, 1);
        (string Types, string Sql)[] cases =
        [
            ("42P08", "INSERT INTO t (id, day, at) VALUES (1, $1, $1)"),
            ("42P08", "INSERT INTO t (id, code) VALUES ($1, $1)"),
            ("42P08", "INSERT INTO t (id, code) SELECT $1, $1"),
            ("42P08", "UPDATE t SET day = $1, at = $1"),
            ("42P08", "SELECT $1 FROM t WHERE id = $1"),
            ("23", "SELECT 1 UNION SELECT $1"),
            ("23", "SELECT $1 UNION SELECT 1 UNION SELECT $1 + $1"),
            ("25 25", "SELECT $1 UNION SELECT $2"),
            ("23 1082", "INSERT INTO t (id, day) SELECT $1, $2"),
            ("23", "WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT $1 FROM r) SELECT n FROM r"),
            ("1114", "UPDATE t SET day = $1 WHERE at = $1"),
            ("1082", "UPDATE t SET at = $1 RETURNING day = $1"),
            ("23", "SELECT CASE id WHEN $1 THEN $1 END FROM t"),
            ("1114", "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET at = $1 WHERE t.day < $1"),
            ("1114", $"{Merge} AND id = 1 THEN UPDATE SET at = $1 WHEN MATCHED AND day < $1 THEN DELETE"),
            ("1082", $"{Merge} THEN UPDATE SET at = $1 RETURNING merge_action(), day = $1"),
            ("16 20", $"{Merge} AND $1 THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, $2)"),

            // PostgreSQL refuses these too, but no value can change.
            ("23 25", "INSERT INTO t (id, big, code, name) VALUES ($1, $1, $2, $2)"),
        ];
        Assert.Equal(cases, cases.Select(one => (Describe(session, one.Sql), one.Sql)));

        // Without a description, the statements that PostgreSQL refuses get a type for each use.
        Assert.Equal("007", Run(session, "INSERT INTO t (id, code, at) VALUES ($1, $1, '2024-05-06') RETURNING code", "007"));
        const string Either = "SELECT count(*) FROM t WHERE id = 7 AND (day = $1 OR at = $1)";
        Assert.Equal("1", Run(session, Either, "2024-05-06 17:30"));
        Assert.Equal("1", Run(session, Either.Replace("id = 7", "true", StringComparison.Ordinal), "2024-05-06 17:30"));
        Assert.Equal("0", _host.Query(1, Either, null, Datum.FromString("2024-05-06 17:30")).Text());
    }

    private static string Run(SqlClientSession session, string sql, string value) =>
        session.Send(new SqlCommand(sql, [Datum.FromString(value)], [0])).ToString();

    private string Describe(SqlClientSession session, string sql)
    {
        var answer = _host.Ask(1, store => store.DescribeSqlAsync(SqlHost.Database, session.Session, sql, [], SqlHost.Patient, default));
        return answer.IsOk ? string.Join(' ', answer.Value.ParameterTypes) : answer.Error.Facts![SqlFacts.State];
    }
}
