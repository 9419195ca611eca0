using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Sql.Sessions;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>
/// Transcripts of a connection without a store. A line with "&gt;" is a simple query. The next has the actions that it asks of its node,
/// and after the arrow its results and the status of the session. The name of a table tells how the node answers; see <see cref="Run"/>.
/// </summary>
public sealed class BatchMachineTests
{
    private static readonly SqlBlockHandle s_handle = new(1, [1]);

    private readonly List<string> _written = [];
    private SqlSession _session = new("geo", SqlSession.NoSettings);

    [Fact]
    public void Statements_run_together_with_the_commit_that_follows_them() => Play("""
        > SELECT FROM a; DELETE FROM b
        admit, run a b and commit -> a, b; Idle
        > BEGIN; DELETE FROM a; SELECT FROM b; COMMIT
        admit, run a b and commit -> BEGIN, a, b, COMMIT; Idle
        > BEGIN; SELECT FROM a; SET lock_timeout = 5; SELECT FROM b
        run a, run b -> BEGIN, a, SET, b; InBlock
        > COMMIT
        commit -> COMMIT; Idle
        """);

    [Fact]
    public void A_block_without_queries_asks_for_nothing() => Play("""
        > BEGIN; SAVEPOINT a; ROLLBACK TO a; COMMIT; DISCARD ALL
        -> BEGIN, SAVEPOINT, ROLLBACK, COMMIT, DISCARD ALL; Idle
        """);

    [Fact]
    public void A_failed_block_is_discarded_at_once_unless_it_has_a_savepoint() => Play("""
        > BEGIN; SELECT FROM a; SELECT FROM failing; SELECT FROM b; COMMIT
        run a failing b and commit, roll back -> BEGIN, a, 23505; Failed
        > SELECT FROM a
        -> 25P02; Failed
        > COMMIT
        -> ROLLBACK; Idle
        > BEGIN; SAVEPOINT s; SELECT FROM failing
        run failing -> BEGIN, SAVEPOINT, 23505; Failed
        > ROLLBACK
        roll back -> ROLLBACK; Idle
        """);

    [Fact]
    public void The_error_of_an_earlier_statement_comes_first() => Play("""
        > SELECT FROM a; DELETE FROM forbidden
        admit, run a, roll back -> a, 42501; Idle
        > SELECT FROM failing; DELETE FROM forbidden
        admit, run failing, roll back -> 23505; Idle
        > BEGIN READ ONLY; DELETE FROM forbidden
        admit -> BEGIN, 25006; Failed
        """);

    [Fact]
    public void A_failed_commit_ends_the_block_and_hides_the_last_result() => Play("""
        > BEGIN; DELETE FROM conflicting; COMMIT; SELECT FROM a
        admit, run conflicting and commit -> BEGIN, conflicting, 40001; Idle
        > SELECT FROM a; DELETE FROM conflicting
        admit, run a conflicting and commit -> a, 40001; Idle
        """);

    [Fact]
    public void A_change_of_the_schema_is_a_step_of_its_block_unless_it_is_alone() => Play("""
        > BEGIN; DELETE FROM a; DROP TABLE b; ROLLBACK
        admit, admit, run a, run b, roll back -> BEGIN, a, b, ROLLBACK; Idle
        > DROP TABLE a; DROP TABLE b
        admit, run a, admit, run b, commit -> a, b; Idle
        > DROP TABLE a; DROP DATABASE b
        admit, run a, admit, roll back -> a, 25001; Idle
        > DROP TABLE a
        admit, define -> DROP TABLE; Idle
        > DROP DATABASE b; DELETE FROM a
        admit -> 25001; Idle
        """);

    [Fact]
    public void Locks_of_tables_are_released_after_the_transaction() => Play("""
        > BEGIN; SELECT FROM a; LOCK TABLE b; ROLLBACK
        run a, lock, roll back, release -> BEGIN, a, LOCK TABLE, ROLLBACK; Idle
        > BEGIN; LOCK TABLE b; COMMIT
        lock, commit, release -> BEGIN, LOCK TABLE, COMMIT; Idle
        > BEGIN; LOCK TABLE b; SELECT FROM failing
        lock, run failing, roll back, release -> BEGIN, LOCK TABLE, 23505; Failed
        """);

    [Fact]
    public void Copy_asks_for_its_data_after_the_statements_before_it() => Play("""
        > SELECT FROM large; COPY a FROM STDIN
        run large, admit, ask for data -> large; Idle
        """);

    [Fact]
    public void A_batch_pauses_when_its_answer_has_no_room_for_the_next_result() => Play("""
        > BEGIN; SELECT FROM large; SET lock_timeout = 5; SELECT FROM b; COMMIT
        run large -> BEGIN, large, SET; InBlock
        """);

    private static GeoError Error(string state) => SqlErrors.Of(new SqlException(state, "as the transcript asks"), "");

    private static SqlResult Result(string tag) => new([], [])
    {
        Command = tag,
        Encoded = tag == "large" ? new([[.. new byte[RequestRun.ResultBytesMax + 1]]], null) : null,
    };

    private static string TableOf(string statement) => statement.Split(' ')[^1];

    private static GeoError? RefusalOf(SqlText sql) => TableOf(sql.Text) == "forbidden" ? Error("42501") : null;

    private void Play(string transcript)
    {
        foreach (var lines in transcript.Split('\n').Chunk(2))
        {
            Assert.Equal($"{lines[0]}\n{lines[1]}", $"{lines[0]}\n{Execute(lines[0][2..])}");
        }
    }

    private string Execute(string text)
    {
        var batch = new SqlBatch(_session, [new(text, [], []) { IsSimple = true }]) { EndsImplicitBlock = true, MayPause = true };
        var machine = new BatchMachine(batch, "eu");
        var actions = new List<string?>();
        while (machine.Next(nowUnixMicros: 0) is { } action)
        {
            actions.Add(Perform(machine, action));
        }

        var answer = machine.ToAnswer(node: 1);
        _session = answer.Session;
        string?[] results =
            [.. answer.Commands[0].Items.Select(static one => one.Command), answer.Error is { } error ? SqlErrors.State(error) : null];
        return $"{string.Join(", ", actions.OfType<string>())} -> {string.Join(", ", results.OfType<string>())}; {_session.Status}".Trim();
    }

    // Returns null for an action that a transcript leaves out.
    private string? Perform(BatchMachine machine, SessionAction action)
    {
        switch (action)
        {
            case SessionAction.Parse parse:
                machine.Parsed(Script.ParsePart(parse.Text)[0]);
                return null;
            case SessionAction.AdmitWrite write:
                machine.Admitted(RefusalOf(write.Query.Sql));
                return "admit";
            case SessionAction.AdmitDefinition define:
                machine.AdmittedDefinition(RefusalOf(define.Definition.Sql), DefinitionPlace.WithOthers);
                return "admit";
            case SessionAction.Run run:
                return Run(machine, run);
            case SessionAction.DescribeCopy:
                machine.AskForData(new(Columns: 1, IsBinary: false));
                return "ask for data";
            case SessionAction.Define:
                machine.Defined(Result("DROP TABLE"), catalogIndex: 1);
                return "define";
            case SessionAction.LockTables:
                machine.State.NoteTableLocks(new([1], [1], [1]));
                machine.Completed(Result("LOCK TABLE"));
                return "lock";
            case SessionAction.RollBack:
                _written.Clear();
                machine.State.NoteRollback();
                return "roll back";
            default:
                Assert.IsType<SessionAction.ReleaseTables>(action);
                return "release";
        }
    }

    // A statement on the table "failing" fails, and so does the commit after one on "conflicting".
    private string Run(BatchMachine machine, SessionAction.Run run)
    {
        string[] tables = [.. run.Queries.Select(static query => TableOf(query.Sql.Text))];
        ImmutableArray<SqlResult> results = [.. tables.TakeWhile(static table => table != "failing").Select(Result)];
        var commits = run.Commit != CommitCause.None;
        var isOpen = !commits || results.Length < tables.Length;
        _written.AddRange(tables);
        var error = results.Length < tables.Length ? Error("23505") : commits && _written.Contains("conflicting") ? Error("40001") : null;
        if (!isOpen)
        {
            _written.Clear();
        }

        machine.State.NoteStep(s_handle, new(results, error, isOpen), run.Queries.Any(static query => query.Writes));
        machine.Ran(run, new(results, error));
        return tables.Length == 0 ? "commit" : $"run {string.Join(' ', tables)}{(commits ? " and commit" : "")}";
    }
}
