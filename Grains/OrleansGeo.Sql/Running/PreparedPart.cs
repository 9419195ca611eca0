using OrleansGeo.Requests;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The state of the node that a request uses. It is captured on the node's thread, and read on another thread.</summary>
/// <param name="View">The catalog.</param>
/// <param name="Now">The result of now().</param>
/// <param name="Random">The source of random().</param>
/// <param name="GatewayRegion">The region of the called node.</param>
internal sealed record NodeFacts(SystemView View, HlcTimestamp Now, Prng Random, string GatewayRegion)
{
    /// <summary>The region of new rows that name none.</summary>
    public required string CallerRegion { get; init; }

    public required ImmutableArray<byte> UuidSecret { get; init; }
}

/// <summary>The statements of a transaction, bound and planned. Created beside the node's thread.</summary>
internal sealed class PreparedPart
{
    /// <exception cref="SqlException">A statement is wrong.</exception>
    public PreparedPart(ExecuteSql request, ScriptPart part, NodeFacts node)
    {
        var (sql, statements) = (request.Sql, part.Queries);
        CallerRegion = node.CallerRegion;
        Context = new()
        {
            NowUnixMicroseconds = node.Now.WallMillis * 1_000,
            Random = node.Random,
            UuidSecret = node.UuidSecret,
            TimeZones = SystemTimeZones.Instance,
            GatewayRegion = node.GatewayRegion,
        };
        Context.Parameters = [.. sql.Parameters.Select(value => StoredType.Of(value.Type).ToSql(value, Context))];
        SqlType[] types = [.. sql.Parameters.Select(TypeOf)];
        Bound = SystemTimeClause.BoundOf(statements, request.Bound, types, Context);
        if (part.FirstWritten is { } written && Bound is not ReadBound.StrongRead)
        {
            throw SqlErrors.StaleWrite(written.Offset);
        }

        var catalog = new StoreCatalog(node.View, request.Database, OldestOf(Bound, node.Now), CallerRegion);
        var options = new QueryOptions
        {
            DescribeScan = HomeOf,
            PushesDown = node.View.Version >= ClusterVersion.TaggedFields,
            TakesFragments = StoreFragments.AreTakenBy,
        };
        Queries = [.. statements.Select(statement => new PreparedQuery(statement, catalog, types, Context, options))];
        if (Bound is not ReadBound.StrongRead && Queries.Any(static query => query.LocksRows || query.UsesSequences))
        {
            throw SqlErrors.StaleWrite(part.Offset);
        }

        FirstWritten = part.FirstWritten is { } first ? StoreCatalog.InfoOf(TableResolution.Find(first, catalog)) : null;
        Tables = [.. Queries.SelectMany(static query => query.Tables).Select(StoreCatalog.InfoOf).DistinctBy(static table => table.Id)];
        ReadsRows = Queries.Any(static query => !query.Tables.IsEmpty)
            && !statements.All(static one => one is ExplainStatement { Analyze: false });
    }

    public EvaluationContext Context { get; }

    public ImmutableArray<PreparedQuery> Queries { get; }

    /// <summary>The consistency of the request, or of its AS OF SYSTEM TIME.</summary>
    public ReadBound Bound { get; }

    public IReadOnlyList<TableInfo> Tables { get; }

    /// <summary>See <see cref="ScriptPart.FirstWritten"/>.</summary>
    public TableInfo? FirstWritten { get; }

    /// <summary>See <see cref="NodeFacts.CallerRegion"/>.</summary>
    public string CallerRegion { get; }

    public bool ReadsRows { get; }

    public bool UsesSequences => Queries.Any(static query => query.UsesSequences);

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
