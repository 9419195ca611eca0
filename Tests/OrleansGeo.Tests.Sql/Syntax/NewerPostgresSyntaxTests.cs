using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Syntax;

/// <summary>Forms that PostgreSQL 18 accepts and its pg_dump writes. None of them is a syntax error.</summary>
public sealed class NewerPostgresSyntaxTests
{
    [Theory]
    [InlineData("CREATE TABLE t (a int, b int GENERATED ALWAYS AS ((a * 2)))", "STORED")]
    [InlineData("CREATE TABLE t (a int, b int GENERATED ALWAYS AS (a * 2) VIRTUAL NOT NULL)", "STORED")]
    [InlineData("ALTER TABLE t ADD b int GENERATED ALWAYS AS (a * 2)", "STORED")]
    [InlineData("CREATE TABLE t (a int CHECK (a > 0) NOT ENFORCED)", "leave out")]
    [InlineData("CREATE TABLE t (a int REFERENCES u NOT ENFORCED)", "leave out")]
    [InlineData("ALTER TABLE t ADD CONSTRAINT c CHECK ((a > 0)) NO INHERIT NOT ENFORCED", "leave out")]
    [InlineData("ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u(id) DEFERRABLE INITIALLY DEFERRED NOT ENFORCED", "leave out")]
    [InlineData("ALTER TABLE t ALTER CONSTRAINT c NOT ENFORCED", "leave out")]
    [InlineData("ALTER TABLE t ALTER CONSTRAINT c ENFORCED", "ENFORCED")]
    [InlineData("ALTER TABLE t ALTER CONSTRAINT c NO INHERIT", "INHERIT")]
    [InlineData("ALTER TABLE t ALTER CONSTRAINT c INHERIT", "INHERIT")]
    [InlineData("CREATE TABLE t (a int, CONSTRAINT c NOT NULL a)", "SET NOT NULL")]
    [InlineData("CREATE TABLE t (a int, NOT NULL a NO INHERIT)", "SET NOT NULL")]
    [InlineData("ALTER TABLE t ADD CONSTRAINT c NOT NULL a NOT VALID", "SET NOT NULL")]
    [InlineData("ALTER TABLE ONLY t ADD CONSTRAINT k PRIMARY KEY (id, p WITHOUT OVERLAPS)", "WITHOUT OVERLAPS")]
    [InlineData("ALTER TABLE ONLY t ADD FOREIGN KEY (id, PERIOD p) REFERENCES u(id, PERIOD p)", "PERIOD")]
    [InlineData("ALTER DEFAULT PRIVILEGES FOR ROLE r GRANT SELECT ON LARGE OBJECTS TO PUBLIC", "large objects")]
    [InlineData("CREATE COLLATION c (provider = builtin, locale = 'C')", "provider = icu")]
    [InlineData("CREATE COLLATION c (provider = icu, locale = 'und', rules = '&a < g')", "rules")]
    [InlineData("CREATE TABLE t (a text CHECK ((a IS JSON OBJECT)))", "IS JSON")]
    [InlineData("CREATE VIEW v AS SELECT (a IS NOT JSON WITH UNIQUE KEYS) AS b FROM t", "IS JSON")]
    [InlineData("CREATE TABLE t (a timestamp DEFAULT (now() AT LOCAL))", "AT TIME ZONE")]
    [InlineData("CREATE VIEW v AS SELECT JSON_OBJECT('a' : 1 RETURNING json) AS a", "json_build_object")]
    [InlineData("CREATE VIEW v AS SELECT JSON_OBJECT(RETURNING json) AS a", "JSON_OBJECT")]
    [InlineData("CREATE VIEW v AS SELECT JSON_ARRAY('1'::text FORMAT JSON, 2 RETURNING json) AS a", "JSON_ARRAY")]
    [InlineData("CREATE VIEW v AS SELECT JSON_ARRAY(SELECT 1) AS a", "JSON_ARRAY")]
    [InlineData("CREATE VIEW v AS SELECT JSON_ARRAYAGG(a ORDER BY a RETURNING jsonb) AS a FROM t", "JSON_ARRAYAGG")]
    [InlineData("CREATE VIEW v AS SELECT JSON_OBJECTAGG(a : b ABSENT ON NULL RETURNING json) AS a FROM t", "JSON_OBJECTAGG")]
    [InlineData("CREATE VIEW v AS SELECT JSON('1'::text WITH UNIQUE KEYS) AS a", "JSON")]
    [InlineData("CREATE VIEW v AS SELECT JSON_SERIALIZE(a RETURNING text) AS a FROM t", "JSON_SERIALIZE")]
    [InlineData("CREATE VIEW v AS SELECT JSON_EXISTS(a, '$' ERROR ON ERROR) AS a FROM t", "JSON_EXISTS")]
    [InlineData("CREATE INDEX i ON t USING btree (JSON_QUERY(a, '$' PASSING 1 AS x RETURNING jsonb))", "JSON_QUERY")]
    [InlineData("CREATE TABLE t (a int DEFAULT JSON_VALUE('1'::jsonb, '$' RETURNING integer))", "JSON_VALUE")]
    [InlineData("CREATE VIEW v AS SELECT a FROM JSON_TABLE('1'::jsonb, '$' AS p COLUMNS (a integer PATH '$'))", "JSON_TABLE")]
    [InlineData("CREATE VIEW v AS SELECT a FROM COLLATION FOR ('x'::text) c(a)", "COLLATION FOR")]
    public void Missing_feature_is_refused_by_its_name_or_with_an_alternative(string text, string words)
    {
        var refusal = Assert.Throws<SqlException>(() => SqlParser.Parse(text));
        Assert.Equal(SqlStates.FeatureNotSupported, refusal.State);
        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CREATE TABLE t (a int NOT NULL NO INHERIT, b int CONSTRAINT c NOT NULL NO INHERIT DEFAULT 1)")]
    [InlineData(
        "CREATE TABLE t (a int CHECK (a > 0) ENFORCED REFERENCES u ENFORCED NOT NULL, FOREIGN KEY (a) REFERENCES u ENFORCED NOT VALID)")]
    [InlineData(
        "CREATE TABLE t (period int, id int, FOREIGN KEY (id, period) REFERENCES u (id, period), FOREIGN KEY (period) REFERENCES u)")]
    [InlineData("SELECT json_object(key, value), json_value(format, 'a'), now() at FROM t")]
    public void Form_without_an_effect_and_name_that_is_a_new_keyword_are_accepted(string text) => SqlParser.Parse(text);

    [Theory]
    [InlineData("CREATE TABLE t (a int UNIQUE NOT ENFORCED)")]
    [InlineData("CREATE TABLE t (a int ENFORCED)")]
    [InlineData("SELECT json_object('a' 1)")]
    [InlineData("SELECT lower('a' RETURNING text)")]
    public void Wrong_neighbour_is_a_syntax_error(string text) =>
        Assert.Equal(SqlStates.SyntaxError, Assert.Throws<SqlException>(() => SqlParser.Parse(text)).State);
}
