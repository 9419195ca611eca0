using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>Replays the transcripts of queries and writes on the real engine, called in another region than that of the tables.</summary>
[Long]
public sealed class StoreTranscriptTests
{
    public static TheoryData<string> Names => [.. TranscriptFiles.Names().Select(row => row.Data).Where(name => name.Contains('/'))];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Statements_give_the_results_of_PostgreSQL(string name)
    {
        var (transcript, store) = (TranscriptFiles.Read(name), new SimulatedStore(seed: 1));
        if (transcript.SchemaPath is { } schema)
        {
            store.Prepare(File.ReadAllText(schema));
        }

        await transcript.CheckAsync(
            entry => Task.FromResult(store.Run(SqlCall.Plain with { Node = 7 }, entry.Sql)[0]),
            entry => entry.Expected);
    }
}
