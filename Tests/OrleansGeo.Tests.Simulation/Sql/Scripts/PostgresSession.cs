using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Npgsql;

namespace OrleansGeo.Tests.Simulation.Sql.Scripts;

/// <summary>
/// Sends simple queries to a PostgreSQL server that asks for no password. Npgsql does not show command tags, so this class reads the
/// messages itself: https://www.postgresql.org/docs/15/protocol-message-formats.html.
/// </summary>
internal sealed class PostgresSession : IDisposable
{
    private const int ProtocolVersion = 3 << 16;

    // The bytes of a column's description before its type, and after it.
    private const int OriginBytes = 6;
    private const int FormatBytes = 8;

    private readonly TcpClient _client;
    private readonly BinaryReader _reader;
    private Dictionary<int, string> _typeNames = [];

    public PostgresSession(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        _client = new(settings.Host!, settings.Port) { NoDelay = true };
        _reader = new(_client.GetStream());
        Send([], [.. BytesOf(ProtocolVersion), .. BytesOf($"user\0{settings.Username}\0database\0{settings.Database}\0TimeZone\0UTC\0")]);
        Assert.Null(Receive().Error);
        ReadTypeNames();
    }

    /// <summary>The statement that is sent when a transaction block has failed; null for none.</summary>
    public string? AfterFailure { get; init; } = "ROLLBACK";

    /// <summary>Executes statements as one request.</summary>
    public ScriptAnswer Run(string sql)
    {
        Send("Q"u8, BytesOf(sql));
        var answer = Receive();
        if (answer.Error is null && answer.Results.Exists(static one => one.Tag is "CREATE EXTENSION" or "CREATE TYPE" or "ALTER TYPE"))
        {
            ReadTypeNames();
        }

        return answer;
    }

    public void Dispose()
    {
        _reader.Dispose();
        _client.Dispose();
    }

    private static byte[] BytesOf(string text) => Encoding.UTF8.GetBytes(text + '\0');

    private static byte[] BytesOf(int number) => [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];

    private void ReadTypeNames() => _typeNames = Run("SELECT oid, format_type(oid, NULL) FROM pg_type").Results[0].Rows
        .ToDictionary(static row => int.Parse(row[0]!, CultureInfo.InvariantCulture), static row => row[1]!);

    private void Send(ReadOnlySpan<byte> kind, byte[] body) =>
        _client.GetStream().Write([.. kind, .. BytesOf(body.Length + sizeof(int)), .. body]);

    private ScriptAnswer Receive()
    {
        var (answer, result) = (new ScriptAnswer([]), new StatementResult([], [], ""));
        while (true)
        {
            var (kind, length) = ((char)_reader.ReadByte(), ReadInt32() - sizeof(int));
            switch (kind)
            {
                case 'T':
                    result.Columns.AddRange(ReadList(ReadColumn));
                    break;
                case 'D':
                    result.Rows.Add(ReadList(() => ReadInt32() is >= 0 and var size ? ReadText(size) : null));
                    break;
                case 'C':
                    answer.Results.Add(result with { Tag = ReadText() });
                    result = new([], [], "");
                    break;
                case 'E':
                    var fields = ReadText(length).Split('\0', StringSplitOptions.RemoveEmptyEntries);
                    answer = answer with { Error = $"{fields.First(static one => one[0] == 'C')[1..]} {string.Join(' ', fields)}" };
                    break;
                case 'R':
                    Assert.True(ReadInt32() == 0, "the reference server asks for a password");
                    break;
                case 'Z':
                    if (_reader.ReadByte() == 'E' && AfterFailure is not null)
                    {
                        Run(AfterFailure);
                    }

                    return answer;
                default:
                    _reader.ReadBytes(length);
                    break;
            }
        }
    }

    private (string Name, string Type) ReadColumn()
    {
        var name = ReadText();
        _reader.ReadBytes(OriginBytes);
        var type = ReadInt32();
        _reader.ReadBytes(FormatBytes);
        return (name, _typeNames.GetValueOrDefault(type, ""));
    }

    private T[] ReadList<T>(Func<T> read) =>
        [.. Enumerable.Range(0, BinaryPrimitives.ReadInt16BigEndian(_reader.ReadBytes(sizeof(short)))).Select(_ => read())];

    private int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(_reader.ReadBytes(sizeof(int)));

    private string ReadText(int length) => Encoding.UTF8.GetString(_reader.ReadBytes(length));

    private string ReadText()
    {
        var bytes = new List<byte>();
        while (_reader.ReadByte() is not 0 and var next)
        {
            bytes.Add(next);
        }

        return Encoding.UTF8.GetString([.. bytes]);
    }
}
