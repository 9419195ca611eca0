using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>Reads the fields of a message. After the first error, all fields are zero or empty.</summary>
internal ref struct MessageBody(ReadOnlySpan<byte> bytes, ClientEncoding? encoding = null)
{
    private ReadOnlySpan<byte> _rest = bytes;

    /// <summary>The first error; null if there was none.</summary>
    public GeoError? Error { get; private set; }

    public readonly int Remaining => _rest.Length;

    public byte ReadByte() => ReadBytes(1) is [var one] ? one : default;

    public int ReadUInt16() => ReadBytes(2) is { Length: 2 } field ? BinaryPrimitives.ReadUInt16BigEndian(field) : 0;

    public int ReadInt32() => ReadBytes(4) is { Length: 4 } field ? BinaryPrimitives.ReadInt32BigEndian(field) : 0;

    /// <summary>Reads the length of a list, and checks that the message can have so many items.</summary>
    public int ReadCount(int itemBytesMin)
    {
        var count = ReadUInt16();
        if (count * itemBytesMin <= _rest.Length)
        {
            return count;
        }

        Refuse("insufficient data left in message");
        return 0;
    }

    public ReadOnlySpan<byte> ReadBytes(int length)
    {
        if ((uint)length > (uint)_rest.Length)
        {
            Refuse("insufficient data left in message");
            return [];
        }

        var field = _rest[..length];
        _rest = _rest[length..];
        return field;
    }

    /// <summary>Reads a text that ends with a zero byte.</summary>
    public string ReadString()
    {
        var length = _rest.IndexOf((byte)0);
        if (length < 0)
        {
            Refuse("invalid string in message");
            return "";
        }

        var text = ReadText(length);
        ReadByte();
        return text;
    }

    public string ReadText(int length)
    {
        var field = ReadBytes(length);
        if (encoding is not null)
        {
            return Decode(field, encoding);
        }

        if (Utf8.IsValid(field) && !field.Contains((byte)0))
        {
            return Encoding.UTF8.GetString(field);
        }

        Refuse("invalid byte sequence for encoding \"UTF8\"", PostgresError.InvalidCharacter);
        return "";
    }

    public void Refuse(string message, string state = PostgresError.ProtocolViolation)
    {
        Error ??= PostgresError.Of(state, message);
        _rest = [];
    }

    /// <summary>Returns the first error, which may be that bytes are left over.</summary>
    public GeoError? Finish()
    {
        if (!_rest.IsEmpty)
        {
            Refuse("invalid message format");
        }

        return Error;
    }

    private string Decode(ReadOnlySpan<byte> field, ClientEncoding from)
    {
        try
        {
            return from.Decode(field);
        }
        catch (ClientEncodingException mistake)
        {
            Refuse(mistake.Message, mistake.State);
            return "";
        }
    }
}
