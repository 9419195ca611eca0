namespace OrleansGeo.Tests.Api.Conformance;

public abstract partial class GeoStoreConformance
{
    [Fact]
    public async Task Put_creates_a_row_with_defaults_and_replaces_the_whole_row()
    {
        var created = Ok(await WriteAsync(WriteKind.Put, "Oslo", values: ("pop", Number(1))));
        Assert.True(created.Created);
        Assert.Equal([Text("Oslo")], created.Key);
        Assert.Equal(Text("none"), created.Row!["state"]);
        var replaced = Ok(await WriteAsync(WriteKind.Put, "Oslo", values: ("state", Text("x"))));
        Assert.False(replaced.Created);
        Assert.True(replaced.Version > created.Version);
        var read = Ok(await ReadAsync("Oslo"));
        Assert.Equal(replaced.Version, read.Version);
        Assert.Equal([Text("Oslo")], read.Key);
        Assert.Equal(
            [KeyValuePair.Create("name", Text("Oslo")), KeyValuePair.Create("state", Text("x"))], read.Row.Values.Where(
                value => !value.Value.IsNull));
    }

    [Fact]
    public async Task Merge_changes_only_the_named_columns_and_null_clears_them()
    {
        Ok(await WriteAsync(WriteKind.Put, "Oslo", null, null, ("pop", Number(1)), ("state", Text("x"))));
        var merged = Ok(await WriteAsync(WriteKind.Merge, "Oslo", values: ("pop", Datum.Null)));
        Assert.False(merged.Created);
        Assert.True(merged.Row!["pop"].IsNull);
        Assert.Equal(Text("x"), merged.Row["state"]);
        Refused(GeoErrorKind.NotFound, await WriteAsync(WriteKind.Merge, "Bergen", values: ("pop", Number(1))));
    }

    [Fact]
    public async Task Insert_creates_a_row_only_once()
    {
        Assert.True(Ok(await WriteAsync(WriteKind.Insert, "Oslo", values: ("pop", Number(1)))).Created);
        Refused(GeoErrorKind.AlreadyExists, await WriteAsync(WriteKind.Insert, "Oslo", values: ("pop", Number(2))));
        Assert.Equal(Number(1), Ok(await ReadAsync("Oslo")).Row["pop"]);
    }

    [Fact]
    public async Task Delete_removes_a_row_once_and_the_row_can_be_created_again()
    {
        var put = Ok(await WriteAsync(WriteKind.Put, "Oslo"));
        var deleted = Ok(await WriteAsync(WriteKind.Delete, "Oslo"));
        Assert.Null(deleted.Row);
        Assert.True(deleted.Version > put.Version);
        Refused(GeoErrorKind.NotFound, await ReadAsync("Oslo"));
        Refused(GeoErrorKind.NotFound, await WriteAsync(WriteKind.Delete, "Oslo"));
        var again = Ok(await WriteAsync(WriteKind.Insert, "Oslo"));
        Assert.True(again.Created);
        Assert.True(again.Version > deleted.Version);
    }

    [Fact]
    public async Task Preconditions_are_checked_before_any_write()
    {
        var exists = Precondition.None with { IfExists = true };
        var absent = Precondition.None with { IfAbsent = true };
        Refused(GeoErrorKind.PreconditionFailed, await WriteAsync(WriteKind.Put, "Oslo", exists));
        Refused(GeoErrorKind.PreconditionFailed, await WriteAsync(WriteKind.Merge, "Oslo", exists));
        Refused(GeoErrorKind.PreconditionFailed, await WriteAsync(WriteKind.Delete, "Oslo", exists));
        var one = Ok(await WriteAsync(WriteKind.Put, "Oslo", absent, values: ("pop", Number(1))));
        Refused(GeoErrorKind.PreconditionFailed, await WriteAsync(WriteKind.Put, "Oslo", absent));

        var match = Precondition.None with { IfMatch = [HlcTimestamp.Zero, one.Version] };
        var two = Ok(await WriteAsync(WriteKind.Merge, "Oslo", match, values: ("pop", Number(2))));
        Refused(GeoErrorKind.PreconditionFailed, await WriteAsync(WriteKind.Put, "Oslo", match));
        Refused(
            GeoErrorKind.PreconditionFailed,
            await WriteAsync(WriteKind.Delete, "Oslo", Precondition.None with { IfMatch = [HlcTimestamp.Zero] }));
        Refused(
            GeoErrorKind.PreconditionFailed,
            await WriteAsync(WriteKind.Put, "Oslo", Precondition.None with { IfNoneMatch = [two.Version] }));
        Ok(await WriteAsync(WriteKind.Put, "Oslo", Precondition.None with { IfNoneMatch = [one.Version] }, values: ("pop", Number(3))));
        Assert.Equal(Number(3), Ok(await ReadAsync("Oslo")).Row["pop"]);
        Ok(await WriteAsync(WriteKind.Delete, "Oslo", exists));
    }

    [Fact]
    public async Task Only_one_of_several_conditional_writes_succeeds()
    {
        var start = Ok(await WriteAsync(WriteKind.Put, "Oslo", values: ("pop", Number(0))));
        var condition = Precondition.None with { IfMatch = [start.Version] };
        var writes = Enumerable.Range(1, 8).Select(i => WriteAsync(WriteKind.Put, "Oslo", condition, values: ("pop", Number(i)))).ToArray();
        var results = await Task.WhenAll(writes);
        var winner = Assert.Single(results, result => result.IsOk);
        Assert.All(results.Where(result => !result.IsOk), result => Refused(GeoErrorKind.PreconditionFailed, result));
        Assert.Equal(winner.Value!.Version, Ok(await ReadAsync("Oslo")).Version);
    }

    [Fact]
    public async Task Retry_with_an_idempotency_key_returns_the_first_outcome_and_writes_once()
    {
        var first = Ok(await WriteAsync(WriteKind.Insert, "Oslo", null, "key-1", ("pop", Number(1))));
        Ok(await WriteAsync(WriteKind.Put, "Oslo", values: ("pop", Number(2))));
        var again = Ok(await WriteAsync(WriteKind.Insert, "Oslo", null, "key-1", ("pop", Number(1))));
        Assert.Equal((first.Version, first.Created), (again.Version, again.Created));
        Assert.Equal(Number(2), Ok(await ReadAsync("Oslo")).Row["pop"]);
        Refused(GeoErrorKind.IdempotencyMismatch, await WriteAsync(WriteKind.Insert, "Oslo", null, "key-1", ("pop", Number(3))));
    }

    [Fact]
    public async Task Error_of_a_write_that_violates_the_schema_names_the_column()
    {
        Assert.Equal("pop", Refused(GeoErrorKind.Unprocessable, await WriteAsync(WriteKind.Put, "Oslo", values: ("pop", Text("x")))).Field);
        Assert.Equal(
            "nope", Refused(GeoErrorKind.Unprocessable, await WriteAsync(WriteKind.Put, "Oslo", values: ("nope", Text("x")))).Field);
        Assert.Equal(
            "state", Refused(GeoErrorKind.Unprocessable, await WriteAsync(WriteKind.Put, "Oslo", values: ("state", Datum.Null))).Field);
        Refused(
            GeoErrorKind.Unprocessable, await Store.WriteRowAsync(City, Write(WriteKind.Put, [Number(1)], null), Options, Cancellation));
        Refused(GeoErrorKind.Unprocessable, await Store.WriteRowAsync(City, Write(WriteKind.Put, [], null), Options, Cancellation));
        Refused(
            GeoErrorKind.Unprocessable,
            await Store.WriteRowAsync(City, Write(WriteKind.Insert, [Datum.Null], null), Options, Cancellation));
        Refused(GeoErrorKind.NotFound, await ReadAsync("Oslo"));
    }

    [Fact]
    public async Task Keys_and_rows_have_size_limits()
    {
        Refused(GeoErrorKind.TooLarge, await WriteAsync(WriteKind.Put, new string('k', GeoLimits.KeyBytesMax + 1)));
        Refused(
            GeoErrorKind.TooLarge,
            await WriteAsync(WriteKind.Put, "Oslo", values: ("state", Text(new string('x', GeoLimits.LargeRowBytesMax + 1)))));
        Ok(await WriteAsync(WriteKind.Put, "Oslo", values: ("state", Text(new string('x', GeoLimits.LargeRowBytesMax - 8_192)))));
    }

    [Fact]
    public async Task Multiple_writes_return_their_outcomes_in_order()
    {
        await PutPairAsync("x", 1, 0);
        ImmutableArray<RowWrite> writes =
        [
            Write(WriteKind.Put, [Text("x"), Number(1)], null, ("v", Number(1))), Write(WriteKind.Insert, [Text("x"), Number(1)], null),
            Write(WriteKind.Insert, [Text("x"), Number(2)], null), Write(WriteKind.Merge, [Text("y"), Number(1)], null),
            Write(WriteKind.Put, [Text("z"), Number(1)], Precondition.None with { IfExists = true }),
        ];
        var results = Ok(await Store.WriteRowsAsync(Pair, writes, Options, Cancellation)).Items;
        Assert.Equal(5, results.Length);
        Assert.False(Ok(results[0]).Created);
        Refused(GeoErrorKind.AlreadyExists, results[1]);
        Assert.True(Ok(results[2]).Created);
        Refused(GeoErrorKind.NotFound, results[3]);
        Refused(GeoErrorKind.PreconditionFailed, results[4]);
        Assert.Equal(2, Ok(await ScanPairsAsync(All())).Rows.Length);
    }
}
