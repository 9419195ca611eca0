using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests names with signs in backups, undo and upgrades. The script names.sql compares them with PostgreSQL.</summary>
[Long]
public sealed class NameTests
{
    private const string Tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1";

    // In the order of their bytes.
    private static readonly string[] s_names =
        ["\n", "\"", "*", ".", "..", "../../x", "100%", "A", "Größe", "_restoring-a-1", "a", "a.b", "a@1", "c:\\d"];

    private readonly BackupStory _story = new(880_067);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_backup_restores_every_name()
    {
        var (source, target) = (QualifiedNames.PartOf("../My App"), QualifiedNames.PartOf("my.app@2"));
        Ok(Host.Define("""CREATE DATABASE "../My App" """));
        Array.ForEach(s_names, name => Create(name, source));

        _story.BackUp(new(new("main", "full"), new(source)));
        _story.End(_story.BeginRestore("full", target));

        Assert.Equal(string.Join("; ", s_names), Host.Define(Tables, target).Text());
        Assert.All(s_names, name => Assert.Equal(name, Read(name, target)));
        Assert.Equal("my.app@2", Host.Define("SELECT datname FROM pg_database WHERE datname = current_database()", target).Text());
    }

    [Fact]
    public void A_name_with_the_sign_of_dropped_objects_can_be_brought_back()
    {
        var (database, table) = (QualifiedNames.PartOf("a@1"), QualifiedNames.PartOf("t@1"));
        Host.DefineEach("""CREATE DATABASE a; CREATE DATABASE "a@1" """);
        Create("t", database);
        Create("t@1", database);

        Ok(Host.Define("""DROP TABLE "t@1", t""", database));
        _story.Do((store, options) => store.UndropTableAsync(new(database, table), null, options, default));
        Host.DefineEach("""DROP DATABASE "a@1"; DROP DATABASE a""");
        _story.Do((store, options) => store.UndropDatabaseAsync(database, null, options, default));

        Assert.Equal(("t@1", "t@1"), (Host.Define(Tables, database).Text(), Read("t@1", database)));
    }

    [Fact]
    public void A_long_name_is_truncated_with_one_notice()
    {
        var (name, kept) = (new string('ä', 32), new string('ä', 31));
        var connection = new SimSqlConnection(Host.StoreOf(new(LockStory.Europe))!, SqlHost.Database);
        string[] texts = [$"CREATE TABLE {name} (id int)", $"INSERT INTO {name} VALUES (1)", $"BEGIN; SAVEPOINT {name}; COMMIT"];
        string[] expected = [$"identifier \"{name}\" will be truncated to \"{kept}\""];

        Assert.All(texts, text => Assert.Equal(
            expected, Host.Ask(LockStory.Europe, _ => connection.QueryAsync(text)).Results.SelectMany(static one => one.Notices)));
        Assert.Equal(expected, Ok(Host.Query(LockStory.Europe, $"DELETE FROM {name} WHERE id = 1")).Items[0].Notices);
        Assert.Equal(expected, Ok(Host.Define($"SELECT 1; DROP TABLE {name}")).Items.SelectMany(static one => one.Notices));
    }

    private void Create(string name, string database)
    {
        var quoted = QuotedNames.Quote(name);
        Ok(Host.Define(
            $"CREATE TABLE {quoted} ({quoted} text PRIMARY KEY CHECK ({quoted} <> ''), n serial UNIQUE); "
            + $"INSERT INTO {quoted} VALUES ('{name}')",
            database));
    }

    private string Read(string name, string database) =>
        Host.Define($"SELECT {QuotedNames.Quote(name)} FROM {QuotedNames.Quote(name)} WHERE n = 1", database).Text();
}
