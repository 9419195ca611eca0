using OrleansGeo.Cli;
using OrleansGeo.Cli.Sql;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary><c>geo sql</c> with an argument and with a script.</summary>
public sealed class SqlCommandTests : IAsyncLifetime
{
    private const string Table = PreparedSqlNode.Table;

    private PreparedSqlNode _node = null!;
    private Geo _geo = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await PreparedSqlNode.StartAsync();
        _geo = new(_node.Url) { Time = new FastTime() };
    }

    public ValueTask DisposeAsync()
    {
        _geo.Dispose();
        return _node.DisposeAsync();
    }

    [Fact]
    public async Task Argument_is_one_request_with_parameters_and_a_timeout()
    {
        Assert.Equal(Table, await _geo.OkAsync("sql", "shop", "SELECT $1; SELECT 2", "--parameter", "a b"));
        await _geo.OkAsync("sql", "shop", "INSERT", "--timeout-ms", "9", "--idempotency-key", "k");
        Assert.Equal(
            [("""{"sql":"SELECT $1; SELECT 2","parameters":["a b"]}""", null, "60000"), ("""{"sql":"INSERT"}""", "k", "9")],
            _node.Received.Select(static one => (one.Body, one.Key, one.TimeoutMs)));
    }

    [Fact]
    public async Task Script_prints_the_tags_rows_and_notices_of_each_statement()
    {
        var outcome = await RunAsync("\uFEFFINSERT 1;\r\nDROP t; DELETE RETURNING;\nSELECT 'a\r\nb'");
        Assert.Equal(
            new(ExitCodes.Done, $"INSERT 0 3\nDROP TABLE\n\n{Table}DELETE 2\n\n{Table}", "NOTICE: no \\u001b such table\n"), outcome);
        Assert.Equal(["INSERT 1;", "DROP t;", "DELETE RETURNING;", "SELECT 'a\r\nb'\n"], _node.Texts);
        Assert.Equal(3, _node.Received.Select(static one => one.Key).OfType<string>().Distinct().Count());
    }

    [Theory]
    [InlineData("-- a\nSELECT 1,\n  wrong\nFROM t;", "(SQLSTATE 42703)\nline 4:   wrong\n          ^\n")]
    [InlineData("BEGIN;\nSELECT 1;\nSELECT wrong;\nCOMMIT;", "(SQLSTATE 42703)\nline 4: SELECT wrong;\n               ^\n")]
    [InlineData("\nINSERT\ntwice;", "(SQLSTATE 23505)\nline 3: INSERT\n")]
    [InlineData("\\c missing", "refused\nline 2: \\c missing\n")]
    public async Task Script_stops_at_the_first_error_and_names_its_line(string script, string message)
    {
        var outcome = await RunAsync($"INSERT 1;\n{script}\nSELECT 'later';");
        Assert.Equal((ExitCodes.Failed, "INSERT 0 3\n"), (outcome.Code, outcome.Output));
        Assert.Contains(message, outcome.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("SELECT 'later';", _node.Texts);
    }

    [Theory]
    [InlineData("\nBEGIN;\nINSERT 1;", "line 2: the transaction has no COMMIT")]
    [InlineData("BEGIN;\n\\c other\nINSERT 1; COMMIT;", "cannot change its database\nline 2")]
    [InlineData("\\copy t FROM f\nINSERT 1;", "is not a command")]
    public async Task Script_that_cannot_run_as_written_sends_nothing(string script, string message)
    {
        var outcome = await RunAsync(script);
        Assert.Equal(ExitCodes.Usage, outcome.Code);
        Assert.Contains(message, outcome.Errors, StringComparison.Ordinal);
        Assert.Empty(_node.Received);
    }

    [Fact]
    public async Task Write_with_an_unknown_outcome_is_repeated_with_its_key()
    {
        Assert.Equal("INSERT 0 3\n", await _geo.OkAsync("sql", "shop", "INSERT lost"));
        Assert.Equal(2, _node.Received.Count);
        Assert.NotNull(Assert.Single(_node.Received.Distinct()).Key);
    }

    [Fact]
    public async Task Write_is_repeated_although_its_first_attempt_took_a_minute()
    {
        var time = new LateTime(() => _node.Received.IsEmpty ? TimeSpan.Zero : TimeSpan.FromSeconds(60));
        using var geo = new Geo(_node.Url) { Time = time };
        Assert.Equal("INSERT 0 3\n", await geo.OkAsync("sql", "shop", "INSERT lost"));
    }

    [Fact]
    public async Task Recorded_error_ends_an_unknown_outcome() => Assert.EndsWith(
        "(SQLSTATE 23505)\n", await _geo.FailAsync(ExitCodes.Failed, "sql", "shop", "INSERT lost twice"), StringComparison.Ordinal);

    [Fact]
    public async Task Commands_with_a_backslash_show_and_change_the_database()
    {
        var outcome = await RunAsync("\\d t;\n\\l\n\\c other\n\\dt\n\\?\n\\q\nSELECT 1;");
        Assert.StartsWith("CREATE TABLE t (\n  id text\n)\n", outcome.Output, StringComparison.Ordinal);
        Assert.Contains("list the tables", outcome.Output, StringComparison.Ordinal);
        Assert.Equal(
            [("shop", "SHOW CREATE TABLE t"), ("shop", "SHOW DATABASES"), ("other", "SHOW TABLES")],
            _node.Received.Select(static one => (one.Path.Split('/')[3], one.Sql)));
    }

    [Theory]
    [InlineData("a;;b; -- c;\n/* d; /* e; */ f; */ g;", "a;|b;|g;")]
    [InlineData("a ';''\n;' \";\"\";\"; b", "a ';''\n;' \";\"\";\";|b\n")]
    [InlineData(@"a E'\';'; b '\'; type'\';", @"a E'\';';|b '\';|type'\';")]
    [InlineData("a $$;\n\\q$$ $x$ $$; $x$; b$c$; $1;", "a $$;\n\\q$$ $x$ $$; $x$;|b$c$;|$1;")]
    [InlineData("begin; a;\nCommit; b;", "begin; a;\nCommit;|b;")]
    [InlineData("START TRANSACTION; ROLLBACK TO s; ROLLBACK WORK TO s; END", "START TRANSACTION; ROLLBACK TO s; ROLLBACK WORK TO s; END\n")]
    [InlineData("BEGIN; SELECT CASE\nEND; ROLLBACK; a; COMMIT;", "BEGIN; SELECT CASE\nEND; ROLLBACK;|a;|COMMIT;")]
    [InlineData("a\n\\l\nb; \\dt", "\\l|a\n  \nb;|\\dt")]
    [InlineData("a; /* b;", "a;|/* b;\n")]
    public void Script_is_split_outside_quotes_comments_and_transactions(string script, string expected)
    {
        var (splitter, items) = (new ScriptSplitter(), new List<ScriptItem?>());
        foreach (var line in script.Split('\n'))
        {
            splitter.Add(line);
            while (splitter.Take() is { } item)
            {
                items.Add(item);
            }
        }

        Assert.Equal(expected.Split('|'), items.Append(splitter.TakeRest()).OfType<ScriptItem>().Select(static item => item.Text));
    }

    private Task<Outcome> RunAsync(string script) => _geo.RunAsync(["sql", "shop"], script);

    private sealed class LateTime(Func<TimeSpan> elapsed) : TimeProvider
    {
        public override long GetTimestamp() => (long)(elapsed().TotalSeconds * TimestampFrequency);
    }
}
