namespace OrleansGeo.Tests.Api.Conformance;

// Secondary indexes of tables with every locality, in a database with all regions of the store.
public abstract partial class GeoStoreConformance
{
    private static readonly TableRef s_users = new("web", "users");
    private ImmutableArray<string> _homes;

    public static TheoryData<string> Localities => ["regional", "global", "by-row"];

    [Theory]
    [MemberData(nameof(Localities))]
    public async Task An_index_follows_every_kind_of_write(string locality)
    {
        await UsersAsync(locality);
        for (var i = 0; i < 6; i++)
        {
            var kind = i % 2 == 0 ? WriteKind.Insert : WriteKind.Put;
            Ok(await UserAsync(kind, $"u{i}", HomeOf(i), ("email", Text($"e{9 - i}")), ("n", Number(i / 3))));
        }

        await IsAsync("u5 e4 1", "u4 e5 1", "u3 e6 1", "u2 e7 0", "u1 e8 0", "u0 e9 0");
        Ok(await UserAsync(WriteKind.Put, "u0", [], ("email", Text("e0")), ("note", Text("x"))));
        Ok(await UserAsync(WriteKind.Merge, "u1", [], ("email", Datum.Null)));
        Ok(await UserAsync(WriteKind.Merge, "u2", [], ("note", Text("y"))));
        Ok(await UserAsync(WriteKind.Increment, "u3", [], ("n", Number(5))));
        Ok(await UserAsync(WriteKind.Delete, "u4", []));
        await IsAsync("u1 - 0", "u0 e0 -", "u5 e4 1", "u3 e6 6", "u2 e7 0");
        var batch = await Store.WriteRowsAsync(
            s_users,
            [
                Write(WriteKind.Merge, [Text("u5")], null, ("n", Number(7))),
                Write(WriteKind.Insert, [Text("u6")], null, ("email", Text("e5"))),
            ],
            Options, Cancellation);
        Assert.All(Ok(batch).Items, item => Ok(item));
        Ok(await TransactAsync(
            Write(WriteKind.Delete, [Text("u0")], null),
            Write(WriteKind.Merge, [Text("u2")], null, ("email", Text("e0"))),
            Write(WriteKind.Insert, [Text("u7")], null, ("email", Text("e7")))));
        await IsAsync("u1 - 0", "u2 e0 0", "u5 e4 7", "u6 e5 -", "u3 e6 6", "u7 e7 -");
        var numbers = Ok(await ByAsync("by-n", All() with { From = [Number(1)], To = [Number(7)] })).Rows;
        Assert.Equal(["u3"], numbers.Select(row => row.Key[0].AsString()));
        numbers = Ok(await ByAsync("by-n", All() with { Prefix = [Number(0)] })).Rows;
        Assert.Equal(["u1", "u2"], numbers.Select(row => row.Key[0].AsString()));
        if (locality == "by-row")
        {
            Ok(await UserAsync(WriteKind.Merge, "u2", [("home", Text(_homes[^1]))], ("n", Number(1))));
            Ok(await UserAsync(WriteKind.Merge, "u3", [("home", Text(_homes[0]))]));
            await IsAsync("u1 - 0", "u2 e0 1", "u5 e4 7", "u6 e5 -", "u3 e6 6", "u7 e7 -");
            var there = Ok(await ByAsync("by-email", All() with { Region = _homes[^1], Prefix = [Text("e0")] })).Rows;
            Assert.Equal(Text(_homes[^1]), Assert.Single(there).Row["home"]);
        }
    }

    [Theory]
    [MemberData(nameof(Localities))]
    public async Task Unique_values_occur_once_and_the_error_names_the_index(string locality)
    {
        await UsersAsync(locality);
        Ok(await UserAsync(WriteKind.Insert, "a", HomeOf(0), ("email", Text("x"))));
        Ok(await UserAsync(WriteKind.Insert, "b", HomeOf(2), ("email", Text("y"))));
        Ok(await UserAsync(WriteKind.Insert, "c", HomeOf(1)));
        Ok(await UserAsync(WriteKind.Insert, "d", HomeOf(2)));
        IsTaken(await UserAsync(WriteKind.Insert, "e", HomeOf(2), ("email", Text("x"))));
        IsTaken(await UserAsync(WriteKind.Put, "e", HomeOf(0), ("email", Text("y"))));
        IsTaken(await UserAsync(WriteKind.Merge, "c", [], ("email", Text("x"))));
        var keyed = Options with { IdempotencyKey = "take-y" };
        var take = Write(WriteKind.Merge, [Text("a")], null, ("email", Text("y")));
        IsTaken(await Store.WriteRowAsync(s_users, take, keyed, Cancellation));
        Assert.Equal("writes[1]", IsTaken(await TransactAsync(
            Write(WriteKind.Merge, [Text("a")], null, ("n", Number(1))),
            Write(WriteKind.Merge, [Text("d")], null, ("email", Text("y"))))).Field);
        Assert.Equal("writes[1]", IsTaken(await TransactAsync(
            Write(WriteKind.Merge, [Text("c")], null, ("email", Text("z"))),
            Write(WriteKind.Merge, [Text("d")], null, ("email", Text("z"))))).Field);

        // One row takes the unique value that the other row releases.
        Ok(await TransactAsync(
            Write(WriteKind.Merge, [Text("b")], null, ("email", Text("x"))),
            Write(WriteKind.Merge, [Text("a")], null, ("email", Text("y")))));
        IsTaken(await Store.WriteRowAsync(s_users, take, keyed, Cancellation));
        await IsAsync("c - -", "d - -", "b x -", "a y -");
        Ok(await UserAsync(WriteKind.Delete, "b", []));
        Ok(await UserAsync(WriteKind.Insert, "e", HomeOf(1), ("email", Text("x"))));
        Assert.Equal("row-exists", Refused(GeoErrorKind.AlreadyExists, await UserAsync(WriteKind.Insert, "e", HomeOf(1))).Code);
        await IsAsync("c - -", "d - -", "e x -", "a y -");
    }

    [Theory]
    [MemberData(nameof(Localities))]
    public async Task Index_can_be_added_to_existing_rows_verified_and_removed(string locality)
    {
        await UsersAsync(locality);
        for (var i = 0; i < 7; i++)
        {
            Ok(await UserAsync(WriteKind.Insert, $"u{i}", HomeOf(i), ("email", Text($"e{i}")), ("note", Text($"{i / 2}"))));
        }

        var keyed = Options with { IdempotencyKey = "by-note" };
        var adding = new IndexWork.Add(new("by-note", ["note"]) { Storing = ["n"] });
        var begun = Ok(await Store.WorkOnIndexAsync(s_users, adding, keyed, Cancellation));
        Assert.Equal(("add-index", "users", "by-note"), (begun.Kind, begun.Table, begun.Index));
        Assert.Equal(begun.Id, Ok(await Store.WorkOnIndexAsync(s_users, adding, keyed, Cancellation)).Id);
        Ok(await UserAsync(WriteKind.Merge, "u0", [], ("note", Text("3"))));
        Assert.Equal(OperationState.Done, (await EndOfAsync(begun.Id)).State);
        Assert.Equal("index-exists", Refused(
            GeoErrorKind.AlreadyExists, await Store.WorkOnIndexAsync(s_users, adding, Options, Cancellation)).Code);
        var found = Ok(await ByAsync("by-note", All() with { Prefix = [Text("3")] })).Rows;
        Assert.Equal(["u0", "u6"], found.Select(row => row.Key[0].AsString()));
        var verifying = new IndexWork.Verify("by-note");
        var verified = await EndOfAsync(Ok(await Store.WorkOnIndexAsync(s_users, verifying, Options, Cancellation)).Id);
        Assert.Equal((OperationState.Done, 0), (verified.State, verified.Faults));

        var unique = new IndexWork.Add(new("one-note", ["note"], Unique: true));
        var failed = await EndOfAsync(Ok(await Store.WorkOnIndexAsync(s_users, unique, Options, Cancellation)).Id);
        Assert.Equal((OperationState.Failed, IndexFault.Duplicate), (failed.State, Assert.Single(failed.Findings).Fault));
        Assert.Contains("one-note", failed.Failure, StringComparison.Ordinal);

        var dropped = await EndOfAsync(Ok(await Store.WorkOnIndexAsync(s_users, new IndexWork.Drop("by-note"), Options, Cancellation)).Id);
        Assert.Equal(OperationState.Done, dropped.State);
        Assert.Equal("unknown-index", Refused(GeoErrorKind.Unprocessable, await ByAsync("by-note", All())).Code);
        Assert.Equal("index-not-found", Refused(
            GeoErrorKind.NotFound, await Store.WorkOnIndexAsync(s_users, new IndexWork.Drop("by-note"), Options, Cancellation)).Code);
        var senseless = new IndexWork.Add(new("by-mars", ["mars"]));
        Assert.Equal("columns", Refused(
            GeoErrorKind.Unprocessable, await Store.WorkOnIndexAsync(s_users, senseless, Options, Cancellation)).Field);
    }

    [Theory]
    [MemberData(nameof(Localities))]
    public async Task Index_pages_share_one_timestamp_and_covered_columns_need_no_rows(string locality)
    {
        await UsersAsync(locality);
        for (var i = 0; i < 5; i++)
        {
            Ok(await UserAsync(
                WriteKind.Insert, $"u{i}", HomeOf(i), ("email", Text($"e{i}")), ("n", Number(i % 2)), ("note", Text($"{i}"))));
        }

        var before = Ok(await ByAsync("by-n", All(1))).Rows[0].Version;
        foreach (var descending in new[] { false, true })
        {
            var (seen, scan) = (new List<string>(), All(2, descending));
            do
            {
                var page = Ok(await ByAsync("by-n", scan));
                seen.AddRange(page.Rows.Select(row => $"{row.Key[0]}{row.Row["note"]}"));
                Ok(await UserAsync(WriteKind.Merge, "u3", [], ("n", Number(seen.Count % 3)), ("note", Text("3"))));
                scan = scan with { PageToken = page.Next };
            }
            while (scan.PageToken is not null);
            Assert.Equal((5, 5), (seen.Count, seen.Distinct().Count()));
        }

        var merged = await UserAsync(WriteKind.Merge, "u3", [], ("n", Number(1)));
        Ok(merged);
        var held = Ok(await ByAsync("by-n", All() with { Columns = ["note", "id"], Prefix = [Number(1)] })).Rows;
        Assert.Equal(["u1 1", "u3 3"], held.Select(row => $"{row.Row["id"]} {row.Row["note"]}"));
        Assert.All(held, row => Assert.Equal((HlcTimestamp.Zero, 2), (row.Version, row.Row.Values.Count)));
        var more = Ok(await ByAsync("by-n", All() with { Columns = ["email"], Prefix = [Number(1)] })).Rows;
        Assert.Equal(["e1", "e3"], more.Select(row => row.Row["email"].AsString()));
        Assert.All(more, row => Assert.True(row.Version > HlcTimestamp.Zero && row.Row.Values.Count == 1));
        var filter = All() with { Where = [new("email", ScanOperator.GreaterOrEqual, Text("e2"))], Columns = ["n"] };
        Assert.Equal(["u2", "u4", "u3"], Ok(await ByAsync("by-n", filter)).Rows.Select(row => row.Key[0].AsString()));

        await AdvanceAsync(TimeSpan.FromSeconds(2));
        Ok(await UserAsync(WriteKind.Merge, "u1", [], ("email", Text("new"))));
        foreach (var bound in new[]
        {
            ReadBound.ExactStaleness(TimeSpan.FromSeconds(1)), ReadBound.BoundedStaleness(TimeSpan.FromSeconds(30)),
        })
        {
            // Without the session, a replica that is behind could answer the bounded read from before the rows were written.
            var options = Options with { Session = bound is ReadBound.Bounded ? merged.Meta.Session : null };
            var byEmail = All() with { Index = "by-email", Prefix = [Text("e2")] };
            var then = Ok(await Store.ScanAsync(s_users, byEmail, bound, options, Cancellation)).Rows;
            Assert.Equal(("u2", "2"), (Assert.Single(then).Key[0].AsString(), then[0].Row["note"].AsString()));
        }

        Assert.Empty(Ok(await ByAsync("by-email", All() with { Prefix = [Text("e1")] })).Rows);
        Assert.Equal("u1", Assert.Single(Ok(await ByAsync("by-email", All() with { Prefix = [Text("new")] })).Rows).Key[0].AsString());
        Assert.Equal(before, Ok(await Store.ReadRowAsync(s_users, [Text("u0")], ReadBound.Strong, Options, Cancellation)).Version);
    }

    [Theory]
    [MemberData(nameof(Localities))]
    public async Task Open_transaction_finds_its_writes_by_index_and_keeps_values_unique(string locality)
    {
        await UsersAsync(locality);
        Ok(await UserAsync(WriteKind.Insert, "a", HomeOf(0), ("email", Text("x"))));
        Ok(await UserAsync(WriteKind.Insert, "b", HomeOf(2), ("email", Text("y"))));
        var id = Ok(await Store.BeginTransactionAsync("web", new(), Options, Cancellation)).Id;
        await StepAsync(id, Write(WriteKind.Merge, [Text("a")], null, ("email", Text("z"))));
        await StepAsync(id, Write(WriteKind.Put, [Text("c")], null, ("email", Text("x"))));
        IsTaken(await Store.StepTransactionAsync(
            "web", id, new TransactionStep.Write([new("users", Write(WriteKind.Put, [Text("d")], null, ("email", Text("y"))))]), Options,
            Cancellation));
        await StepAsync(id, Write(WriteKind.Delete, [Text("b")], null));
        await StepAsync(id, Write(WriteKind.Put, [Text("d")], null, ("email", Text("y"))));
        var page = (TransactionAnswer.Page)Ok(await Store.StepTransactionAsync(
            "web", id, new TransactionStep.Scan("users", All() with { Index = "by-email" }), Options, Cancellation));
        Assert.Equal(["c x", "d y", "a z"], page.Content.Rows.Select(row => $"{row.Key[0]} {row.Row["email"]}"));
        await IsAsync("a x -", "b y -");
        var made = (TransactionAnswer.Committed)Ok(await Store.StepTransactionAsync(
            "web", id, new TransactionStep.Commit(), Options, Cancellation));
        Assert.Equal(4, made.Result.Writes.Length);
        await IsAsync("c x -", "d y -", "a z -");

        var late = Ok(await Store.BeginTransactionAsync("web", new(), Options, Cancellation)).Id;
        await StepAsync(late, Write(WriteKind.Put, [Text("e")], null, ("email", Text("w"))));
        Ok(await UserAsync(WriteKind.Insert, "f", HomeOf(2), ("email", Text("w"))));
        Assert.Equal("transaction-conflict", Refused(GeoErrorKind.Conflict, await Store.StepTransactionAsync(
            "web", late, new TransactionStep.Commit(), Options, Cancellation)).Code);
        await IsAsync("f w -", "c x -", "d y -", "a z -");
    }

    [Fact]
    public async Task Invalid_index_is_rejected()
    {
        await UsersAsync("regional");
        foreach (var index in new IndexSpec[]
        {
            new("bad\0name", ["n"]), new("i", []), new("i", ["nope"]), new("i", ["n", "n"]), new("by-n", ["n"]),
            new("i", ["n"]) { Storing = ["nope"] }, new("i", ["n"]) { Storing = ["n"] }, new("i", ["n"]) { Storing = ["id"] },
        })
        {
            var spec = Users("regional") with { Name = "other" };
            var refused = await Store.CreateTableAsync("web", spec with { Indexes = spec.Indexes.Add(index) }, Options, Cancellation);
            Assert.StartsWith("indexes[2]", Refused(GeoErrorKind.Unprocessable, refused).Field, StringComparison.Ordinal);
        }

        var unknown = await Store.ScanAsync(s_users, All() with { Index = "nope" }, ReadBound.Strong, Options, Cancellation);
        Assert.Equal(("unknown-index", "index"), (Refused(GeoErrorKind.Unprocessable, unknown).Code, unknown.Error!.Field));
    }

    private static TableSpec Users(string locality) => new(
        "users",
        [
            new("id", DatumType.String, Nullable: false), new("email", DatumType.String), new("n", DatumType.Int64),
            new("note", DatumType.String),
        ],
        ["id"],
        locality switch
        {
            "global" => new TableLocality.Global(),
            "by-row" => new TableLocality.RegionalByRow("home"),
            _ => new TableLocality.Regional(),
        })
    {
        Indexes = [new("by-email", ["email"], Unique: true), new("by-n", ["n"]) { Storing = ["note"] }],
    };

    private async Task UsersAsync(string locality)
    {
        var regions = Ok(await Store.GetClusterAsync(Options, Cancellation)).Regions;
        _homes = locality == "by-row" ? regions : [];
        Ok(await Store.CreateDatabaseAsync(new("web", regions[0], regions), Options, Cancellation));
        var made = Ok(await Store.CreateTableAsync("web", Users(locality), Options, Cancellation));
        Assert.Equal(["by-email", "by-n"], made.Spec.Indexes.Select(index => index.Name));
    }

    private (string Column, Datum Value)[] HomeOf(int place) => _homes.IsEmpty ? [] : [("home", Text(_homes[place % _homes.Length]))];

    private Task<GeoResult<WriteResult>> UserAsync(
        WriteKind kind, string id, (string Column, Datum Value)[] home, params (string Column, Datum Value)[] values) =>
        Store.WriteRowAsync(s_users, Write(kind, [Text(id)], null, [.. home, .. values]), Options, Cancellation);

    private Task<GeoResult<ScanPage>> ByAsync(string index, ScanRequest scan, ReadBound? bound = null) =>
        Store.ScanAsync(s_users, scan with { Index = index }, bound ?? ReadBound.Strong, Options, Cancellation);

    private Task<GeoResult<TransactionResult>> TransactAsync(params RowWrite[] writes) => Store.TransactAsync(
        "web", new(TransactionIsolation.Serializable, [], [], [.. writes.Select(write => new TransactionWrite("users", write))]), Options,
        Cancellation);

    private async Task StepAsync(string id, RowWrite write) =>
        Ok(await Store.StepTransactionAsync("web", id, new TransactionStep.Write([new("users", write)]), Options, Cancellation));

    private static GeoError IsTaken<T>(GeoResult<T> result)
        where T : class
    {
        var error = Refused(GeoErrorKind.AlreadyExists, result);
        Assert.Equal(("unique-violation", "by-email"), (error.Code, error.Facts?["index"]));
        Assert.Contains("by-email", error.Detail, StringComparison.Ordinal);
        return error;
    }

    // Checks the rows in the order of their emails, and that every index returns the same data as the rows.
    private async Task IsAsync(params string[] users)
    {
        static string Show(VersionedRow row) =>
            $"{row.Key[0]} {(row.Row["email"].IsNull ? "-" : row.Row["email"])} {(row.Row["n"].IsNull ? "-" : row.Row["n"])}";
        var rows = Ok(await Store.ScanAsync(s_users, All(), ReadBound.Strong, Options, Cancellation)).Rows;
        foreach (var index in new[] { "by-email", "by-n" })
        {
            var found = Ok(await ByAsync(index, All())).Rows;
            Assert.Equal(rows.Select(row => (row.Version, Show(row))).Order(), found.Select(row => (row.Version, Show(row))).Order());
            Assert.Equal(found.Select(Show).Reverse(), Ok(await ByAsync(index, All(descending: true))).Rows.Select(Show));
        }

        Assert.Equal(users, Ok(await ByAsync("by-email", All())).Rows.Select(Show));
    }
}
