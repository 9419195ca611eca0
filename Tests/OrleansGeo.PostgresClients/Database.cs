using Npgsql;

namespace OrleansGeo.PostgresClients;

/// <summary>The database on which a library is tried.</summary>
internal sealed record Database(string ConnectionString)
{
    public async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection(ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Executes statements, and returns the first value of their results.</summary>
    public async Task<object?> ExecuteAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
