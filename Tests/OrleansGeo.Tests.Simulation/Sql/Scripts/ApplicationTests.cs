using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>
/// Runs the requests of three applications. Each gives PostgreSQL's result, and costs no round trip between regions at home and one from
/// elsewhere. The scripts have these further lines:
/// <list type="bullet">
/// <item><c>-- home: europe-west1</c>, at the top, is the region of the rows, if it is not the primary one.</item>
/// <item><c>-- request: log in</c> names a request of the application. The other statements prepare or check the tables.</item>
/// <item><c>-- full scans: tags</c> lists the tables that the request must read whole.</item>
/// </list>
/// </summary>
public sealed class ApplicationTests
{
    private const string Conduit = "Applications/conduit.sql";
    private const string MovR = "Applications/movr.sql";
    private const string TpcC = "Applications/tpcc.sql";

    private readonly ScenarioHost _host = new(880_023, syncMicros: 200);

    public static MatrixTheoryData<string, string, bool> Callers =>
        new([Conduit, MovR, TpcC], [ScenarioHost.Home, "europe-west1"], [false, true]);

    [Fact]
    [Long]
    public Task Requests_of_MovR_with_keys_are_sent_to_their_region() => CheckAsync(MovR, ScenarioHost.Home, withKeys: true);

    [Long]
    [Theory]
    [MemberData(nameof(Callers))]
    public Task Requests_cost_one_round_trip_from_afar_and_none_at_home(string name, string region, bool withKeys) =>
        CheckAsync(name, region, withKeys);

    /// <summary>The file beside a script has the key or index, and the spans, of each read. GEO_REWRITE=1 updates it.</summary>
    [Long]
    [Theory]
    [InlineData(Conduit)]
    [InlineData(MovR)]
    [InlineData(TpcC)]
    public void Requests_read_by_keys_and_indexes(string name)
    {
        const string Warning = "Warning: full scan of ";
        var (entries, reads, mistakes) = (ScriptFiles.Read(name).Entries, new List<string>(), new List<string>());
        entries.FindAll(static entry => entry.Sql.StartsWith("CREATE ", StringComparison.Ordinal))
            .ForEach(entry => Ok(_host.Run(entry, node: 1, SqlHost.Patient)));
        foreach (var entry in entries.Where(IsRequest))
        {
            var plan = PlanOf(entry);
            var whole = string.Join(", ", plan.Where(line => line.StartsWith(Warning)).Select(line => line[Warning.Length..]));
            if (whole != (entry.Directive("full scans") ?? ""))
            {
                mistakes.Add($"{entry.Directive("request")} reads all of {whole}");
            }

            reads.Add(entry.Directive("request")!);
            reads.AddRange(plan.Where(static line => line.Split(' ')[0] is "Scan" or "Spans:" or "Order:")
                .Select(static line => (line.StartsWith("Scan") ? "  " : "    ") + line));
        }

        var golden = Path.ChangeExtension(ScriptFiles.PathOf(name), ".reads");
        if (Environment.GetEnvironmentVariable("GEO_REWRITE") == "1")
        {
            File.WriteAllLines(golden, reads);
        }

        Assert.True(mistakes.Count == 0, string.Join('\n', mistakes));
        Assert.Equal(File.ReadAllLines(golden), reads);
    }

    private static bool IsRequest(TranscriptEntry entry) => entry.Directive("request") is not null;

    private List<string> PlanOf(TranscriptEntry entry) =>
    [
        .. from statement in entry.Statements.Except(["BEGIN", "COMMIT"])
        from row in Ok(_host.Query(1, $"EXPLAIN (COSTS OFF) {statement}", null, [.. entry.Parameters()])).Items[0].Rows
        select row[0].AsString().TrimStart(' ', '-', '>'),
    ];

    // With a key, the SDK also sends the region of the caller.
    private Task CheckAsync(string name, string region, bool withKeys)
    {
        var script = ScriptFiles.Read(name);
        var roundTrips = region == (script.Entries[0].Directive("home") ?? ScenarioHost.Home) ? 0 : 1;
        var (first, node) = (script.Entries.First(IsRequest), ScenarioHost.NodesOf(region)[0].Value);
        return script.CheckAsync(entry => Task.FromResult(Run(entry)), static entry => entry.Result);

        List<string> Run(TranscriptEntry entry)
        {
            if (!IsRequest(entry))
            {
                return ScriptAnswer.Of(_host.Run(entry, node: 1, SqlHost.Patient)).Print(entry);
            }

            // The leases of the new tables need some time to settle.
            _host.RunFor(entry == first ? 3_000 : 0);
            var answer = _host.Run(
                entry, node, withKeys ? SqlHost.Patient with { IdempotencyKey = $"line-{entry.Line}", Region = region } : SqlHost.Patient);
            var lines = ScriptAnswer.Of(answer).Print(entry);
            return answer.Meta.RoundTrips <= roundTrips ? lines : [.. lines, $"{answer.Meta.RoundTrips} round trips"];
        }
    }
}
