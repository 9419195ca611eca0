using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Testing;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>
/// Plays schedules of several connections with PostgreSQL's levels, and compares the answers with those of PostgreSQL 15.
/// <para>
/// A line has the connection, its statement, and after "=>" the answer. Connections 1 to 3 have begun a transaction; 0 has none. Bars
/// separate the answers at READ COMMITTED, REPEATABLE READ and SERIALIZABLE. Where this store differs, its answer follows after a slash.
/// </para>
/// </summary>
public sealed class ScheduleTests
{
    private const string RepeatableRead = "REPEATABLE READ";
    private static readonly string[] s_levels = [ReadCommitted, RepeatableRead, Serializable];

    private readonly LockStory _story = new();

    [Fact]
    public void Repeatable_read_gives_the_answers_of_PostgreSQL_to_Hermitage() => Play("hermitage.txt", RepeatableRead, "REGIONAL");

    [Theory]
    [Long]
    [InlineData(ReadCommitted, "REGIONAL")]
    [InlineData(Serializable, "REGIONAL")]
    [InlineData(RepeatableRead, "GLOBAL")]
    [InlineData(RepeatableRead, "REGIONAL BY ROW")]
    [ShowsPlantedBug(BlockSnapshot.BugRenews, "PMP", RepeatableRead, "GLOBAL")]
    public void Each_level_gives_the_recorded_answers_to_Hermitage(string level, string locality) => Play("hermitage.txt", level, locality);

    [Theory]
    [Long]
    [InlineData("REGIONAL")]
    [InlineData("GLOBAL")]
    [InlineData("REGIONAL BY ROW")]
    [ShowsPlantedBug(SnapshotReads.BugLastUpdaterWins, "a cascade does not reach a newer child", "REGIONAL")]
    public void Writes_and_constraints_meet_a_snapshot_as_in_PostgreSQL(string locality) => Play("snapshots.txt", RepeatableRead, locality);

    [Theory]
    [Long]
    [InlineData(ReadCommitted, "REGIONAL")]
    [InlineData(ReadCommitted, "GLOBAL")]
    [InlineData(ReadCommitted, "REGIONAL BY ROW")]
    [InlineData(RepeatableRead, "REGIONAL")]
    public void Merge_gives_the_recorded_answers_beside_other_writers(string level, string locality) => Play("merge.txt", level, locality);

    private static string ExpectedOf(string answers, string level)
    {
        var all = answers.Split(" | ");
        return all[all.Length == 1 ? 0 : Array.IndexOf(s_levels, level)].Split(" / ")[^1];
    }

    private void Play(string file, string level, string locality)
    {
        Ok(_story.Host.Define(
            $"CREATE TABLE test (id int PRIMARY KEY, value int, code int UNIQUE) LOCALITY {locality}; "
            + $"CREATE TABLE parts (id int PRIMARY KEY, test int REFERENCES test ON DELETE CASCADE, value int) LOCALITY {locality}"));
        _story.Host.RunFor(3_000);
        var text = File.ReadAllText(SourceTree.PathOf($"Tests/OrleansGeo.Tests.Simulation/Sql/Levels/{file}"));
        var differences = text.Split("\n\n").Select(static one => one.Trim().Split('\n'))
            .SelectMany(lines => Play(lines[1..], level).Select(difference => $"{lines[0]}: {difference}")).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private IEnumerable<string> Play(string[] lines, string level)
    {
        Ok(_story.Host.Query(1, "DELETE FROM parts; DELETE FROM test"));
        Ok(_story.Host.Query(1, "INSERT INTO test VALUES (1, 10, 1), (2, 20, 2); INSERT INTO parts VALUES (1, null, 10)"));

        // In a table that is regional by row, inserts of one key wait for each other only within a region.
        SimSqlConnection[] connections = [.. new[] { 1, 2, 3, Europe }.Select(node => _story.Connect(node))];
        foreach (var (number, connection) in connections.Index())
        {
            var begin = number == 0 ? "" : $"BEGIN ISOLATION LEVEL {level}";
            Assert.Equal("", _story.Send(connection, $"SET {SessionSettings.Levels} = postgresql; {begin}"));
        }

        var steps = new List<(string Line, bool HasWaited, Task<SimSqlAnswer> Answer)>();
        foreach (var line in lines)
        {
            steps.FindAll(step => step.Line[0] == line[0]).ForEach(step => _story.Finish(step.Answer));
            var answer = _story.Start(connections[line[0] - '0'], line[3..line.IndexOf(" => ", StringComparison.Ordinal)]);
            var patienceMs = line.Contains("waits", StringComparison.Ordinal) ? 1_000 : 10_000;
            _story.Host.World.RunUntil(() => answer.IsCompleted, _story.Host.World.NowMicros + (patienceMs * 1_000));
            steps.Add((line, !answer.IsCompleted, answer));
        }

        foreach (var (line, hasWaited, answer) in steps)
        {
            var actual = (hasWaited ? "waits, " : "") + (_story.Finish(answer).ToString() is { Length: > 0 } rows ? rows : "no rows");
            if (actual != ExpectedOf(line.Split(" => ")[1], level))
            {
                yield return $"{line}, but got {actual}";
            }
        }

        Array.ForEach(connections, connection => _story.Send(connection, "ROLLBACK"));
    }
}
