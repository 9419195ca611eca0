namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>Shows that the transcripts have the results of PostgreSQL 15. GEO_REWRITE=1 records them; review the diff.</summary>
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
            await transcript.CheckAsync(entry => database.RunAsync(entry.Sql), entry => entry.Result);
            return;
        }

        if (transcript.TablesPath is { } tables)
        {
            await File.WriteAllLinesAsync(tables, database.ReadTables(), cancellation);
        }

        await transcript.RecordAsync(entry => database.RunAsync(entry.Sql));
    }

    public sealed class Server : ReferenceServer;
}
