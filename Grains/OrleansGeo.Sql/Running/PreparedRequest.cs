using OrleansGeo.Requests;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The state of the node that a request uses. It is captured on the node's thread, and read on another thread.</summary>
internal sealed record NodeFacts(SystemView View, HlcTimestamp Now, Prng Random, string Region);

/// <summary>The statements of a request, bound and planned. Created beside the node's thread.</summary>
internal sealed class PreparedRequest
{
    private const int StatementsMax = 1_000;

    /// <summary>Parses, binds and plans all statements.</summary>
    /// <exception cref="SqlException">A statement is wrong.</exception>
    public PreparedRequest(ExecuteSql request, NodeFacts node)
    {
        var sql = request.Sql;
        if (sql.Text.Length > SqlText.CharsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the text has {sql.Text.Length} characters; the limit is {SqlText.CharsMax}");
        }

        var statements = SqlParser.Parse(sql.Text);
        if (statements.Length > StatementsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"the text has {statements.Length} statements; the limit is {StatementsMax}");
        }

        Context = new()
        {
            NowUnixMicroseconds = node.Now.WallMillis * 1_000,
            Random = node.Random,
            TimeZones = SystemTimeZones.Instance,
            GatewayRegion = sql.GatewayRegion ?? node.Region,
        };
        Context.Parameters = [.. sql.Parameters.Select(value => StoredType.Of(value.Type).ToSql(value, Context))];
        SqlType[] types = [.. sql.Parameters.Select(TypeOf)];
        Bound = SystemTimeClause.BoundOf(statements, request.Bound, types, Context);
        var catalog = new StoreCatalog(node.View, request.Database, OldestOf(Bound, node.Now));
        var options = new QueryOptions { DescribeScan = HomeOf };
        Queries = [.. statements.Select(statement => new PreparedQuery(statement, catalog, types, Context, options))];
        Tables = catalog.Used;
        ReadsRows = Queries.Any(static query => !query.Tables.IsEmpty)
            && !statements.All(static one => one is ExplainStatement { Analyze: false });
    }

    public EvaluationContext Context { get; }

    public ImmutableArray<PreparedQuery> Queries { get; }

    /// <summary>The consistency of the request, or of its AS OF SYSTEM TIME.</summary>
    public ReadBound Bound { get; }

    public IReadOnlyList<TableInfo> Tables { get; }

    public bool ReadsRows { get; }

    /// <summary>True if all statements together open at most one cursor.</summary>
    public bool ReadsAtMostOnce => Queries.Where(static query => !query.Tables.IsEmpty).ToArray() is [] or [{ ReadsAtMostOnce: true }];

    // As for a literal, a small number is an integer. Few functions take a bigint.
    private static SqlType TypeOf(Datum value) => value.Type switch
    {
        DatumType.None or DatumType.String => SqlType.Unknown,
        DatumType.Int64 when value.AsInt64() is >= int.MinValue and <= int.MaxValue => SqlType.Integer,
        var type => StoredType.Of(type).Sql,
    };

    // The other bounds move up to the first timestamp of the indexes.
    private static HlcTimestamp OldestOf(ReadBound bound, HlcTimestamp now) => bound switch
    {
        ReadBound.At at => at.Timestamp,
        ReadBound.Exact exact => HlcTimestamp.FromMillis(now.WallMillis - exact.StalenessMs),
        _ => HlcTimestamp.Max,
    };

    private static string HomeOf(ScanNode scan) => StoreCatalog.InfoOf(scan.Table) switch
    {
        { Spec.Locality: TableLocality.Global } => "global: read in every region",
        { Spec.Locality: TableLocality.RegionalByRow } table =>
            $"regional by row: {string.Join(", ", table.Partitions.Select(static one => one.Region).Except([""]))}",
        var table => $"region: {table.HomeRegion}",
    };
}
