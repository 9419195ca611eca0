using Npgsql;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>A source and a target with one name. The source's owner has that name too, and is no superuser.</summary>
internal sealed class TestMove(string name, int sourcePort, Uri node, int targetPort, string folder) : IAsyncDisposable
{
    public const string Password = "s3cr3t/@ word";

    private readonly List<MoveProcess> _commands = [];

    public string Name => name;

    public Uri Node => node;

    public string Folder => folder;

    /// <summary>The pg_dump of the source's version.</summary>
    public required string PgDump { get; init; }

    /// <summary>The port of the source's primary.</summary>
    public int SourcePort { get; set; } = sourcePort;

    public string SourceUrl { get; set; } = $"postgres://{name}:{Uri.EscapeDataString(Password)}@127.0.0.1:{sourcePort}/{name}";

    public string TargetUrl => $"postgres://app@127.0.0.1:{targetPort}/{name}";

    /// <summary>All that the commands have printed.</summary>
    public string Output => string.Concat(_commands.Select(static command => command.Output));

    private string Superuser => $"Host=127.0.0.1;Port={SourcePort};Username=postgres;Pooling=false;Timezone=UTC;Command Timeout=0";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Returns the rows of the last query of a text, with bars between their values.</summary>
    public static async Task<List<string>> QueryAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        await using var reader = await command.ExecuteReaderAsync(Cancellation);
        var rows = new List<string>();
        do
        {
            rows.Clear();
            while (await reader.ReadAsync(Cancellation))
            {
                rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(i => reader.GetValue(i) as string ?? "NULL")));
            }
        }
        while (await reader.NextResultAsync(Cancellation));
        return rows;
    }

    public async Task CreateSourceAsync(string script, string database)
    {
        await RunAsync(Superuser, $"CREATE ROLE {name} LOGIN REPLICATION PASSWORD '{Password}'");
        await RunAsync(Superuser, $"CREATE DATABASE {name} OWNER {name} TEMPLATE template0 {database}");
        await SourceAsync(script);
    }

    /// <summary>Opens a session of the application on the source.</summary>
    public Task<NpgsqlConnection> OpenSourceAsync() => OpenAsync($"{Superuser};Database={name};Options=-c role={name}");

    /// <summary>Opens a session on the target.</summary>
    public Task<NpgsqlConnection> OpenTargetAsync() => OpenAsync(TargetSettings());

    /// <summary>Executes statements as the owner of the source.</summary>
    public Task<List<string>> SourceAsync(string sql) => RunAsync($"{Superuser};Database={name};Options=-c role={name}", sql);

    /// <summary>Executes statements as the superuser of the source.</summary>
    public Task<List<string>> SuperuserAsync(string sql) => RunAsync($"{Superuser};Database={name}", sql);

    /// <summary>Executes statements on the target, or in another database of its cluster.</summary>
    public Task<List<string>> TargetAsync(string sql, string? database = null) => RunAsync(TargetSettings(database), sql);

    /// <summary>Returns the connection string of the target, or of another database of its cluster.</summary>
    public string TargetSettings(string? database = null) =>
        $"Host=127.0.0.1;Port={targetPort};Username=app;Pooling=false;Command Timeout=0;Database={database ?? name}";

    /// <summary>Returns the slots and publications of the source.</summary>
    public Task<List<string>> TracesAsync() => SourceAsync(
        "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() UNION ALL SELECT pubname FROM pg_publication");

    /// <summary>Starts the command.</summary>
    public MoveProcess Start(params string[] options)
    {
        string[] target = ["--url", node.AbsoluteUri, "--sql-address", $"127.0.0.1:{targetPort}", "--pg-dump", PgDump];
        _commands.Add(MoveProcess.Start(folder, [SourceUrl, name, .. target, .. options]));
        return _commands[^1];
    }

    /// <summary>Starts the command, and waits until it has copied and verified the tables.</summary>
    public async Task<MoveProcess> FollowAsync(params string[] options)
    {
        var command = Start(options);
        await command.SaysAsync(MoveProcess.Following);
        return command;
    }

    /// <summary>Finishes the move, and returns what the command has printed.</summary>
    public Task<string> FinishAsync(params string[] options) => Start(["--finish", .. options]).EndsWithAsync(ExitCodes.Done);

    /// <summary>Waits until a query has the same rows on the target as it has now on the source.</summary>
    public async Task UntilEqualAsync(MoveProcess command, string query)
    {
        var expected = await SourceAsync(query);
        await command.UntilAsync($"the target has the rows of {query}", async () => (await TargetAsync(query)).SequenceEqual(expected));
    }

    /// <summary>Asserts that both sides have the same rows for some tables or subqueries. It uses no code of the command.</summary>
    public async Task AssertEqualAsync(params string[] tables)
    {
        foreach (var table in tables)
        {
            var (expected, found) = (await SourceAsync($"SELECT * FROM {table}"), await TargetAsync($"SELECT * FROM {table}"));
            Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
        }
    }

    /// <summary>Ends the commands and removes their slot. No command may have printed or stored the password.</summary>
    public async ValueTask DisposeAsync()
    {
        var texts = Directory.GetFiles(folder).Select(File.ReadAllText).Append(Output).ToList();
        _commands.ForEach(static command => command.Dispose());
        await Eventually.GetAsync("the slots are removed", () => SuperuserAsync("""
            SELECT CASE WHEN NOT active THEN pg_drop_replication_slot(slot_name) END FROM pg_replication_slots
            WHERE database = current_database()
            """), static slots => slots is []);
        Assert.DoesNotContain(texts, static text => text.Contains("s3cr3t", StringComparison.Ordinal));
    }

    private static async Task<NpgsqlConnection> OpenAsync(string settings)
    {
        var connection = new NpgsqlConnection(settings);
        await connection.OpenAsync(Cancellation);
        return connection;
    }

    private static async Task<List<string>> RunAsync(string settings, string sql)
    {
        await using var connection = await OpenAsync(settings);
        return await QueryAsync(connection, sql);
    }
}
