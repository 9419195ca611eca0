using System.Diagnostics;
using Npgsql;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>One run of a query.</summary>
/// <param name="Rows">The rows as the server has spelled them; empty after an error.</param>
/// <param name="Error">The error; null if there was none.</param>
/// <param name="Ms">The time until the last row.</param>
internal sealed record TpchAnswer(List<string> Rows, string? Error, double Ms);

/// <summary>One connection, whose statements are planned each time.</summary>
internal sealed class TpchSession : IAsyncDisposable
{
    private readonly NpgsqlConnection _connection;
    private readonly CancellationToken _cancellation;

    private TpchSession(NpgsqlConnection connection, CancellationToken cancellation) =>
        (_connection, _cancellation) = (connection, cancellation);

    public static async Task<TpchSession> OpenAsync(string address, CancellationToken cancellation)
    {
        var settings = new NpgsqlConnectionStringBuilder(address) { Pooling = false, CommandTimeout = 0 };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync(cancellation);
        return new(connection, cancellation);
    }

    /// <summary>Creates the tables, fills each with one COPY, and creates the indexes.</summary>
    public async Task LoadAsync(TpchOptions size)
    {
        foreach (var statement in TpchScripts.Tables)
        {
            await ExecuteAsync(statement);
        }

        foreach (var (name, lines) in new TpchData(size).Tables)
        {
            await using var writer = await _connection.BeginTextImportAsync($"COPY {name} FROM STDIN", _cancellation);
            foreach (var line in lines)
            {
                await writer.WriteAsync($"{line}\n".AsMemory(), _cancellation);
            }
        }

        foreach (var statement in TpchScripts.Indexes)
        {
            await ExecuteAsync(statement);
        }
    }

    public async Task ExecuteAsync(string text)
    {
        await using var command = new NpgsqlCommand(text, _connection);
        await command.ExecuteNonQueryAsync(_cancellation);
    }

    public async Task<TpchAnswer> QueryAsync(string text)
    {
        var (rows, clock) = (new List<string>(), Stopwatch.StartNew());
        try
        {
            await using var command = new NpgsqlCommand(text, _connection) { AllResultTypesAreUnknown = true };
            await using var reader = await command.ExecuteReaderAsync(_cancellation);
            while (await reader.ReadAsync(_cancellation))
            {
                rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
            }

            return new(rows, null, clock.Elapsed.TotalMilliseconds);
        }
        catch (PostgresException failure)
        {
            return new([], $"{failure.SqlState} {failure.MessageText}", clock.Elapsed.TotalMilliseconds);
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();
}
