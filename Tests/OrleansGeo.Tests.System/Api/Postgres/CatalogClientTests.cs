using Npgsql;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Tests the system tables and COPY with the messages that psql and Npgsql really send, on a silo process.</summary>
public sealed class CatalogClientTests(ReferenceServer server) : IClassFixture<ReferenceServer>, IDisposable
{
    private const string Schema = """
        CREATE TABLE rooms (
            id serial PRIMARY KEY, label varchar(9) NOT NULL DEFAULT 'new' UNIQUE, area numeric(5,1) CHECK (area > 0), tags text[]);
        CREATE TABLE "Stays" (
            "Id" bigint GENERATED ALWAYS AS IDENTITY, room int REFERENCES rooms ON DELETE CASCADE, guest text,
            at timestamptz DEFAULT now());
        CREATE INDEX by_guest ON "Stays" (lower(guest), room) INCLUDE (at);
        """;

    private static readonly string[] s_commands =
        [@"\d", @"\dt", @"\di", @"\dv", @"\df", @"\d rooms", @"\d+ ""Stays""", @"\d by_guest", @"\d rooms_pkey", @"\d rooms_id_seq"];

    private static readonly string[] s_ofSchemas =
    [
        "CREATE SCHEMA a; CREATE TABLE a.rooms (id serial PRIMARY KEY, other int REFERENCES rooms)", @"\dn a", @"\dt a.*", @"\d a.rooms",
        @"\dt rooms", "SET search_path = a", @"\dt", @"\d rooms", @"\d public.rooms",
        "CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)", @"\dO+",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-catalog-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Psql_and_Npgsql_describe_tables_as_on_PostgreSQL_and_copy_rows()
    {
        await using var reference = await ReferenceDatabase.CreateAsync(server.Connect(), Schema);
        var port = FreePorts.Next();
        var settings = DevCommand.Prepare(new() { HttpPort = FreePorts.Next(), GatewayPort = 0 }, _folder.FullName, null);
        using var silo = GeoSiloProcess.Start(settings, [], new Dictionary<string, string> { ["GEO_SQL_PORT"] = $"{port}" });
        var address = $"Host=127.0.0.1;Port={port};Username=app";
        var (first, own) = ($"{address};Database=postgres", $"{address};Database=inn");
        await silo.UntilAsync("psql lists the databases", () => Task.FromResult(Psql(first, @"\l").Contains("postgres|")));
        Assert.Equal("CREATE DATABASE", Psql(first, "CREATE DATABASE inn"));
        Assert.Equal("CREATE TABLE\nCREATE TABLE\nCREATE INDEX", Psql(own, Schema));

        var (theirs, ours) = (Psql(reference.ConnectionString, "SELECT user").Split('\n')[1], Psql(own, "SELECT user").Split('\n')[1]);
        Assert.Equal(Psql(reference.ConnectionString, s_commands).Replace($"|{theirs}", $"|{ours}"), Psql(own, s_commands));
        Assert.Contains($"\ninn|{ours}|UTF8|", Psql(own, @"\l+"));
        Assert.Contains($"\npublic|{ours}|", Psql(own, @"\dn+"));
        Assert.Contains($"\n{ours}|Superuser, Create DB|", Psql(own, @"\du+"));

        await using var source = NpgsqlDataSource.Create(own);
        await using var command = source.CreateCommand("SELECT array_agg(indexname::text ORDER BY indexname) FROM pg_indexes");
        var names = (string[])(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal(["by_guest", "rooms_label_key", "rooms_pkey"], names);
        await CopyAsync(own, source);

        Assert.Equal(Psql(reference.ConnectionString, s_ofSchemas).Replace($"|{theirs}", $"|{ours}"), Psql(own, s_ofSchemas));
    }

    // The rows go from psql into the table, through Npgsql into another, and back to psql.
    private async Task CopyAsync(string connection, NpgsqlDataSource source)
    {
        const string Rows = "1,\"a,b\"\n2,é";
        var (file, cancellation) = (Path.Combine(_folder.FullName, "stays.csv"), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(file, $"{Rows}\n", cancellation);
        Assert.Equal("COPY 2", Psql(connection, $@"\copy ""Stays"" (""Id"", guest) FROM '{file}' csv"));
        Psql(connection, "CREATE TABLE copies (id bigint PRIMARY KEY, guest text)");
        await using var reading = await source.OpenConnectionAsync(cancellation);
        await using var writing = await source.OpenConnectionAsync(cancellation);
        await using (var export = await reading.BeginBinaryExportAsync("""COPY "Stays" ("Id", guest) TO STDOUT BINARY""", cancellation))
        await using (var import = await writing.BeginBinaryImportAsync("COPY copies FROM STDIN BINARY", cancellation))
        {
            while (await export.StartRowAsync(cancellation) > 0)
            {
                await import.WriteRowAsync(
                    cancellation, await export.ReadAsync<long>(cancellation), await export.ReadAsync<string>(cancellation));
            }

            await import.CompleteAsync(cancellation);
        }

        Assert.Equal(Rows, Psql(connection, @"\copy (SELECT * FROM copies ORDER BY id) TO stdout csv"));
    }

    private static string Psql(string connection, params string[] commands)
    {
        var to = new NpgsqlConnectionStringBuilder(connection);
        var target = $"host={to.Host} port={to.Port} user={to.Username} dbname={to.Database} password='{to.Password}'";
        var (_, output, errors) = InstalledTool.Run(
            "psql", ["-X", "-A", "-w", target, .. commands.SelectMany(static command => new[] { "-c", command })],
            "the commands of psql were not compared");
        return (output + errors).Trim();
    }
}
