using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// One client inserts each key into a table and then into a second one, and another joins and counts both. Each answer must show the state
/// at its timestamp, and a strong one must have all writes that were acknowledged before it began.
/// </summary>
internal sealed class SqlQueries : BulkFeature
{
    private const string Checked = "queries of SQL";

    // By index and then by key; by scans; with only one call; and by fragments that group, and that keep the top rows.
    private static readonly string[] s_queries =
    [
        "SELECT count(*), count(o.k) FROM bulk b LEFT JOIN other o ON o.k = b.k WHERE b.v = $1",
        "SELECT (SELECT count(*) FROM bulk WHERE v || '' = $1), (SELECT count(*) FROM other WHERE v = $1)",
        "SELECT count(*), NULL FROM bulk WHERE v = $1",
        "SELECT NULL, coalesce(sum(n), 0)::bigint FROM (SELECT count(*) AS n FROM other WHERE v = $1 GROUP BY right(k, 1)) g",
        "SELECT NULL, count(*) FROM (SELECT k FROM other WHERE v = $1 ORDER BY reverse(k) LIMIT 4000) top",
    ];

    private readonly List<(bool IsFirst, int Group, HlcTimestamp At)> _written = [];
    private readonly List<(string Query, int Group, HlcTimestamp At, ImmutableArray<Datum> Counts)> _answers = [];

    public override IEnumerable<string> Events => [Checked];

    protected override ImmutableArray<IndexSpec> Indexes => [new("byV", ["v"])];

    private TableRef Other => Table with { Table = "other" };

    public override async Task SetUpAsync()
    {
        await base.SetUpAsync();
        var locality =
            Pick<TableLocality>([new TableLocality.Regional(), new TableLocality.Global(), new TableLocality.RegionalByRow("region")]);
        var spec = new TableSpec(
            Other.Table, [new("k", DatumType.String), new("v", DatumType.String), new("region", DatumType.String)], ["k"], locality);
        await MustAsync((store, options) => store.CreateTableAsync(Table.Database, spec, options, default));
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(300, WriteAsync), RepeatAsync(300, QueryAsync));

    public override Task CheckAsync()
    {
        foreach (var (query, group, at, counts) in _answers)
        {
            var visible = _written.FindAll(row => row.Group == group && row.At <= at);
            var (first, second) = (visible.Count(static row => row.IsFirst), visible.Count(static row => !row.IsFirst));

            // Without a session, the second row of a key may have the earlier timestamp.
            var joined = _written.Chunk(2).Count(pair => pair.Length == 2 && pair.All(row => row.Group == group && row.At <= at));
            if ((!counts[0].IsNull && counts[0].AsInt64() != first)
                || (!counts[1].IsNull && counts[1].AsInt64() != (query == s_queries[0] ? joined : second)))
            {
                Fail($"the tables had {first} and {second} rows at {at}, but {query} found {string.Join(" and ", counts)}");
            }
        }

        Run.World.Count(Checked, _answers.Count);
        return Task.CompletedTask;
    }

    private static Datum ValueOf(int group) => Datum.FromString($"g{group}");

    private async Task WriteAsync()
    {
        var (key, group) = (Datum.FromString($"k{_written.Count}"), Prng.Below(2));
        foreach (var table in new[] { Table, Other })
        {
            var put = new RowWrite(WriteKind.Put, [key], [new("v", ValueOf(group))], Precondition.None);
            var written = await AskAsync((store, options) => store.WriteRowAsync(table, put, options, default));
            var at = written.Value?.Version ?? HlcTimestamp.Max;
            if (!written.IsOk && TookEffect(written) && HlcTimestamp.TryParse(written.Error.Facts!["committedAt"], out var committed))
            {
                at = committed;
            }

            _written.Add((table == Table, group, at));
        }
    }

    private async Task QueryAsync()
    {
        var (query, group) = (Pick(s_queries), Prng.Below(2));
        var bound = Prng.Chance(0.7) ? ReadBound.Strong : ReadBound.BoundedStaleness(TimeSpan.FromSeconds(2));
        var acknowledged = _written
            .Where(row => row.Group == group && row.At != HlcTimestamp.Max && query.Contains(row.IsFirst ? Table.Table : Other.Table))
            .Select(static row => row.At).DefaultIfEmpty().Max();
        var sql = new SqlText(query, [ValueOf(group)]);
        var answer = await AskAsync((store, options) => store.ExecuteSqlAsync(Table.Database, sql, bound, options, default));
        if (answer is { IsOk: true, Meta.ReadTimestamp: { } at })
        {
            _answers.Add((query, group, at, answer.Value.Items[0].Rows[0]));
            if (bound == ReadBound.Strong && at < acknowledged)
            {
                Fail($"{query} read at {at}, before the acknowledged write at {acknowledged}");
            }
        }
        else if (answer.Error?.Kind != GeoErrorKind.TooOld)
        {
            Fail($"{query} was refused: {answer.Error}");
        }
    }
}
