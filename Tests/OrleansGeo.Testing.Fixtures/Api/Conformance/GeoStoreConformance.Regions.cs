namespace OrleansGeo.Tests.Api.Conformance;

// Tables that are regional by row, in a database with all regions of the store.
public abstract partial class GeoStoreConformance
{
    private static readonly TableRef s_people = new("world", "people");

    [Fact]
    public async Task Row_keeps_its_region_until_it_gets_another_one()
    {
        var regions = await PeopleAsync();
        var table = Ok(await Store.GetTableAsync(s_people, ReadBound.Strong, Options, Cancellation));
        Assert.Contains(table.Spec.Columns, column => column is { Name: "home", Type: DatumType.String, Nullable: false });
        foreach (var region in regions)
        {
            Assert.Equal(Text(region), Ok(await PersonAsync(WriteKind.Insert, region, ("home", Text(region)))).Row!["home"]);
            Assert.Equal(Text(region), Ok(await PersonAsync(WriteKind.Put, region, ("n", Number(1)))).Row!["home"]);
            Assert.Equal(Text(region), Ok(await PersonAsync(WriteKind.Increment, region, ("n", Number(1)))).Row!["home"]);
            Refused(GeoErrorKind.AlreadyExists, await PersonAsync(WriteKind.Insert, region));
            var moved = Ok(await PersonAsync(WriteKind.Merge, region, ("home", Text(regions[0]))));
            Assert.Equal((Text(regions[0]), Number(2)), (moved.Row!["home"], moved.Row["n"]));
            var read = Ok(await Store.ReadRowAsync(s_people, [Text(region)], ReadBound.Strong, Options, Cancellation));
            Assert.Equal((moved.Version, moved.Row["home"]), (read.Version, read.Row["home"]));
        }

        Assert.Equal("region-not-in-database", Refused(
            GeoErrorKind.Unprocessable, await PersonAsync(WriteKind.Put, "nobody", ("home", Text("mars")))).Code);
        Refused(GeoErrorKind.NotFound, await PersonAsync(WriteKind.Merge, "nobody", ("n", Number(1))));
        Refused(GeoErrorKind.NotFound, await PersonAsync(WriteKind.Delete, "nobody"));
        Assert.Contains(Ok(await PersonAsync(WriteKind.Put, "nobody")).Row!["home"].AsString(), regions);
        Ok(await PersonAsync(WriteKind.Delete, "nobody"));
        Refused(GeoErrorKind.NotFound, await Store.ReadRowAsync(s_people, [Text("nobody")], ReadBound.Strong, Options, Cancellation));
    }

    [Fact]
    public async Task Computed_region_follows_its_columns()
    {
        var regions = await PeopleAsync(regions => new("home", new([
            new(regions[^1], [new("n", [Number(1), Number(2)])]), new(regions[0], [])])));
        Assert.Equal(Text(regions[0]), Ok(await PersonAsync(WriteKind.Put, "a")).Row!["home"]);
        Assert.Equal(Text(regions[^1]), Ok(await PersonAsync(WriteKind.Merge, "a", ("n", Number(1)))).Row!["home"]);
        Assert.Equal(Text(regions[^1]), Ok(await PersonAsync(WriteKind.Increment, "a", ("n", Number(1)))).Row!["home"]);
        var last = Ok(await PersonAsync(WriteKind.Increment, "a", ("n", Number(1))));
        Assert.Equal((Text(regions[0]), Number(3)), (last.Row!["home"], last.Row["n"]));

        // A row can be written back as it was read, with every kind of write. A region that differs from the computed one is rejected.
        (string, Datum)[] asRead = [("n", Number(2)), ("home", Text(regions[^1]))];
        Ok(await PersonAsync(WriteKind.Put, "a", asRead));
        Ok(await PersonAsync(WriteKind.Merge, "a", asRead));
        var merge = Write(WriteKind.Merge, [Text("a")], null, asRead);
        Ok(Assert.Single(Ok(await Store.WriteRowsAsync(s_people, [merge], Options, Cancellation)).Items));
        Ok(await Store.TransactAsync(
            s_people.Database, new(TransactionIsolation.Serializable, [], [], [new(s_people.Table, merge)]), Options, Cancellation));
        if (regions.Length > 1)
        {
            (string, Datum)[] wrong = [("n", Number(2)), ("home", Text(regions[0]))];
            Refused(GeoErrorKind.Unprocessable, await PersonAsync(WriteKind.Put, "a", wrong));
            Refused(GeoErrorKind.Unprocessable, await PersonAsync(WriteKind.Merge, "a", wrong));
        }
    }

    [Fact]
    public async Task Rows_of_all_regions_behave_like_rows_of_one_table()
    {
        var regions = await PeopleAsync();
        var names = Enumerable.Range(0, 9).Select(i => $"p{i}").ToImmutableArray();
        for (var i = 0; i < names.Length; i++)
        {
            Ok(await PersonAsync(WriteKind.Insert, names[i], ("n", Number(i)), ("home", Text(regions[i % regions.Length]))));
        }

        var many = Ok(await Store.ReadRowsAsync(
            s_people, [.. names.Add("nobody").Select(name => ImmutableArray.Create(Text(name)))], ReadBound.Strong, Options, Cancellation));
        Assert.Equal([.. Enumerable.Range(0, 9).Select(i => (long?)i), null], many.Items.Select(row => row?.Row["n"].AsInt64()));
        foreach (var descending in new[] { false, true })
        {
            var seen = new List<string>();
            var scan = All(4, descending);
            do
            {
                var page = Ok(await Store.ScanAsync(s_people, scan, ReadBound.Strong, Options, Cancellation));
                seen.AddRange(page.Rows.Select(row => row.Key[0].AsString()));
                Ok(await PersonAsync(WriteKind.Merge, seen[^1], ("home", Text(regions[0]))));
                scan = scan with { PageToken = page.Next };
            }
            while (scan.PageToken is not null);
            Assert.Equal(descending ? names.Reverse() : names, seen);
        }

        Ok(await PersonAsync(WriteKind.Merge, "p5", ("home", Text(regions[^1]))));
        var there = Ok(await Store.ScanAsync(s_people, All() with { Region = regions[^1] }, ReadBound.Strong, Options, Cancellation));
        Assert.Contains(there.Rows, row => row.Key[0].AsString() == "p5");
        Assert.All(there.Rows, row => Assert.Equal(Text(regions[^1]), row.Row["home"]));
        var plain = await Store.ScanAsync(City, All() with { Region = regions[0] }, ReadBound.Strong, Options, Cancellation);
        Refused(GeoErrorKind.Unprocessable, plain);
    }

    [Fact]
    public async Task Transaction_with_rows_of_any_region_is_executed_once()
    {
        var regions = await PeopleAsync();
        Ok(await PersonAsync(WriteKind.Insert, "a", ("n", Number(5)), ("home", Text(regions[0]))));
        Ok(await PersonAsync(WriteKind.Insert, "b", ("n", Number(5)), ("home", Text(regions[^1]))));
        ImmutableArray<Datum> a = [Text("a")], b = [Text("b")];
        var transfer = new TransactionRequest(
            TransactionIsolation.Serializable,
            [new("people", a), new("people", b), new("people", [Text("c")])],
            [
                new TransactionCondition.Field("people", a, new("n", ScanOperator.GreaterOrEqual, Number(5))),
                new TransactionCondition.Field("people", b, new("home", ScanOperator.Equal, Text(regions[^1]))),
                new TransactionCondition.Existence("people", [Text("c")], false),
            ],
            [
                new("people", Write(WriteKind.Increment, a, null, ("n", Number(-5)))),
                new("people", Write(WriteKind.Merge, b, null, ("n", Number(10)), ("home", Text(regions[0])))),
                new("people", Write(WriteKind.Insert, [Text("c")], null, ("n", Number(1)))),
            ]);
        var keyed = Options with { IdempotencyKey = "transfer" };
        var made = Ok(await Store.TransactAsync("world", transfer, keyed, Cancellation));
        Assert.Equal([5L, 5L, null], made.Reads.Select(row => row?.Row["n"].AsInt64()));
        Assert.Equal([false, false, true], made.Writes.Select(write => write.Created));
        Ok(await PersonAsync(WriteKind.Merge, "a", ("home", Text(regions[^1]))));
        var again = Ok(await Store.TransactAsync("world", transfer, keyed, Cancellation));
        Assert.Equal(made.CommitTimestamp, again.CommitTimestamp);
        Assert.Equal([5L, 5L, null], again.Reads.Select(row => row?.Row["n"].AsInt64()));
        Assert.Equal([false, false, true], again.Writes.Select(write => write.Created));
        var refused = Refused(GeoErrorKind.PreconditionFailed, await Store.TransactAsync("world", transfer, Options, Cancellation));
        Assert.Equal("conditions[0]", refused.Field);
        var rows = Ok(await Store.ReadRowsAsync(s_people, [a, b, [Text("c")]], ReadBound.Strong, Options, Cancellation));
        Assert.Equal([0, 10, 1], rows.Items.Select(row => row!.Row["n"].AsInt64()));
        Assert.Equal(Text(regions[0]), rows.Items[1]!.Row["home"]);
    }

    [Fact]
    public async Task An_open_transaction_reads_writes_and_moves_rows_of_any_region()
    {
        var regions = await PeopleAsync();
        Ok(await PersonAsync(WriteKind.Insert, "a", ("n", Number(1)), ("home", Text(regions[^1]))));
        Ok(await PersonAsync(WriteKind.Insert, "b", ("n", Number(2)), ("home", Text(regions[0]))));
        var id = Ok(await Store.BeginTransactionAsync("world", new(), Options, Cancellation)).Id;
        await WorldAsync(id, new TransactionStep.Write(
        [
            new("people", Write(WriteKind.Merge, [Text("a")], null, ("home", Text(regions[0])))),
            new("people", Write(WriteKind.Increment, [Text("a")], null, ("n", Number(1)))),
            new("people", Write(WriteKind.Insert, [Text("c")], null, ("n", Number(3)), ("home", Text(regions[^1])))),
            new("people", Write(WriteKind.Delete, [Text("b")], null)),
        ]));
        var read = (TransactionAnswer.Rows)await WorldAsync(
            id, new TransactionStep.Read([.. "abc".Select(name => new TransactionRead("people", [Text($"{name}")]))]));
        Assert.Equal([2L, null, 3L], read.Items.Select(row => row?.Row["n"].AsInt64()));
        Assert.Equal(Text(regions[0]), read.Items[0]!.Row["home"]);
        var page = (TransactionAnswer.Page)await WorldAsync(id, new TransactionStep.Scan("people", All()));
        Assert.Equal(["a", "c"], page.Content.Rows.Select(row => row.Key[0].AsString()));
        Assert.Equal(Text(regions[^1]), Ok(
            await Store.ReadRowAsync(s_people, [Text("a")], ReadBound.Strong, Options, Cancellation)).Row["home"]);
        var made = ((TransactionAnswer.Committed)await WorldAsync(id, new TransactionStep.Commit())).Result;
        Assert.Equal([false, true, false], made.Writes.OrderBy(write => write.Key[0].AsString() == "b").Select(write => write.Created));
        var rows = Ok(await Store.ScanAsync(s_people, All(), ReadBound.Strong, Options, Cancellation)).Rows;
        Assert.Equal(
            [("a", 2L, regions[0]), ("c", 3L, regions[^1])],
            rows.Select(row => (row.Key[0].AsString(), row.Row["n"].AsInt64(), row.Row["home"].AsString())));

        // A row that was absent when the transaction read it must still be absent at the commit.
        var other = Ok(await Store.BeginTransactionAsync("world", new(), Options, Cancellation)).Id;
        await WorldAsync(other, new TransactionStep.Read([new("people", [Text("d")])]));
        Ok(await PersonAsync(WriteKind.Insert, "d", ("home", Text(regions[^1]))));
        await WorldAsync(other, new TransactionStep.Write([new("people", Write(WriteKind.Put, [Text("a")], null))]));
        Assert.Equal("transaction-conflict", Refused(GeoErrorKind.Conflict, await Store.StepTransactionAsync(
            "world", other, new TransactionStep.Commit(), Options, Cancellation)).Code);
    }

    private async Task<TransactionAnswer> WorldAsync(string id, TransactionStep step) =>
        Ok(await Store.StepTransactionAsync("world", id, step, Options, Cancellation));

    [Fact]
    public async Task Invalid_regional_by_row_locality_is_rejected()
    {
        var regions = await PeopleAsync();
        RegionCase last = new(regions[0], []);
        foreach (var locality in new TableLocality.RegionalByRow[]
        {
            new("n"), new("bad\0name"), new("home", new([new("mars", [])])), new("home", new([last, last])),
            new("home", new([new(regions[0], [new("n", [Number(1)])])])),
            new("home", new([new(regions[0], [new("nope", [Number(1)])]), last])),
            new("home", new([new(regions[0], [new("n", [Text("a")])]), last])), new("home", new([new(regions[0], [new("n", [])]), last])),
            new("home", new([new(regions[0], [new("home", [Text("a")])]), last])), new("home", new([last]), RehomePolicy.OnWrite),
        })
        {
            var spec = People(locality) with { Name = "other" };
            Assert.NotNull(Refused(GeoErrorKind.Unprocessable, await Store.CreateTableAsync("world", spec, Options, Cancellation)).Field);
        }
    }

    private static TableSpec People(TableLocality locality) => new(
        "people", [new("name", DatumType.String, Nullable: false), new("n", DatumType.Int64)], ["name"], locality);

    private Task<ImmutableArray<string>> PeopleAsync() => PeopleAsync(_ => new("home"));

    private async Task<ImmutableArray<string>> PeopleAsync(Func<ImmutableArray<string>, TableLocality.RegionalByRow> locality)
    {
        var regions = Ok(await Store.GetClusterAsync(Options, Cancellation)).Regions;
        Ok(await Store.CreateDatabaseAsync(new("world", regions[0], regions), Options, Cancellation));
        Ok(await Store.CreateTableAsync("world", People(locality(regions)), Options, Cancellation));
        return regions;
    }

    private Task<GeoResult<WriteResult>> PersonAsync(WriteKind kind, string name, params (string Column, Datum Value)[] values) =>
        Store.WriteRowAsync(s_people, Write(kind, [Text(name)], null, values), Options, Cancellation);
}
