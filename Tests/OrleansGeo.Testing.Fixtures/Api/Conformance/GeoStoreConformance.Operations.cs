namespace OrleansGeo.Tests.Api.Conformance;

public abstract partial class GeoStoreConformance
{
    private static readonly DatabaseChange s_restricted = new DatabaseChange.Set(Placement: PlacementPolicy.Restricted);

    [Fact]
    public async Task Database_change_takes_effect_and_its_operation_ends_after_moving_the_data()
    {
        var keyed = Options with { IdempotencyKey = "restrict-1" };
        var begun = Ok(await Store.ChangeDatabaseAsync("geo", s_restricted, keyed, Cancellation));
        Assert.Equal(PlacementPolicy.Restricted, Ok(await Store.GetDatabaseAsync("geo", Options, Cancellation)).Spec.Placement);
        Assert.Equal(("change-database", "geo", "placement: restricted"), (begun.Kind, begun.Database, begun.What));
        Assert.Equal(begun.Id, Ok(await Store.ChangeDatabaseAsync("geo", s_restricted, keyed, Cancellation)).Id);
        var ended = await EndOfAsync(begun.Id);
        Assert.Equal((OperationState.Done, ended.Ranges), (ended.State, ended.RangesDone));
        Assert.Contains(Ok(await Store.ListOperationsAsync(Options, Cancellation)).Items, operation => operation.Id == begun.Id);
        var late = Refused(
            GeoErrorKind.Unprocessable, await Store.SteerOperationAsync(begun.Id, OperationCommand.Cancel, Options, Cancellation));
        Assert.Equal("operation-ended", late.Code);
    }

    [Fact]
    public async Task Rows_can_be_read_and_written_while_their_table_moves()
    {
        var region = Ok(await Store.GetClusterAsync(Options, Cancellation)).Regions[0];
        Ok(await WriteAsync(WriteKind.Put, "Oslo"));
        var begun = Ok(await Store.MoveTableAsync(City, new(new TableLocality.Regional(region)), Options, Cancellation));
        Assert.Equal(("change-table", "city"), (begun.Kind, begun.Table));
        Ok(await ReadAsync("Oslo"));
        Ok(await WriteAsync(WriteKind.Put, "Bergen"));
        Assert.Equal(OperationState.Done, (await EndOfAsync(begun.Id)).State);
        var table = Ok(await Store.GetTableAsync(City, ReadBound.Strong, Options, Cancellation));
        Assert.Equal((new TableLocality.Regional(region), region), (table.Spec.Locality, table.HomeRegion));
        Ok(await ReadAsync("Bergen"));
    }

    [Fact]
    public async Task Invalid_changes_and_changes_of_missing_objects_are_rejected()
    {
        var region = Ok(await Store.GetClusterAsync(Options, Cancellation)).Regions[0];
        foreach (var change in new DatabaseChange[]
        {
            new DatabaseChange.Set(), new DatabaseChange.Set(Survive: SurvivalGoal.Region), new DatabaseChange.AddRegion("mars"),
            new DatabaseChange.DropRegion(region), new DatabaseChange.SetSuperRegion(new("solar", ["mars"])),
        })
        {
            var refused = await Store.ChangeDatabaseAsync("geo", change, Options, Cancellation);
            Assert.NotNull(Refused(GeoErrorKind.Unprocessable, refused).Field);
        }

        Refused(GeoErrorKind.Unprocessable, await Store.MoveTableAsync(City, new(Failover: ["mars"]), Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await Store.ChangeDatabaseAsync("nope", s_restricted, Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await Store.MoveTableAsync(new("geo", "nope"), new(Failover: []), Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await Store.GetOperationAsync("nope", Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await Store.SteerOperationAsync("nope", OperationCommand.Pause, Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await Store.ListLeftBehindAsync("nope", null, 10, Options, Cancellation));
        var lost = await Store.ChangeDatabaseAsync("geo", new DatabaseChange.StartAnew(), Options, Cancellation);
        Assert.Equal("nothing-lost", Refused(GeoErrorKind.Unprocessable, lost).Code);
    }

    [Fact]
    public async Task Cluster_reports_which_failures_it_survives_and_why()
    {
        var survival = Ok(await Store.GetSurvivalAsync(Options, Cancellation));
        Assert.Equal(("cluster", "system"), (survival.Cluster.Name, survival.System.Name));
        Assert.Equal("geo", Assert.Single(survival.Databases).Name);
        Assert.True(survival.Cluster is { AnyNode: true, AnyZone: true, AnyRegion: false, GoalsMet: true });
        Assert.All(survival.Cluster.Shortfalls, shortfall => Assert.StartsWith("region ", shortfall.Loss, StringComparison.Ordinal));
        Assert.NotEmpty(survival.Cluster.Shortfalls);
    }

    private Task<OperationInfo> EndOfAsync(string operation) => Eventually.GetAsync(
        "the operation has ended",
        async () => Ok(await Store.GetOperationAsync(operation, Options, Cancellation)),
        static known => known.Ended is not null,
        clock: Clock);
}
