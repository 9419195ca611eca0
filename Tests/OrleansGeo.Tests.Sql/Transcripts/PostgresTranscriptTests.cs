namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>
/// Shows that the transcripts have the results of PostgreSQL 15. GEO_REWRITE=1 records them; review the diff. GEO_SQL_REFERENCE has the
/// connection string of a server to use instead of a new one.
/// </summary>
[Long]
public sealed class PostgresTranscriptTests(PostgresTranscriptTests.Server server) : IClassFixture<PostgresTranscriptTests.Server>
{
    public static TheoryData<string> Names => TranscriptFiles.Names();

    [Theory]
    [MemberData(nameof(Names))]
    public async Task PostgreSQL_gives_the_recorded_results(string name)
    {
        var transcript = TranscriptFiles.Read(name);
        var cancellation = TestContext.Current.CancellationToken;
        var script = transcript.SchemaPath is { } schema ? await File.ReadAllTextAsync(schema, cancellation) : "";
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), script);
        if (Environment.GetEnvironmentVariable("GEO_REWRITE") != "1")
        {
            await transcript.CheckAsync(database.RunAsync, entry => entry.Result);
            return;
        }

        if (transcript.TablesPath is { } tables)
        {
            await File.WriteAllLinesAsync(tables, await database.ReadTablesAsync(), cancellation);
        }

        await transcript.RecordAsync(database.RunAsync);
    }

    public sealed class Server : IDisposable
    {
        private PostgresServer? _started;

        public string Connect()
        {
            if (Environment.GetEnvironmentVariable("GEO_SQL_REFERENCE") is { } given)
            {
                return given;
            }

            Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
            return (_started ??= PostgresServer.Start()).ConnectionString;
        }

        public void Dispose() => _started?.Dispose();
    }
}
