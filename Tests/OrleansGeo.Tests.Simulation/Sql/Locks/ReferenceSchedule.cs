using Npgsql;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>Connections to PostgreSQL, each with at most one running statement. It asks the server which of them wait.</summary>
internal sealed class ReferenceSchedule : IDisposable
{
    public const string Waiting = "waits";
    public const string Deadlock = "40P01";

    private readonly NpgsqlConnection _observer;
    private readonly NpgsqlConnection[] _connections;
    private readonly Task<string>[] _answers;

    public ReferenceSchedule(string database, int connections)
    {
        _observer = Open(database);
        _connections = [.. Enumerable.Range(0, connections).Select(_ => Open($"{database};Options=-c deadlock_timeout=20"))];
        _answers = Array.ConvertAll(_connections, static _ => Task.FromResult(""));
    }

    /// <summary>Executes a statement that waits for none, and returns its rows or its SQLSTATE.</summary>
    public string Run(string text) => Execute(_observer, text);

    /// <summary>Sends a statement, and returns the last answer of each connection when all have one or wait without a deadlock.</summary>
    public string[] Send(int connection, string text)
    {
        _answers[connection] = Task.Factory.StartNew(
            () => Execute(_connections[connection], text), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        string[]? answers = null;
        var hasSettled = SpinWait.SpinUntil(() => (answers = TrySettle()) is not null, TimeSpan.FromMinutes(1));
        Assert.True(hasSettled, $"PostgreSQL is stuck in {text}");
        return answers!;
    }

    /// <summary>Ends all statements and transactions.</summary>
    public void Dispose()
    {
        var pids = string.Join(", ", _connections.Select(static one => one.ProcessID));
        Run($"SELECT pg_terminate_backend(pid, 60000) FROM unnest(ARRAY[{pids}]) pid");
        SpinWait.SpinUntil(() => Array.TrueForAll(_answers, static answer => answer.IsCompleted), TimeSpan.FromMinutes(1));
        Array.ForEach([.. _connections, _observer], static connection => connection.Dispose());
    }

    private static NpgsqlConnection Open(string database)
    {
        var connection = new NpgsqlConnection(database);
        connection.Open();
        return connection;
    }

    private static string Execute(NpgsqlConnection connection, string text)
    {
        try
        {
            using var command = new NpgsqlCommand(text, connection) { AllResultTypesAreUnknown = true };
            using var reader = command.ExecuteReader();
            var rows = new List<string>();
            while (reader.Read())
            {
                var values = Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? "" : reader.GetString(i));
                rows.Add(string.Join(' ', values));
            }

            return string.Join("; ", rows);
        }
        catch (PostgresException error)
        {
            return error.SqlState;
        }
    }

    // The state is settled if each running statement waits, directly or not, only for connections that run none.
    private string[]? TrySettle()
    {
        var answers = Array.ConvertAll(_answers, static answer => answer.IsCompleted ? answer.GetAwaiter().GetResult() : Waiting);
        var settled = _connections.Where((_, i) => answers[i] != Waiting).Select(static one => $"{one.ProcessID}").ToHashSet();
        var blockers = _connections.Where((_, i) => answers[i] == Waiting).ToDictionary(
            static one => $"{one.ProcessID}", one => Run($"SELECT unnest(pg_blocking_pids({one.ProcessID}))").Split("; "));
        for (var round = 0; round < blockers.Count; round++)
        {
            settled.UnionWith([.. blockers.Where(one => settled.IsSupersetOf(one.Value)).Select(static one => one.Key)]);
        }

        return settled.Count == _connections.Length ? answers : null;
    }
}
