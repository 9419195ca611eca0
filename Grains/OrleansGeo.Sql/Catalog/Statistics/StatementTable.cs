using OrleansGeo.Reports;
using OrleansGeo.Rights;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The view pg_stat_statements. Five columns follow those of PostgreSQL.</summary>
internal static class StatementTable
{
    private const long Oid = 12_900;

    public static SystemTable Create() => new SystemTableBuilder<StatementFigures>(Oid, "pg_stat_statements", """
        userid dbid:oid toplevel:bool queryid:int8 query:text plans:int8 total_plan_time min_plan_time max_plan_time mean_plan_time
        stddev_plan_time:float8 calls:int8 total_exec_time min_exec_time max_exec_time mean_exec_time stddev_exec_time:float8 rows
        shared_blks_hit shared_blks_read shared_blks_dirtied shared_blks_written local_blks_hit local_blks_read local_blks_dirtied
        local_blks_written temp_blks_read temp_blks_written:int8 blk_read_time blk_write_time temp_blk_read_time
        temp_blk_write_time:float8 wal_records wal_fpi:int8 wal_bytes:numeric jit_functions:int8 jit_generation_time:float8
        jit_inlining_count:int8 jit_inlining_time:float8 jit_optimization_count:int8 jit_optimization_time:float8
        jit_emission_count:int8 jit_emission_time:float8 errors rows_read retries:int8 round_trips:float8 regions:jsonb
        """)
        .WithConstant(BuiltInObjects.RoleOid, "userid").WithConstant(true, "toplevel")
        .WithConstant(SqlValue.Numeric(new(0, 0)), "wal_bytes")
        .WithConstant(
            0, "total_plan_time", "min_plan_time", "max_plan_time", "mean_plan_time", "stddev_plan_time", "blk_read_time", "blk_write_time",
            "temp_blk_read_time", "temp_blk_write_time", "jit_generation_time", "jit_inlining_time", "jit_optimization_time",
            "jit_emission_time")
        .With("dbid", static one => one.Database == 0 ? CatalogSnapshot.DefaultDatabaseOid : ObjectOids.Of(one.Database))
        .With("queryid", static one => one.Id)
        .With("query", static one => one.Text)
        .With("calls", static one => one.Calls)
        .With("total_exec_time", static one => SqlValue.Double(one.TotalMs))
        .With("min_exec_time", static one => SqlValue.Double(one.MinMs))
        .With("max_exec_time", static one => SqlValue.Double(one.MaxMs))
        .With("mean_exec_time", static one => SqlValue.Double(one.MeanMs()))
        .With("stddev_exec_time", static one => SqlValue.Double(one.DeviationMs()))
        .With("rows", static one => one.Rows)
        .With("errors", static one => one.Errors)
        .With("rows_read", static one => one.RowsRead)
        .With("retries", static one => one.Retries)
        .With("round_trips", static one => SqlValue.Double(one.RoundTrips()))
        .With("regions", static one => Jsonb.OfMembers(one.Regions.Select(static region => (region.Region, JsonOf(region)))).ToValue())
        .OfLive(ReadAsync, static all => all);

    private static Jsonb JsonOf(RegionCalls region) => Jsonb.OfMembers(
        [("calls", JsonOf(region.Calls)), ("round_trips", JsonOf(region.RoundTrips)), ("total_exec_time", JsonOf(region.TotalMs))]);

    private static Jsonb JsonOf(double number) =>
        Jsonb.OfNumber(new Numeric(new(Math.Round(number * 1_000)), Scale: 3).WithoutTrailingZeros());

    // As in PostgreSQL, a statement that has always failed has no row. Queries divide by the calls.
    private static async Task<IEnumerable<StatementFigures>> ReadAsync(LiveReads reads)
    {
        var (core, request) = (reads.Core, reads.Request);
        long? only = request.Sql.Rights.Everywhere >= RightLevel.Read ? null : StatementStatistics.IdOf(core.View, request.Database) ?? -1;
        var all = await ClusterStatements.ReadAsync(core, reads.Nodes, only);
        HashSet<long> existing = [0, .. core.View.Databases.Values.Select(static database => database.Id)];
        return all.Where(one => one.Calls > 0 && existing.Contains(one.Database));
    }
}
