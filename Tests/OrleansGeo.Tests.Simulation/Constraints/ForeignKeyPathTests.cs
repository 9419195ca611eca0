using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Constraints.FamilyStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Foreign keys hold on every path that writes, also in races.</summary>
public sealed class ForeignKeyPathTests
{
    private const string ByRow = "REGIONAL BY ROW";
    private const string Europe = "REGIONAL IN \"europe-west1\"";

    private readonly FamilyStory _family = new(3901);
    private int _requests;

    private ScenarioHost Host => _family.Host;

    [Fact]
    public void Each_violation_is_refused_on_each_path() => Tables_of_other_localities_refuse_them_too("REGIONAL", "REGIONAL", "id");

    [Theory]
    [Long]
    [InlineData(ByRow, ByRow, "u")]
    [InlineData(ByRow, Europe, "id")]
    [InlineData("GLOBAL", ByRow, "id")]
    [InlineData(Europe, "GLOBAL", "u")]
    public void Tables_of_other_localities_refuse_them_too(string parents, string children, string column)
    {
        _family.Create($"parents ({column})", parents, children);
        Ok(_family.Story.Send(Children, Child(1, 1), 4));
        (TableRef Table, RowWrite Write)[] violations =
        [
            (Children, Child(2, 9)), (Children, Write(WriteKind.Insert, 2, ("up", 9))), (Children, Write(WriteKind.Merge, 1, ("up", 9))),
            (Children, Write(WriteKind.Increment, 1, ("up", 8))), (Parents, Delete(1)),
            .. column == "u" ? new[] { (Parents, Write(WriteKind.Put, 1)), (Parents, Write(WriteKind.Increment, 1, ("u", 8))) } : [],
        ];
        foreach (var (table, write) in violations)
        {
            Assert.All(Paths(table), path => Assert.Equal($"{path.Name}: 23503 up", $"{path.Name}: {Describe(path.Send(write))}"));
        }

        Assert.Equal("23503 up", _family.Try("UPDATE children SET up = 9 WHERE id = 1"));
        var deletion = _family.Cluster.Do((store, options) => store.DeleteRowsAsync(Parents, new([Value(1)], []), options, default));
        Assert.Contains("violates foreign key constraint \"up\"", _family.Cluster.End(deletion, OperationState.Failed).Failure);
        Assert.Equal("1 1; 3", _family.Run("SELECT id, up FROM children; SELECT count(*) FROM parents"));
    }

    [Theory]
    [Long]
    [InlineData("REGIONAL", "REGIONAL")]
    [InlineData(ByRow, ByRow)]
    [InlineData("GLOBAL", Europe)]
    public void Actions_are_executed_on_each_path(string parents, string children)
    {
        _family.Create("parents (u) ON DELETE CASCADE ON UPDATE CASCADE", parents, children);
        _family.Run("CREATE INDEX ON children (up); CREATE TABLE toys (id int PRIMARY KEY, up int REFERENCES children ON DELETE SET NULL)");
        const string State = "SELECT id, up FROM children; SELECT count(up) FROM toys";
        foreach (var (name, send) in Paths(Parents).Append(("filter", DeleteByFilter)))
        {
            _family.Run("INSERT INTO parents VALUES (7, 7); INSERT INTO children VALUES (1, 7); UPSERT INTO toys VALUES (1, 1)");
            var change = Write(WriteKind.Merge, 7, ("u", 8));
            Assert.Null(name == "filter" ? _family.Story.Send(Parents, change).Error : send(change));
            Assert.Equal($"{name}: 1 8; 1", $"{name}: {_family.Run(State)}");
            Assert.Null(send(Delete(7)));
            Assert.Equal($"{name}: 0", $"{name}: {_family.Run(State)}");
        }

        GeoError? DeleteByFilter(RowWrite write)
        {
            _family.Cluster.End(
                _family.Cluster.Do((store, options) => store.DeleteRowsAsync(Parents, new(write.Key, []), options, default)));
            return null;
        }
    }

    [Fact]
    [ShowsPlantedBug(RequiredParents.BugTrustsParents, "child: ok")]
    [ShowsPlantedBug(ChildScans.BugForgetsSpan, "parent: ok")]
    [ShowsPlantedBug(RequiredParents.BugNeedsVersions, "update: transaction-conflict")]
    public void A_child_and_the_deletion_of_its_parent_never_both_commit()
    {
        _family.Create("parents");
        Assert.Equal("child: transaction-conflict", Race("child", Children, Child(1, 1), Parents, Delete(1)));
        Assert.Equal("parent: transaction-conflict", Race("parent", Parents, Delete(2), Children, Child(2, 2)));
        Assert.Equal("update: ok", Race("update", Children, Child(3, 3), Parents, Write(WriteKind.Increment, 3, ("n", 1))));
        Assert.Equal("2 2; 3 3", _family.Run("SELECT id, up FROM children ORDER BY id"));

        string Race(string name, TableRef table, RowWrite write, TableRef otherTable, RowWrite other)
        {
            var step = _family.Begin();
            Ok(step(new TransactionStep.Write([new(table.Table, write)])));
            Ok(_family.Story.Send(otherTable, other, 2));
            return $"{name}: {step(new TransactionStep.Commit()).Error?.Code ?? "ok"}";
        }
    }

    [Fact]
    [Long]
    public void Children_from_afar_commit_beside_a_busy_parent()
    {
        _family.Create("parents", children: Europe);
        var isOver = false;
        foreach (var node in ScenarioHost.NodesOf(ScenarioHost.Home))
        {
            Host.Begin(async () =>
            {
                while (!isOver)
                {
                    var sql = new SqlText("UPDATE parents SET n = n + 1 WHERE id = 1", []);
                    Ok(await Host.StoreOf(node)!.ExecuteSqlAsync(Parents.Database, sql, ReadBound.Strong, Patient, default));
                }
            });
        }

        Assert.All(Paths(Children).Index(), path => Assert.Null(path.Item.Send(Child(path.Index, 1))));
        Assert.Equal("ok", _family.Try("INSERT INTO children SELECT max(id) + 1, 1 FROM children"));
        isOver = true;
    }

    [Fact]
    public void A_transaction_is_checked_at_its_end_and_a_refusal_is_recorded()
    {
        _family.Create("parents ON DELETE CASCADE");
        TransactionWrite[] both = [new("children", Child(1, 9)), new("parents", Write(WriteKind.Insert, 9))];
        Assert.Equal("writes[1]", Transact([new("children", Child(2, 1)), both[0]], 1, "early")!.Field);
        Assert.Null(Transact(both, 1, null));
        Assert.Equal("23503 up", Describe(Transact([new("children", Child(2, 1)), both[0]], 5, "early")));

        var deleted = Ok(_family.Story.Send(Parents, Delete(9), 1, "once")).Version;
        var step = _family.Begin();
        Ok(step(new TransactionStep.Write([.. both])));
        Ok(step(new TransactionStep.Commit()));
        Assert.Equal(deleted, Ok(_family.Story.Send(Parents, Delete(9), 5, "once")).Version);
        Assert.Equal("1 9", _family.Run("SELECT id, up FROM children"));

        // The answer has only the rows that the client has written.
        step = _family.Begin();
        Ok(step(new TransactionStep.Write([new("parents", Delete(9))])));
        Assert.Single(((TransactionAnswer.Committed)Ok(step(new TransactionStep.Commit()))).Result.Writes);
        Assert.Equal("", _family.Run("SELECT id FROM children"));
    }

    [Fact]
    [Long]
    public void A_moved_row_keeps_its_children_unless_they_refer_to_its_region()
    {
        _family.Create("parents ON DELETE CASCADE", ByRow, ByRow);
        _family.Run("""
            CREATE TABLE users (id int PRIMARY KEY, home text NOT NULL, UNIQUE (home, id)) LOCALITY REGIONAL BY ROW AS home;
            CREATE TABLE posts (id int PRIMARY KEY, home text NOT NULL, up int,
                CONSTRAINT near FOREIGN KEY (home, up) REFERENCES users (home, id) ON UPDATE CASCADE) LOCALITY REGIONAL BY ROW AS home;
            INSERT INTO children (id, up) VALUES (1, 1);
            INSERT INTO users VALUES (1, 'us-east1'); INSERT INTO posts VALUES (1, 'us-east1', 1)
            """);
        var region = ((TableLocality.RegionalByRow)_family.Story.SpecOf(Parents).Locality).Column;
        Ok(_family.Story.Send(Parents, Write(WriteKind.Merge, 1, (region, "us-west1"))));
        Ok(_family.Story.Send(new("geo", "users"), Write(WriteKind.Merge, 1, ("home", "us-west1"))));
        Assert.Equal("1 1; us-west1", _family.Run("SELECT id, up FROM children; SELECT home FROM posts"));
        Assert.Equal(
            "23503 near", Describe(_family.Story.Send(new("geo", "posts"), Write(WriteKind.Merge, 1, ("home", "us-east1"))).Error));

        Assert.Equal("0A000", _family.Try("ALTER TABLE users SET LOCALITY GLOBAL"));
        _family.Run("ALTER TABLE parents SET LOCALITY GLOBAL");
        _family.Run("ALTER TABLE children SET LOCALITY REGIONAL");
        _family.AwaitOperations();
        Assert.Equal("1 1",
            _family.Run("INSERT INTO children (id, up) VALUES (2, 2); DELETE FROM parents WHERE id = 2; SELECT id, up FROM children"));
    }

    // PostgreSQL 15 leaves an orphan here.
    [Fact]
    [Long]
    public void A_cascade_is_refused_if_the_child_rounds_it_away()
    {
        _family.Run("""
            CREATE TABLE prices (amount numeric PRIMARY KEY);
            CREATE TABLE tags (amount numeric(3,1) CONSTRAINT up REFERENCES prices ON UPDATE CASCADE);
            INSERT INTO prices VALUES (1.3); INSERT INTO tags VALUES (1.3)
            """);
        Assert.Equal("23503 up", _family.Try("UPDATE prices SET amount = 1.25"));
    }

    [Fact]
    [Long]
    public void Deep_and_large_cascades_are_refused_whole()
    {
        _family.Run($"""
            CREATE TABLE chain (id int PRIMARY KEY, up int REFERENCES chain ON DELETE CASCADE, INDEX (up));
            INSERT INTO chain SELECT n, nullif(n - 1, -1) FROM generate_series(0, {GeoLimits.CascadeDepthMax + 1}) n
            """);
        var chain = new TableRef("geo", "chain");
        Assert.Equal("cascade-too-deep", _family.Story.Send(chain, Delete(0)).Error?.Code);
        Assert.Equal("54001", _family.Try("DELETE FROM chain WHERE id = 0"));
        Assert.Equal("too-many-steps", _family.Begin()(new TransactionStep.Write([new("chain", Delete(1))])).Error?.Code);
        Ok(_family.Story.Send(chain, Delete(1)));
        Assert.Equal("1", _family.Run("SELECT count(*) FROM chain"));

        ImmutableArray<RowWrite> rows = [.. Enumerable.Range(1, 300).Select(static id => Child(id, id - 1))];
        Assert.Empty(Ok(Host.Ask(1, store => store.ImportRowsAsync(chain, rows, Patient, default))).Failures);
    }

    [Theory]
    [Long]
    [InlineData(1)]
    [InlineData(1_000)]
    public void Children_follow_a_parent_that_two_keys_change_in_turn(int shift)
    {
        _family.Run("""
            CREATE TABLE users (id int PRIMARY KEY);
            CREATE TABLE pairs (a int REFERENCES users ON UPDATE CASCADE, b int REFERENCES users ON UPDATE CASCADE, PRIMARY KEY (a, b));
            CREATE TABLE notes (id int PRIMARY KEY, a int, b int, FOREIGN KEY (a, b) REFERENCES pairs ON UPDATE CASCADE ON DELETE CASCADE);
            INSERT INTO users VALUES (1), (2); INSERT INTO pairs VALUES (1, 2), (2, 2); INSERT INTO notes VALUES (7, 1, 2), (8, 2, 2)
            """);
        _family.Run($"UPDATE users SET id = id + {shift}");
        Assert.Equal("7 1 2; 8 2 2", _family.Run($"SELECT id, a - {shift}, b - {shift} FROM notes ORDER BY id"));
    }

    [Theory]
    [Long]
    [InlineData("UPDATE tenants SET id = id + 1", "10 2; 20 3")]
    [InlineData("WITH gone AS (DELETE FROM tenants WHERE id = 2) UPDATE tenants SET id = 2 WHERE id = 1", "10 2")]
    public void A_child_of_two_keys_with_a_common_column_moves_once(string change, string tasks)
    {
        const string Cascades = "ON UPDATE CASCADE ON DELETE CASCADE";
        _family.Run($"""
            CREATE TABLE tenants (id int PRIMARY KEY);
            CREATE TABLE projects (t int REFERENCES tenants {Cascades}, p int, PRIMARY KEY (t, p));
            CREATE TABLE tasks (
                id int PRIMARY KEY, t int REFERENCES tenants {Cascades}, p int, FOREIGN KEY (t, p) REFERENCES projects {Cascades});
            INSERT INTO tenants VALUES (1), (2); INSERT INTO projects VALUES (1, 1), (2, 1); INSERT INTO tasks VALUES (10, 1, 1), (20, 2, 1)
            """);
        _family.Run(change);
        Assert.Equal(tasks, _family.Run("SELECT id, t FROM tasks ORDER BY id"));
    }

    [Theory]
    [Long]
    [InlineData("region, code, id")]
    [InlineData("code, id")]
    [InlineData("id")]
    public void A_child_that_follows_its_parent_gets_its_computed_region(string key) => Assert.Equal("US us-east1", _family.Run($"""
        CREATE TABLE countries (code text PRIMARY KEY);
        CREATE TABLE shops (
            id int, code text NOT NULL REFERENCES countries ON UPDATE CASCADE,
            region text AS (CASE WHEN code = 'DE' THEN 'europe-west1' ELSE 'us-east1' END) STORED, PRIMARY KEY ({key})
        ) LOCALITY REGIONAL BY ROW AS region;
        INSERT INTO countries VALUES ('DE'); INSERT INTO shops (id, code) VALUES (1, 'DE');
        UPDATE countries SET code = 'US'; SELECT code, region FROM shops
        """));

    [Fact]
    [Long]
    public void A_deletion_by_a_filter_commits_large_cascades_in_parts()
    {
        _family.Create("parents ON DELETE CASCADE");
        _family.Run("CREATE INDEX ON children (up); INSERT INTO children SELECT n, 1 + n % 3 FROM generate_series(1, 4500) n");
        var deletion = _family.Cluster.End(
            _family.Cluster.Do((store, options) => store.DeleteRowsAsync(Parents, RowSelection.All, options, default)));
        Assert.Equal((3, "0"), (deletion.Examined, _family.Run("SELECT count(*) FROM children")));

        var feed = new ChangeRequest(Parents.Database, Parents.Table, new ChangeStart.Since(deletion.Begun));
        var commits = new List<HlcTimestamp>();
        Host.RunUntil(
            () =>
            {
                var page = Ok(Host.Ask(1, store => store.ReadChangesAsync(feed, Patient, default)));
                feed = feed with { Start = new ChangeStart.After(page.Cursor) };
                commits.AddRange(page.Changes.Select(static change => change.Version));
                return commits.Count == 3;
            },
            30_000, "the feed lacks deletions");
        Assert.Equal(2, commits.Distinct().Count());
    }

    [Fact]
    public void A_cascade_does_not_remove_a_child_that_is_written_after_its_parent_is_deleted()
    {
        _family.Create("parents ON DELETE CASCADE");
        TransactionWrite[] writes = [new(Parents.Table, Delete(1)), new(Children.Table, Child(1, 1))];
        Assert.Equal("23503 up", Describe(Transact(writes, 1, null)));
        Assert.Equal("23503 up", Describe(_family.Begin()(new TransactionStep.Write([.. writes])).Error));

        Assert.Null(Transact([writes[1], writes[0]], 1, null));
        Assert.Equal("0; 2", _family.Run("SELECT count(*) FROM children; SELECT count(*) FROM parents"));
    }

    // Node 7 is in another region than a regional table, so it forwards requests of several steps.
    private (string Name, Func<RowWrite, GeoError?> Send)[] Paths(TableRef table) =>
    [
        ("single", write => _family.Story.Send(table, write).Error),
        ("named", write => _family.Story.Send(table, write, 2, $"write-{_requests++}").Error),
        ("forwarded", write => _family.Story.Send(table, write, 7).Error),
        ("batch", write => Ok(Host.Ask(1, store => store.WriteRowsAsync(table, [write], Patient, default))).Items[0].Error),
        ("import", write =>
            Ok(Host.Ask(1, store => store.ImportRowsAsync(table, [write], Patient, default))).Failures.FirstOrDefault()?.Error),
        ("transaction", write => Transact([new(table.Table, write)], 1, null)),
        ("forwarded transaction", write => Transact([new(table.Table, write)], 7, $"transaction-{_requests++}")),
        ("open transaction", write => WriteInOpenTransaction(table, write)),
    ];

    private GeoError? Transact(TransactionWrite[] writes, int node, string? key) => Host.Ask(node, store => store.TransactAsync(
        Parents.Database, new(TransactionIsolation.Serializable, [], [], [.. writes]), Patient with { IdempotencyKey = key },
            default)).Error;

    private GeoError? WriteInOpenTransaction(TableRef table, RowWrite write)
    {
        var step = _family.Begin();
        var error = step(new TransactionStep.Write([new(table.Table, write)])).Error;
        return step(new TransactionStep.Commit()).Error ?? error;
    }
}
