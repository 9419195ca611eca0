namespace OrleansGeo.Tests.Api.Conformance;

// Columns that are added to a table with rows.
public abstract partial class GeoStoreConformance
{
    private static readonly ImmutableArray<ColumnSpec> s_added =
    [
        new("status", DatumType.String, Default: Datum.FromString("active")), new("level", DatumType.Int64, Default: Datum.FromInt64(5)),
        new("extra", DatumType.Json, Default: Datum.FromJson("""{"a":1}""")),
        new("must", DatumType.String, Nullable: false, Default: Datum.FromString("set")),
    ];

    [Fact]
    public async Task Old_rows_have_the_default_of_an_added_column()
    {
        Ok(await WriteAsync(WriteKind.Put, "old"));
        Ok(await Store.ChangeTableAsync(City, new(s_added), Options, Cancellation));
        Ok(await WriteAsync(WriteKind.Put, "new"));
        foreach (var name in new[] { "old", "new" })
        {
            var row = Ok(await ReadAsync(name)).Row;
            Assert.Equal((Text("active"), Number(5), Text("set")), (row["status"], row["level"], row["must"]));
        }

        await AreActiveAsync("new", "old");

        // A merge changes only the named columns. The others keep their default, and a written null stays null.
        var merged = Ok(await WriteAsync(WriteKind.Merge, "old", values: ("extra", Datum.FromJson("""{"b":2}""")))).Row!;
        Assert.Equal((Datum.FromJson("""{"a":1,"b":2}"""), Text("active")), (merged["extra"], merged["status"]));
        Assert.Equal(Number(6), Ok(await WriteAsync(WriteKind.Increment, "old", values: ("level", Number(1)))).Row!["level"]);
        Assert.True(Ok(await WriteAsync(WriteKind.Merge, "old", values: ("status", Datum.Null))).Row!["status"].IsNull);
        Assert.True(Ok(await WriteAsync(WriteKind.Put, "new", values: ("level", Datum.Null))).Row!["level"].IsNull);
        await AreActiveAsync("new");
        Assert.True(Ok(await ReadAsync("old")).Row["status"].IsNull);
        Assert.True(Ok(await ReadAsync("new")).Row["level"].IsNull);
        Assert.Equal(Number(1), Ok(await WriteAsync(WriteKind.Increment, "new", values: ("level", Number(1)))).Row!["level"]);
        Assert.Equal(Text("again"), Ok(await WriteAsync(WriteKind.Merge, "old", values: ("status", Text("again")))).Row!["status"]);
    }

    [Fact]
    public async Task Conditions_and_indexes_use_the_default_of_an_added_column()
    {
        Ok(await WriteAsync(WriteKind.Put, "old"));
        Ok(await WriteAsync(WriteKind.Put, "other"));
        Ok(await Store.ChangeTableAsync(City, new(s_added), Options, Cancellation));
        var done = Ok(await Store.TransactAsync(
            "geo",
            new(
                TransactionIsolation.Serializable, [],
                [new TransactionCondition.Field("city", [Text("old")], new("status", ScanOperator.Equal, Text("active")))],
                [new("city", Write(WriteKind.Merge, [Text("old")], null, ("status", Datum.Null)))]),
            Options, Cancellation));
        Assert.Single(done.Writes);
        Refused(GeoErrorKind.PreconditionFailed, await Store.TransactAsync(
            "geo",
            new(
                TransactionIsolation.Serializable, [],
                [new TransactionCondition.Field("city", [Text("old")], new("status", ScanOperator.Equal, Text("active")))],
                [new("city", Write(WriteKind.Delete, [Text("old")], null))]),
            Options, Cancellation));

        var index = Ok(await Store.WorkOnIndexAsync(City, new IndexWork.Add(new("by-status", ["status"])), Options, Cancellation));
        Assert.Equal(OperationState.Done, (await EndOfAsync(index.Id)).State);
        var found = Ok(await Store.ScanAsync(
            City, All() with { Index = "by-status", Prefix = [Text("active")] }, ReadBound.Strong, Options, Cancellation));
        Assert.Equal("other", Assert.Single(found.Rows).Key[0].AsString());
    }

    private async Task AreActiveAsync(params string[] names)
    {
        var scan = All() with { Where = [new("status", ScanOperator.Equal, Text("active"))] };
        var page = Ok(await Store.ScanAsync(City, scan, ReadBound.Strong, Options, Cancellation));
        Assert.Equal(names, page.Rows.Select(row => row.Key[0].AsString()));
    }
}
