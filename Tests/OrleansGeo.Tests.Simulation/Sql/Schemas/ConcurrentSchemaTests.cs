using OrleansGeo.Protocol;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests that no table is left without its schema, and that a transaction changes schemas and rows together.</summary>
[Long]
public sealed class ConcurrentSchemaTests
{
    private const string Schemas = "SELECT string_agg(nspname, ' ' ORDER BY nspname) FROM pg_namespace WHERE nspname !~ '_|public'";
    private const string Rows = "UPDATE items SET n = 1";

    // The node of the transaction. It leads no range, so all its requests are messages.
    private const int Owner = 4;

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("CREATE TABLE s.t ()", "DROP SCHEMA s", "null")]
    [InlineData($"CREATE TABLE s.t (); {Rows}", "ALTER SCHEMA s RENAME TO r", "r")]
    [InlineData("ALTER TABLE zonal SET SCHEMA s", "DROP SCHEMA s", "null")]
    [InlineData("DROP SCHEMA s", "CREATE TABLE s.t ()", "s")]
    [InlineData($"DROP SCHEMA s CASCADE; CREATE SCHEMA s; {Rows}", "CREATE TABLE s.t ()", "s")]
    [InlineData("ALTER SCHEMA s RENAME TO r", "ALTER TABLE zonal SET SCHEMA s", "s")]
    [InlineData($"CREATE SCHEMA r; {Rows}", "CREATE SCHEMA r", "r s")]
    [InlineData("DROP SCHEMA s", "ALTER SCHEMA s RENAME TO r", "r")]
    [ShowsPlantedBug(DraftPublication.BugIgnoresSchemas, "Expected: 40001", "CREATE TABLE s.t ()", "DROP SCHEMA s", "null")]
    public void The_later_of_two_changes_that_contradict_fails(string block, string other, string schemas)
    {
        Ok(Host.Define("CREATE SCHEMA s"));
        var open = _story.Begin(Europe, Serializable, block);
        Assert.Equal("s", Host.Query(1, Schemas).Text());
        Ok(Host.Define(other));

        Assert.Equal("40001", _story.Send(open, "COMMIT"));

        Assert.Equal((schemas, "0; 0; 0; 0"), (Host.Query(2, Schemas).Text(), _story.Values()));
    }

    [Theory]
    [InlineData("FOR UPDATE OF jobs")]
    [InlineData("FOR UPDATE")]
    public void A_query_locks_rows_of_a_table_in_a_schema(string clause)
    {
        Ok(Host.Define("CREATE SCHEMA s; CREATE TABLE s.jobs (id int PRIMARY KEY); INSERT INTO s.jobs VALUES (1), (2)"));
        var next = $"SELECT id FROM s.jobs ORDER BY id LIMIT 1 {clause} SKIP LOCKED";
        _story.Begin(1, ReadCommitted, next);

        Assert.Equal("2", _story.Send(_story.Begin(2, ReadCommitted), next));
    }

    [Theory]
    [InlineData("s", "ADD tenant text DEFAULT current_schema()", "0A000")]
    [InlineData("s", "ALTER n TYPE text USING current_schemas(false)", "0A000")]
    [InlineData("public", "ADD tenant text DEFAULT current_schema(); SELECT tenant FROM public.items LIMIT 1", "public")]
    public void Existing_rows_do_not_get_the_path_of_another_session(string path, string change, string answer)
    {
        Ok(Host.Define("CREATE SCHEMA s"));

        Assert.Equal(answer, _story.Send(_story.Connect(1), $"SET search_path = {path}; ALTER TABLE public.items {change}"));
    }

    [Fact]
    public void The_name_of_a_dropped_public_schema_has_no_oid()
    {
        Ok(Host.Define("DROP SCHEMA public CASCADE"));

        Assert.Equal("3F000", Host.Query(Europe, "SELECT 'public'::regnamespace").State());
    }

    [Fact]
    public void Changes_of_different_schemas_do_not_conflict()
    {
        var open = _story.Begin(Europe, Serializable, $"CREATE SCHEMA a; CREATE TABLE a.t (); {Rows}");
        Ok(Host.Define("CREATE SCHEMA b; CREATE TABLE b.t ()"));

        Assert.Equal(("", "a b"), (_story.Send(open, "COMMIT"), Host.Query(2, Schemas).Text()));
    }

    [Fact]
    public void A_drop_with_cascade_also_takes_a_table_that_came_while_it_waited()
    {
        Ok(Host.Define("CREATE SCHEMA s; CREATE TABLE s.used (n int)"));
        var writer = _story.Begin(1, Serializable, "INSERT INTO s.used VALUES (1)");
        var drop = _story.StartWaiting(_story.Connect(2), "DROP SCHEMA s CASCADE");
        Ok(Host.Define("CREATE TABLE s.late ()"));

        Assert.Equal(("", ""), (_story.Send(writer, "COMMIT"), _story.Finish(drop).Text));

        Assert.DoesNotContain(Host.Cluster.View.Tables.Keys, static name => name.Table.Contains('.'));
    }

    [Fact]
    public void A_crash_after_any_request_leaves_the_schema_with_the_rows_or_neither()
    {
        var outcomes = new List<bool>();
        for (var (requests, isCut) = (0, true); isCut; requests++)
        {
            var sent = 0;
            Host.Cluster.Net.Loses = (envelope, message) =>
                envelope.From.Value == Owner && (message is RangeRequest request && Changes(request) ? ++sent : sent) > requests;
            var block = _story.Start(
                _story.Connect(Owner), $"BEGIN; CREATE SCHEMA s{requests}; INSERT INTO zonal VALUES ('{requests}'); COMMIT");
            Host.RunUntil(() => (isCut = sent > requests) || block.IsCompleted, 60_000, "the block does not end");
            Host.Crash([new(Owner)]);
            Host.Cluster.Net.Loses = null;
            Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");
            Host.Restart([new(Owner)]);
            Host.AwaitReady();

            var found = Host.Query(1, $"SELECT count(*), count(to_regnamespace('s{requests}')) FROM zonal WHERE k = '{requests}'").Text();
            outcomes.Add(Host.Cluster.View.Databases[SqlHost.Database].Spec.Schemas.Contains($"s{requests}"));
            Assert.Equal(outcomes[^1] ? "1 1" : "0 0", found);
        }

        Assert.True(outcomes is [false, .., true, true], string.Join(' ', outcomes));

        static bool Changes(RangeRequest request) => request.Operation.Unwrapped is RangeOperation.Write or RangeOperation.WriteIntents;
    }
}
