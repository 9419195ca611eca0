using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Localities;

/// <summary>
/// Opaque tokens that a client sends back. A token is the base64url form of a body and 16 bytes of HMAC-SHA256 over it, with the cluster's
/// secret as the key. So every node accepts the tokens of all nodes, and no client can make one. Otherwise a client could send a timestamp
/// that pushes the clocks of the cluster ahead.
/// </summary>
internal static class SignedTokens
{
    private const int MacBytes = 16;

    // Nearly every answer has a token, and setting up a key takes several times as long as signing with it.
    [ThreadStatic]
    private static (byte[] Secret, IncrementalHash Hash)? s_lastKey;

    /// <summary>Returns the token of a body.</summary>
    public static string Seal(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> body)
    {
        Span<byte> token = stackalloc byte[body.Length + MacBytes];
        body.CopyTo(token);
        Span<byte> mac = stackalloc byte[HMACSHA256.HashSizeInBytes];
        Sign(secret, body, mac);
        mac[..MacBytes].CopyTo(token[body.Length..]);
        return Base64Url.EncodeToString(token);
    }

    /// <summary>Reads the body of a token. Returns false unless it was sealed with the same secret.</summary>
    public static bool TryOpen(ReadOnlySpan<byte> secret, string text, out byte[] body)
    {
        body = [];
        if (text.Length > TokenCharsMax || !Base64Url.IsValid(text))
        {
            return false;
        }

        var token = Base64Url.DecodeFromChars(text);
        if (token.Length < MacBytes)
        {
            return false;
        }

        Span<byte> mac = stackalloc byte[HMACSHA256.HashSizeInBytes];
        Sign(secret, token.AsSpan(0, token.Length - MacBytes), mac);
        if (!CryptographicOperations.FixedTimeEquals(mac[..MacBytes], token.AsSpan(token.Length - MacBytes)))
        {
            return false;
        }

        body = token[..^MacBytes];

        // The last character may have unused bits. Check them, so that a body has only one valid token.
        return string.Equals(Base64Url.EncodeToString(token), text, StringComparison.Ordinal);
    }

    /// <summary>Reads a token whose body begins with its kind; null when this cluster did not issue it, or cannot read it.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> secret, string text, byte kind, ItemReader<T> read)
        where T : class
    {
        if (!TryOpen(secret, text, out var body) || body.Length < 2 || body[0] != kind)
        {
            return null;
        }

        try
        {
            var reader = new CodecReader(body.AsSpan(1));
            var token = read(ref reader);
            reader.ExpectEnd("a token");
            return token;
        }
        catch (CodecException)
        {
            return null;
        }
    }

    private static void Sign(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> body, Span<byte> mac)
    {
        if (s_lastKey is not { } key || !secret.SequenceEqual(key.Secret))
        {
            s_lastKey?.Hash.Dispose();
            s_lastKey = key = (secret.ToArray(), IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, secret));
        }

        key.Hash.AppendData(body);
        key.Hash.GetHashAndReset(mac);
    }

    // Enough for two keys and the other fields, and well below the size of a stack.
    private const int TokenCharsMax = 16 * 1024;
}

/// <summary>The highest timestamp that a client has seen. The client sends it from one request to the next.</summary>
internal static class SessionToken
{
    private const byte Version = 1;
    private const byte Kind = (byte)'s';

    /// <summary>Returns the token of a timestamp.</summary>
    public static string Seal(ReadOnlySpan<byte> secret, HlcTimestamp seen)
    {
        var body = new CodecWriter(10);
        body.WriteByte(Kind);
        body.WriteByte(Version);
        body.WriteTimestamp(seen);
        return SignedTokens.Seal(secret, body.Written);
    }

    /// <summary>Reads the timestamp of a token. Returns false when this cluster did not issue it.</summary>
    public static bool TryOpen(ReadOnlySpan<byte> secret, string text, out HlcTimestamp seen)
    {
        seen = default;
        if (!SignedTokens.TryOpen(secret, text, out var body) || body.Length != 10 || body[0] != Kind || body[1] != Version)
        {
            return false;
        }

        var reader = new CodecReader(body.AsSpan(2));
        seen = reader.ReadTimestamp();
        return true;
    }
}

/// <summary>The position of the next page of a scan, and the query to which it belongs.</summary>
/// <param name="TableId">The table.</param>
/// <param name="SchemaVersion">The table's schema version when the previous page was read.</param>
/// <param name="QueryHash">The hash of the query without its limit.</param>
/// <param name="At">The timestamp at which all pages are read.</param>
/// <param name="Rest">The keys that were not read yet.</param>
internal sealed record PageToken(long TableId, int SchemaVersion, ImmutableArray<byte> QueryHash, HlcTimestamp At, KeySpan Rest)
{
    private const byte Version = 1;
    private const byte WithColumns = 2;
    private const byte Kind = (byte)'p';

    /// <summary>The ids of the columns that the query names; none in an old token.</summary>
    public ImmutableArray<int> ColumnIds { get; init; } = [];

    /// <summary>Returns the token as text.</summary>
    public string Seal(ReadOnlySpan<byte> secret)
    {
        var body = new CodecWriter();
        body.WriteByte(Kind);
        body.WriteByte(ColumnIds.IsEmpty ? Version : WithColumns);
        body.WriteInt64(TableId);
        body.WriteInt32(SchemaVersion);
        body.WriteBytes(QueryHash.AsSpan());
        body.WriteTimestamp(At);
        body.WriteKey(Rest.Start);
        body.WriteKey(Rest.End);
        if (!ColumnIds.IsEmpty)
        {
            body.WriteList(ColumnIds, static (writer, id) => writer.WriteInt32(id));
        }

        return SignedTokens.Seal(secret, body.Written);
    }

    /// <summary>Reads a token from its text; null when this cluster did not issue it, or this build cannot read it.</summary>
    public static PageToken? TryOpen(ReadOnlySpan<byte> secret, string text) => SignedTokens.Read(secret, text, Kind, static (ref reader) =>
    {
        var format = reader.ReadVersion("a page token", WithColumns);
        return new PageToken(
            reader.ReadInt64(),
            reader.ReadInt32(),
            [.. reader.ReadBytes()],
            reader.ReadTimestamp(),
            new(reader.ReadKey(), reader.ReadKey()))
        {
            ColumnIds = format == WithColumns ? reader.ReadList(static (ref reader) => reader.ReadInt32()) : [],
        };
    });

    /// <summary>Returns the hash of a query. All pages of a query have the same hash, so the token of another query is rejected.</summary>
    public static ImmutableArray<byte> HashOf(TableRef table, ScanRequest scan)
    {
        var text = new CodecWriter();
        text.WriteString(table.Database);
        text.WriteString(table.Table);
        text.WriteList(scan.Prefix, KeyEncoding.Encode);
        text.WriteBool(scan.From is not null);
        text.WriteList(scan.From ?? [], KeyEncoding.Encode);
        text.WriteBool(scan.To is not null);
        text.WriteList(scan.To ?? [], KeyEncoding.Encode);
        text.WriteList(scan.Where, WriteCondition);
        text.WriteBool(scan.Descending);
        text.WriteOptional(scan.Region);
        if (scan.Index is not null || !scan.Columns.IsEmpty)
        {
            text.WriteOptional(scan.Index);
            text.WriteStrings(scan.Columns);
        }

        return RequestIds.Hash(text.Written);
    }

    // A comparison of a whole column has the same bytes in every build, so that a scan can continue on any node during an upgrade.
    private static void WriteCondition(CodecWriter text, ScanCondition condition)
    {
        text.WriteString(condition.Column);
        text.WriteByte((byte)condition.Operator);
        text.WriteList(ImmutableArray.Create(condition.Literal).AddRange(condition.Path.Select(Datum.FromString)), KeyEncoding.Encode);
        if (condition.IsGroup)
        {
            text.WriteList(condition.Operands, WriteCondition);
        }
    }
}

/// <summary>The ids and body hashes of requests, which are the same for all attempts at one write.</summary>
internal static class RequestIds
{
    /// <summary>Derives a request id from an idempotency key, its database and, in a batch, the position of the write.</summary>
    public static ImmutableArray<byte> FromKey(string database, string idempotencyKey, int position)
    {
        var text = new CodecWriter();
        text.WriteString(database);
        text.WriteString(idempotencyKey);
        text.WriteInt32(position);
        return Hash(text.Written);
    }

    /// <summary>Returns the hash of a write without the defaults that the server adds, so that a later schema does not change it.</summary>
    public static ImmutableArray<byte> BodyHash(long tableId, RowWrite write)
    {
        write = write.Sent ?? write;
        var text = new CodecWriter();
        text.WriteInt64(tableId);
        text.WriteByte((byte)write.Kind);
        text.WriteList(write.Key, KeyEncoding.Encode);
        foreach (var (name, value) in write.Values.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            text.WriteString(name);
            KeyEncoding.Encode(text, value);
        }

        text.WriteByte(0xFF);
        var condition = write.Precondition;
        text.WriteBool(condition.IfExists);
        text.WriteBool(condition.IfAbsent);
        text.WriteList(condition.IfMatch, static (text, version) => text.WriteTimestamp(version));
        text.WriteList(condition.IfNoneMatch, static (text, version) => text.WriteTimestamp(version));
        return Hash(text.Written);
    }

    /// <summary>Returns the hash of a transaction.</summary>
    public static ImmutableArray<byte> BodyHash(TransactionRequest transaction) =>
        Hash(Encode(TransactionMapper.WithoutTrailingZeros(transaction), Wire.StoreCodec.Write));

    /// <summary>Returns the hash of a step of an open transaction.</summary>
    public static ImmutableArray<byte> BodyHash(TransactionStep step) => Hash(Encode(step, Wire.StoreCodec.Write));

    /// <summary>Returns the hash of a request that is described by a text.</summary>
    public static ImmutableArray<byte> Hash(string what) => Hash(Encoding.UTF8.GetBytes(what));

    public static ImmutableArray<byte> Hash(ReadOnlySpan<byte> bytes) => [.. SHA256.HashData(bytes).AsSpan(0, 16)];

    /// <summary>Returns names as a part of such a text. No name has U+0000, so other names give another text.</summary>
    public static string Names(params IEnumerable<string> names) => string.Join(' ', names.Select(static name => name.Replace(' ', '\0')));

    /// <summary>Returns an encoded value as a part of such a text.</summary>
    public static string Hex<T>(T value, ItemWriter<T> write) => Convert.ToHexStringLower(Encode(value, write));

    private static ReadOnlySpan<byte> Encode<T>(T value, ItemWriter<T> write)
    {
        var text = new CodecWriter();
        write(text, value);
        return text.Written;
    }
}
