using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Unicode;
using OrleansGeo.Api.Postgres.Messages;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Sends single messages of PostgreSQL's protocol, and returns the answers as one line of text.</summary>
public sealed class RawClient(Stream stream) : IAsyncDisposable
{
    public const int TlsCode = 80877103;
    public const int GssCode = 80877104;
    public const int CancelCode = 80877102;

    private readonly List<byte> _unsent = [];
    private Stream _stream = stream;

    public (int ProcessId, int Secret) Key { get; private set; }

    public Dictionary<string, string> Settings { get; } = [];

    /// <summary>The fields of the last error.</summary>
    public Dictionary<char, string> Error { get; } = [];

    /// <summary>True to show each byte of a name or a message as one character, because the connection has another encoding.</summary>
    public bool ShowsBytes { get; set; }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<RawClient> OpenAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        return new(new NetworkStream(socket, ownsSocket: true));
    }

    /// <summary>Encodes fields: a string with its zero byte, a char as one byte, a short, an int, or bytes as they are.</summary>
    public static byte[] Encode(params IEnumerable<object> fields) =>
    [
        .. fields.SelectMany(static field => field switch
        {
            string text => [.. Encoding.UTF8.GetBytes(text), 0],
            char one => [(byte)one],
            short number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
            int number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
            _ => (byte[])field,
        }),
    ];

    public RawClient Bytes(params IEnumerable<object> fields)
    {
        _unsent.AddRange(Encode(fields));
        return this;
    }

    public RawClient Packet(params IEnumerable<object> fields) => Bytes(Encode(fields).Length + 4).Bytes(fields);

    public RawClient Message(char type, params IEnumerable<object> fields) => Bytes(type).Packet(fields);

    public RawClient Startup(params string[] parameters) => Packet([3 << 16, .. parameters, ""]);

    public RawClient Query(string text) => Message('Q', text);

    public RawClient Parse(string text, string name = "") => Message('P', name, text, (short)0);

    /// <summary>Binds parameters: a string as text, bytes as binary.</summary>
    public RawClient Bind(string statement = "", string portal = "", params object[] values) => Message(
        'B',
        [
            portal, statement, (short)values.Length, .. values.Select(static value => (object)(short)(value is string ? 0 : 1)),
            (short)values.Length,
            .. values.Select(static value => value as byte[] ?? Encoding.UTF8.GetBytes((string)value))
                .Select(static b => Encode(b.Length, b)),
            (short)0,
        ]);

    public RawClient Describe(char kind, string name = "") => Message('D', kind, name);

    public RawClient Execute(string portal = "", int rows = 0) => Message('E', portal, rows);

    public RawClient Run(string text, params object[] values) => Parse(text).Bind("", "", values).Describe('P').Execute();

    /// <summary>Runs a statement without parameters, and asks for its rows in the binary format.</summary>
    public RawClient RunBinary(string text) =>
        Parse(text).Message('B', "", "", (short)0, (short)0, (short)1, (short)1).Describe('P').Execute();

    public RawClient Sync() => Message('S');

    public async Task SendAsync(byte[]? more = null)
    {
        await _stream.WriteAsync(_unsent.ToArray(), Cancellation);
        await _stream.WriteAsync(more, Cancellation);
        _unsent.Clear();
    }

    /// <summary>Asks for encryption, and returns the answer.</summary>
    public async Task<char> AskAsync(int code)
    {
        await Packet(code).SendAsync();
        return (char)(await ReadBytesAsync(1))![0];
    }

    public async Task<RawClient> EncryptAsync(SslClientAuthenticationOptions options)
    {
        Assert.Equal('S', await AskAsync(TlsCode));
        return await BeginTlsAsync(options);
    }

    /// <summary>Begins the handshake of TLS without asking for it.</summary>
    public async Task<RawClient> BeginTlsAsync(SslClientAuthenticationOptions options)
    {
        var tls = new SslStream(_stream);
        _stream = tls;
        await tls.AuthenticateAsClientAsync(options, Cancellation);
        return this;
    }

    /// <summary>Sends the messages, and reads until the server waits for the client, closes the connection, or has sent so many.</summary>
    public async Task<string> ReadAsync(int count = int.MaxValue)
    {
        await SendAsync();
        var answers = new List<string>();
        while (answers.Count < count && answers is not [.., "closed" or "password" or "copy in" or "ready I" or "ready T" or "ready E"])
        {
            if (await ReadBytesAsync(5) is not { } header)
            {
                answers.Add("closed");
            }
            else if (Show((char)header[0], (await ReadBytesAsync(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4))!) is { } shown)
            {
                answers.Add(shown);
            }
        }

        return string.Join(", ", answers);
    }

    /// <summary>Reads only the status of a response of HTTP, for a client that leaves the rest unread.</summary>
    public async Task<string> ReadHttpStatusAsync() =>
        await ReadBytesAsync("HTTP/1.1 200".Length) is { } line ? Encoding.ASCII.GetString(line.AsSpan(^3..)) : "closed";

    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private async Task<byte[]?> ReadBytesAsync(int count)
    {
        var bytes = new byte[count];
        return count == 0 || await _stream.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false, Cancellation) == count ? bytes : null;
    }

    private string? Show(char type, byte[] bytes)
    {
        var body = new MessageBody(bytes, ShowsBytes ? ClientEncoding.Find("LATIN1") : null);
        var items = new List<string>();
        for (var left = type is 'T' or 'D' or 't' ? body.ReadUInt16() : 0; left > 0; left--)
        {
            items.Add(type == 'T' ? ReadColumn(ref body)
                : type == 't' ? $"{body.ReadInt32()}" : body.ReadInt32() is >= 0 and var length ? TextOf(body.ReadBytes(length)) : "null");
        }

        var shown = type switch
        {
            'R' => body.ReadInt32() == 3 ? "password" : "ok",
            'S' => Remember(body.ReadString(), body.ReadString()),
            'K' => Remember(body.ReadInt32(), body.ReadInt32()),
            'v' => $"version {body.ReadInt32():x} {body.ReadInt32()} {body.ReadString()}",
            'Z' => $"ready {(char)body.ReadByte()}",
            'C' => body.ReadString(),
            'T' => $"columns {string.Join(' ', items)}",
            'D' => $"row {string.Join(' ', items)}",
            't' => $"parameters {string.Join(' ', items)}".TrimEnd(),
            'E' or 'N' => ReadReport(ref body),
            'd' => $"data {TextOf(body.ReadBytes(body.Remaining)).TrimEnd()}",
            'G' or 'H' when body.ReadBytes(body.Remaining).Length >= 3 => type == 'G' ? "copy in" : "copy out",
            _ => new[] { "parsed", "bound", "dropped", "no data", "suspended", "empty", "copy done" }["123nsIc".IndexOf(type)],
        };
        Assert.Null(body.Finish());
        return shown;
    }

    private static string ReadColumn(ref MessageBody body)
    {
        var (name, _, _, type) = (body.ReadString(), body.ReadInt32(), body.ReadUInt16(), body.ReadInt32());
        return $"{name}:{type}{(body.ReadBytes(8)[^1] == 1 ? " binary" : "")}";
    }

    // Binary values and other encodings are shown in hexadecimal.
    private static string TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && !bytes.Contains((byte)0) ? Encoding.UTF8.GetString(bytes) : $"0x{Convert.ToHexStringLower(bytes)}";

    private string ReadReport(ref MessageBody body)
    {
        Error.Clear();
        while (body.ReadByte() is not 0 and var field)
        {
            Error[(char)field] = body.ReadString();
        }

        return $"{Error['V']} {Error['C']}";
    }

    private string? Remember(string name, string value)
    {
        Settings[name] = value;
        return null;
    }

    private string? Remember(int processId, int secret)
    {
        Key = (processId, secret);
        return null;
    }
}
