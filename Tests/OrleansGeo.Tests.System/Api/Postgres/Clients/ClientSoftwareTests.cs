namespace OrleansGeo.Tests.Api.Postgres.Clients;

/// <summary>
/// Runs the software of docs/postgres-clients.md, unchanged, on a silo process. Each program checks its results, and passes on PostgreSQL
/// too.
/// </summary>
[Long]
public sealed class ClientSoftwareTests(ClientFixture clients) : IClassFixture<ClientFixture>
{
    // Another Python may come first in the path, and would not find the packages of Debian.
    private const string Python = "/usr/bin/python3";

    [Fact]
    public Task Jdbc_writes_reads_and_describes_tables()
    {
        SkipWithout("libpostgresql-jdbc-java");
        return clients.RunAsync("java", "-cp", $"/usr/share/java/postgresql.jar:{clients.JavaFolder}", "Jdbc");
    }

    [Fact]
    public Task Django_migrates_and_uses_its_applications()
    {
        SkipWithout("python3-django", "python3-psycopg2");
        return clients.RunAsync(Python, Path.Combine(ClientFixture.Sources, "with_django.py"));
    }

    [Fact]
    public Task Psycopg_uses_pipelines_copy_and_cursors()
    {
        SkipWithout("python3-psycopg");
        return clients.RunAsync(Python, Path.Combine(ClientFixture.Sources, "with_psycopg.py"));
    }

    [Fact]
    public Task Active_Record_migrates_and_loads_fixtures()
    {
        SkipWithout("ruby-activerecord", "ruby-pg");
        return clients.RunAsync("/usr/bin/ruby", Path.Combine(ClientFixture.Sources, "with_active_record.rb"));
    }

    [Theory]
    [InlineData("pg")]
    [InlineData("drizzle")]
    [InlineData("knex")]
    [InlineData("kysely")]
    [InlineData("sequelize")]
    [InlineData("typeorm")]
    public Task A_library_for_Node_gets_the_expected_results(string library) =>
        clients.RunAsync("node", Path.Combine(clients.NodeFolder, $"{library}.js"));

    [Theory]
    [InlineData("cache")]
    [InlineData("cap")]
    [InlineData("enums")]
    [InlineData("locks")]
    [InlineData("respawn")]
    [InlineData("scaffolding")]
    [InlineData("schema")]
    public Task A_library_for_dotnet_gets_the_expected_results(string library) =>
        clients.RunAsync("dotnet", clients.DotnetProgram, library);

    private static void SkipWithout(params string[] packages)
    {
        const string NotTested = "this client was not run";
        foreach (var package in packages)
        {
            var status = InstalledTool.Run("dpkg-query", ["--show", "--showformat=${db:Status-Status}", package], NotTested).Output;
            Assert.SkipUnless(status == "installed", $"NOT TESTED: {package} is not installed, so {NotTested}.");
        }
    }
}
