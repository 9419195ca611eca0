using System.Data;
using System.Globalization;
using Npgsql;

namespace OrleansGeo.Benchmarks.Peers.Clients;

/// <summary>The work for one transaction.</summary>
/// <param name="IsCommitted">False if the transaction has chosen to roll back.</param>
/// <param name="Retries">The attempts that have ended with a conflict or a deadlock.</param>
/// <param name="Exchanges">The statements of the last attempt, with its commit.</param>
/// <param name="RoundTrips">Their round trips between regions, as OrleansGeo reports them.</param>
internal readonly record struct TransactionCost(bool IsCommitted, int Retries, int Exchanges, int RoundTrips);

/// <summary>One connection, whose statements are prepared and sent one at a time.</summary>
internal sealed class CountingSession : IAsyncDisposable
{
    private readonly NpgsqlConnection _connection;
    private readonly CancellationToken _cancellation;
    private int _exchanges;
    private int _roundTrips;

    private CountingSession(NpgsqlConnection connection, CancellationToken cancellation) =>
        (_connection, _cancellation) = (connection, cancellation);

    public static async Task<CountingSession> OpenAsync(string address, CancellationToken cancellation)
    {
        var settings = new NpgsqlConnectionStringBuilder(address) { Pooling = false, CommandTimeout = 300, MaxAutoPrepare = 100 };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync(cancellation);
        return new(connection, cancellation);
    }

    /// <summary>Executes a statement, and returns its rows.</summary>
    public async Task<List<object[]>> QueryAsync(string text, params object[] values)
    {
        await using var command = new NpgsqlCommand(text, _connection);
        command.Parameters.AddRange(Array.ConvertAll(values, static value => new NpgsqlParameter { Value = value }));
        var rows = new List<object[]>();
        await using (var reader = await command.ExecuteReaderAsync(_cancellation))
        {
            while (await reader.ReadAsync(_cancellation))
            {
                rows.Add(new object[reader.FieldCount]);
                reader.GetValues(rows[^1]);
            }
        }

        CountExchange();
        return rows;
    }

    /// <summary>Executes a statement that must return one row.</summary>
    public async Task<object[]> RowAsync(string text, params object[] values) => await QueryAsync(text, values) is [var row]
        ? row
        : throw new BenchFailedException($"a statement has not returned one row for ({string.Join(", ", values)}): {text}");

    public async Task CopyAsync(string text, IEnumerable<string> lines)
    {
        await using var writer = await _connection.BeginTextImportAsync(text, _cancellation);
        await writer.WriteAsync($"{string.Join('\n', lines)}\n".AsMemory(), _cancellation);
    }

    /// <summary>Runs a transaction, and repeats it after conflicts. Its body returns false to roll it back.</summary>
    public async Task<TransactionCost> TransactAsync(IsolationLevel level, Func<Task<bool>> body)
    {
        for (var retries = 0; ; retries++)
        {
            (_exchanges, _roundTrips) = (0, 0);
            try
            {
                await using var transaction = await _connection.BeginTransactionAsync(level, _cancellation);
                var commits = await body();
                if (commits)
                {
                    await transaction.CommitAsync(_cancellation);
                    CountExchange();
                }

                return new(commits, retries, _exchanges, _roundTrips);
            }
            catch (PostgresException failure)
                when (failure.SqlState is PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.DeadlockDetected)
            {
                _cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private void CountExchange()
    {
        _exchanges++;
        _roundTrips += int.Parse(_connection.PostgresParameters.GetValueOrDefault("geo.round_trips", "0"), CultureInfo.InvariantCulture);
    }
}
