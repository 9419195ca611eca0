using System.Buffers;
using System.Text;
using Npgsql;

namespace OrleansGeo.Cli.Moving;

/// <summary>A connection to the source or the target of a move. All values are texts, in the same form on both sides.</summary>
internal sealed class DatabaseConnection(NpgsqlConnection connection, CancellationToken cancellation) : IAsyncDisposable
{
    /// <summary>The <c>application_name</c> of all connections of a move.</summary>
    public const string Application = "geo move";

    /// <summary>The settings that give each value one text.</summary>
    public const string ValueOptions =
        "-c DateStyle=ISO -c IntervalStyle=postgres -c TimeZone=UTC -c extra_float_digits=3 -c bytea_output=hex "
        + "-c standard_conforming_strings=on -c statement_timeout=0 -c lock_timeout=0 -c search_path=";

    private const int BufferBytes = 64 * 1024;

    /// <summary>Is raised for each notice of the server.</summary>
    public event NoticeEventHandler Notice
    {
        add => connection.Notice += value;
        remove => connection.Notice -= value;
    }

    /// <summary>The token that cancels all its statements.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Returns the settings of all connections. A statement may take hours, so only TCP finds a lost host.</summary>
    public static NpgsqlConnectionStringBuilder NewSettings() => new()
    {
        ApplicationName = Application,
        ClientEncoding = "UTF8",
        Pooling = false,
        Enlist = false,
        Timeout = 10,
        CommandTimeout = 0,
        TcpKeepAlive = true,
        TcpKeepAliveTime = 10,
        TcpKeepAliveInterval = 2,
        GssEncryptionMode = GssEncryptionMode.Disable,
        IncludeErrorDetail = true,
        ReadBufferSize = BufferBytes,
        WriteBufferSize = BufferBytes,
    };

    /// <summary>Opens a connection. The token cancels all its statements.</summary>
    public static async Task<DatabaseConnection> OpenAsync(NpgsqlConnectionStringBuilder settings, CancellationToken cancellation)
    {
        var opened = new NpgsqlConnection(settings.ConnectionString);
        await opened.OpenAsync(cancellation);
        return new(opened, cancellation);
    }

    /// <summary>Executes statements, and returns the number of rows that they have changed.</summary>
    public async Task<int> ExecuteAsync(string sql)
    {
        await using var command = CommandOf(sql);
        return await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Executes statements one by one.</summary>
    public async Task ExecuteAsync(IEnumerable<string> statements)
    {
        foreach (var statement in statements)
        {
            await ExecuteAsync(statement);
        }
    }

    /// <summary>Returns the rows of a query.</summary>
    public async Task<List<string?[]>> QueryAsync(string sql)
    {
        await using var command = CommandOf(sql);
        command.AllResultTypesAreUnknown = true;
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        var rows = new List<string?[]>();
        while (await reader.ReadAsync(cancellation))
        {
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(column => reader.GetValue(column) as string)]);
        }

        // The errors of later statements arrive here.
        while (await reader.NextResultAsync(cancellation))
        {
        }

        return rows;
    }

    /// <summary>Returns the first column of a query, which has no nulls.</summary>
    public async Task<ImmutableArray<string>> ListAsync(string sql) => [.. (await QueryAsync(sql)).Select(static row => row[0]!)];

    /// <summary>Returns the first value of a query; null if there is none.</summary>
    public async Task<string?> ValueAsync(string sql)
    {
        var rows = await QueryAsync(sql);
        return rows is [var row, ..] ? row[0] : null;
    }

    /// <summary>Returns the rows of a query in the text format of <c>COPY</c>. Read all of them, or close the connection.</summary>
    public async Task<Stream> ReadRowsAsync(string query) =>
        ((StreamReader)await connection.BeginTextExportAsync($"COPY ({query}) TO STDOUT", cancellation)).BaseStream;

    /// <summary>Returns the rows of a query as lines of <c>COPY</c>. Read all of them, or close the connection.</summary>
    public async IAsyncEnumerable<byte[]> ReadLinesAsync(string query)
    {
        // Disposing it after a failure would read all remaining rows.
        var rows = await ReadRowsAsync(query);
        var (buffer, line) = (new byte[BufferBytes], new ArrayBufferWriter<byte>());
        while (await rows.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            var start = 0;
            for (; Array.IndexOf(buffer, (byte)'\n', start, count - start) is >= 0 and var end; start = end + 1)
            {
                line.Write(buffer.AsSpan(start..end));
                yield return line.WrittenSpan.ToArray();
                line.ResetWrittenCount();
            }

            line.Write(buffer.AsSpan(start..count));
        }

        await rows.DisposeAsync();
    }

    /// <summary>Runs some work in a savepoint, and undoes it if the server refuses it permanently. Returns that error.</summary>
    public async Task<PostgresException?> TryAsync(Func<Task> work, bool keeps = true)
    {
        await ExecuteAsync("SAVEPOINT trial");
        PostgresException? error = null;
        try
        {
            await work();
        }
        catch (PostgresException refused) when (!MoveFailures.IsTemporary(refused))
        {
            error = refused;
        }

        await ExecuteAsync(error is null && keeps ? "RELEASE trial" : "ROLLBACK TO trial; RELEASE trial");
        return error;
    }

    /// <summary>Does the same for statements.</summary>
    public Task<PostgresException?> TryAsync(IEnumerable<string> statements, bool keeps = true) =>
        TryAsync(() => ExecuteAsync(statements), keeps);

    /// <summary>Inserts rows in the text format of <c>COPY</c>, and reports each amount of bytes. Call it within a transaction.</summary>
    public async Task WriteRowsAsync(string tableAndColumns, Stream rows, Action<int>? progress = null)
    {
        // Disposing it after a failure would end the data as if it were complete.
        var target = ((StreamWriter)await connection.BeginTextImportAsync($"COPY {tableAndColumns} FROM STDIN", cancellation)).BaseStream;
        var buffer = new byte[BufferBytes];
        for (var isFirst = true; await rows.ReadAsync(buffer, cancellation) is > 0 and var count; isFirst = false)
        {
            // COPY would take the character U+FEFF at the beginning of the first value for the mark of a file.
            var isMarked = isFirst && buffer.AsSpan(0, count).StartsWith(Encoding.UTF8.Preamble);
            await target.WriteAsync(isMarked ? (byte[])[.. @"\357"u8, .. buffer[1..count]] : buffer.AsMemory(0, count), cancellation);
            progress?.Invoke(count);
        }

        await target.DisposeAsync();
        await rows.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await connection.DisposeAsync();
        }
        catch (Exception failed) when (failed is NpgsqlException or OperationCanceledException or InvalidOperationException)
        {
            // Npgsql ends an unfinished COPY here. Its error must not hide the one that has interrupted it.
        }
    }

#pragma warning disable CA2100 // Names and values are quoted by SqlText.
    private NpgsqlCommand CommandOf(string sql) => new(sql, connection);
#pragma warning restore CA2100
}
