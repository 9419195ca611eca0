using OrleansGeo.Sql;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>Replays the transcripts over tables in memory.</summary>
public sealed class TranscriptTests
{
    // 2025-06-15 15:06:40.123456. No recorded result depends on the time.
    private const long NowUnixMicroseconds = 1_750_000_000_123_456;

    public static TheoryData<string> Names => TranscriptFiles.Names();

    [Theory]
    [MemberData(nameof(Names))]
    public Task Statements_give_the_results_of_PostgreSQL(string name) => CheckAsync(name, workBytesMax: long.MaxValue);

    [Theory]
    [Long]
    [MemberData(nameof(Names))]
    public Task Statements_that_spill_give_the_results_of_PostgreSQL(string name) => CheckAsync(name, workBytesMax: 0);

    private static async Task CheckAsync(string name, long workBytesMax)
    {
        var transcript = TranscriptFiles.Read(name);
        var engine = new MemoryEngine(new()) { CreateContext = CreateContext, WorkBytesMax = workBytesMax };
        foreach (var table in RecordedTable.Parse(transcript.TablesPath is { } path ? File.ReadLines(path) : []))
        {
            table.AddTo(engine, CreateContext());
        }

        await transcript.CheckAsync(entry => RunAsync(engine, entry.Sql), entry => entry.Expected);
    }

    private static EvaluationContext CreateContext() =>
        new() { NowUnixMicroseconds = NowUnixMicroseconds, TimeZones = SystemTimeZones.Instance };

    internal static async Task<List<string>> RunAsync(MemoryEngine engine, string sql)
    {
        try
        {
            var result = await engine.RunAsync(sql);
            return ResultText.Rows(sql, result.Columns, result.Rows, result.ChangedRows);
        }
        catch (SqlException error)
        {
            return ResultText.Error(error.State, error.Message);
        }
        catch (Exception bug)
        {
            // As a result, the bug is reported with its statement, and hides no later difference.
            return [.. bug.ToString().Split('\n')];
        }
    }
}
