using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>The bytes do not have the expected format. The message names the value that was read and why it is refused.</summary>
public sealed class CodecException(string message) : Exception(message)
{
    /// <summary>Throws if the condition is true. Pass a constant message, because the argument is evaluated on every call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void ThrowIf([DoesNotReturnIf(true)] bool condition, [ConstantExpected] string message)
    {
        if (condition)
        {
            throw new CodecException(message);
        }
    }
}

/// <summary>
/// Writes the product's own encoding, which is used on the network, on disk and in the simulator. Unsigned integers are LEB128; signed ones
/// are zig-zag encoded first. Bytes and strings follow their length. A top-level value begins with a format version byte.
/// </summary>
public sealed class CodecWriter
{
    private byte[] _buffer;
    private int _length;

    /// <summary>Creates an empty writer.</summary>
    public CodecWriter(int capacity = 256) => _buffer = new byte[capacity];

    /// <summary>The number of bytes written so far.</summary>
    public int Length => _length;

    /// <summary>The written bytes; valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);

    /// <summary>The newest version of the fields that are written. See <see cref="SinceAttribute"/>.</summary>
    public byte FieldVersion { get; private set; } = SinceAttribute.First;

    /// <summary>Discards the written bytes and keeps the buffer.</summary>
    public void Clear() => (_length, FieldVersion) = (0, SinceAttribute.First);

    /// <summary>Writes the version of the fields that follow.</summary>
    public void WriteFieldVersion(byte version) => WriteByte(FieldVersion = version);

    /// <summary>Returns a copy of the written bytes.</summary>
    public byte[] ToArray() => Written.ToArray();

    /// <summary>Writes one byte.</summary>
    public void WriteByte(byte value) => Grow(1)[0] = value;

    /// <summary>Writes one byte, 1 or 0.</summary>
    public void WriteBool(bool value) => WriteByte(value ? (byte)1 : (byte)0);

    /// <summary>Writes an unsigned integer in 1 to 10 bytes.</summary>
    public void WriteUInt64(ulong value)
    {
        while (value >= 0x80)
        {
            WriteByte((byte)(value | 0x80));
            value >>= 7;
        }

        WriteByte((byte)value);
    }

    /// <summary>Writes a signed integer in zig-zag encoding.</summary>
    public void WriteInt64(long value) => WriteUInt64(((ulong)value << 1) ^ (ulong)(value >> 63));

    /// <summary>Writes a signed integer in zig-zag encoding.</summary>
    public void WriteInt32(int value) => WriteInt64(value);

    /// <summary>Writes eight bytes, big endian.</summary>
    public void WriteFixed64(ulong value) => BinaryPrimitives.WriteUInt64BigEndian(Grow(8), value);

    /// <summary>Writes the length and the bytes.</summary>
    public void WriteBytes(ReadOnlySpan<byte> value)
    {
        WriteUInt64((ulong)value.Length);
        value.CopyTo(Grow(value.Length));
    }

    /// <summary>Writes bytes without their length.</summary>
    public void WriteRaw(ReadOnlySpan<byte> value) => value.CopyTo(Grow(value.Length));

    /// <summary>Writes the length in bytes and the string in UTF-8.</summary>
    public void WriteString(string value)
    {
        var count = Encoding.UTF8.GetByteCount(value);
        WriteUInt64((ulong)count);
        Encoding.UTF8.GetBytes(value, Grow(count));
    }

    /// <summary>Writes a timestamp in eight bytes.</summary>
    public void WriteTimestamp(HlcTimestamp value) => WriteFixed64(value.Value);

    /// <summary>Writes a key as its length and bytes.</summary>
    public void WriteKey(Key value) => WriteBytes(value.Span);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Grow(int count)
    {
        if (_buffer.Length - _length < count)
        {
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + count));
        }

        var span = _buffer.AsSpan(_length, count);
        _length += count;
        return span;
    }
}

/// <summary>
/// Reads the output of a <see cref="CodecWriter"/>. Every read checks its bounds, or throws <see cref="CodecException"/>.
/// </summary>
public ref struct CodecReader(ReadOnlySpan<byte> source)
{
    private ReadOnlySpan<byte> _rest = source;

    /// <summary>The number of bytes that are left.</summary>
    public readonly int Remaining => _rest.Length;

    /// <summary>The newest version of the fields in these bytes. See <see cref="SinceAttribute"/>.</summary>
    public byte FieldVersion { get; private set; } = SinceAttribute.First;

    /// <summary>Reads one byte.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte ReadByte()
    {
        Require(1);
        var value = _rest[0];
        _rest = _rest[1..];
        return value;
    }

    /// <summary>Reads one byte that must be 1 or 0.</summary>
    public bool ReadBool() => ReadByte() switch
    {
        0 => false,
        1 => true,
        var other => throw new CodecException($"a boolean is 0 or 1, not {other}"),
    };

    /// <summary>Reads an unsigned integer.</summary>
    public ulong ReadUInt64()
    {
        // Most counts, lengths and ids have one byte. This part is small enough to be inlined.
        if (_rest is not [< 0x80 and var first, ..])
        {
            return ReadLongUInt64();
        }

        _rest = _rest[1..];
        return first;
    }

    private ulong ReadLongUInt64()
    {
        ulong value = 0;
        var rest = _rest;
        for (var (i, shift) = (0, 0); shift < 64; i++, shift += 7)
        {
            if (i >= rest.Length)
            {
                throw TooShort(1, 0);
            }

            var b = rest[i];
            if (shift == 63 && b > 1)
            {
                break;
            }

            value |= (ulong)(b & 0x7F) << shift;
            if ((b & 0x80) == 0)
            {
                _rest = rest[(i + 1)..];
                return value;
            }
        }

        throw new CodecException("an integer is longer than 64 bits");
    }

    /// <summary>Reads a signed integer.</summary>
    public long ReadInt64()
    {
        var raw = ReadUInt64();
        return (long)(raw >> 1) ^ -(long)(raw & 1);
    }

    /// <summary>Reads a signed integer of 32 bits.</summary>
    public int ReadInt32()
    {
        var value = ReadInt64();
        if (value is < int.MinValue or > int.MaxValue)
        {
            throw new CodecException($"{value} does not fit 32 bits");
        }

        return (int)value;
    }

    /// <summary>Reads a number of items of at least one byte each, so it cannot exceed the number of bytes left.</summary>
    public int ReadCount()
    {
        var count = ReadUInt64();
        if (count > (ulong)_rest.Length)
        {
            throw TooMany(count, _rest.Length);
        }

        return (int)count;
    }

    /// <summary>Reads eight bytes, big endian.</summary>
    public ulong ReadFixed64() => BinaryPrimitives.ReadUInt64BigEndian(ReadRaw(8));

    /// <summary>Reads a length and as many bytes; returns a view of the source.</summary>
    public ReadOnlySpan<byte> ReadBytes() => ReadRaw(ReadCount());

    /// <summary>Reads the given number of bytes; returns a view of the source.</summary>
    public ReadOnlySpan<byte> ReadRaw(int count)
    {
        Require(count);
        var value = _rest[..count];
        _rest = _rest[count..];
        return value;
    }

    /// <summary>Reads a string after its length in bytes.</summary>
    public string ReadString()
    {
        try
        {
            return s_strictUtf8.GetString(ReadBytes());
        }
        catch (DecoderFallbackException)
        {
            throw new CodecException("a string is not UTF-8");
        }
    }

    /// <summary>Reads a timestamp.</summary>
    public HlcTimestamp ReadTimestamp() => new(ReadFixed64());

    /// <summary>Reads a key and copies it.</summary>
    public Key ReadKey() => new(ReadBytes().ToArray());

    /// <summary>Reads and checks the version byte that begins a top-level value.</summary>
    public byte ReadVersion(string what, byte newest)
    {
        var version = ReadByte();
        if (version < 1 || version > newest)
        {
            throw UnknownVersion(what, version, newest);
        }

        return version;
    }

    /// <summary>Reads the version of the fields that follow, and refuses one that is newer than this build.</summary>
    public void ReadFieldVersion(string what) => FieldVersion = ReadVersion(what, SinceAttribute.Newest);

    /// <summary>Throws unless all bytes were read.</summary>
    public readonly void ExpectEnd(string what)
    {
        if (_rest.Length != 0)
        {
            throw new CodecException($"{what} has {_rest.Length} bytes too many");
        }
    }

    private static readonly UTF8Encoding s_strictUtf8 = new(false, true);

    // A method that formats a message is not inlined, and clears a large frame at each call. Scans call these methods for every row.
    private static CodecException TooShort(int needed, int left) => new($"{needed} bytes are needed and {left} are left");

    private static CodecException TooMany(ulong count, int left) => new($"a count of {count} with {left} bytes left");

    private static CodecException UnknownVersion(string what, byte version, byte newest) =>
        new($"{what} has format version {version}; this build reads 1 to {newest}");

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly void Require(int count)
    {
        // A negative count, read from the same bytes, is refused like one that is too large.
        if ((uint)count > (uint)_rest.Length)
        {
            throw TooShort(count, _rest.Length);
        }
    }
}
