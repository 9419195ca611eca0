using System.Runtime.InteropServices;
using OrleansGeo.Primitives;
using static OrleansGeo.Api.Postgres.Messages.FrontendMessage;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>Parses the messages that follow the startup.</summary>
internal static class FrontendParser
{
    // PostgreSQL cuts longer names off, which can make two of them equal.
    private const int NameCharsMax = 255;

    private static readonly Sync s_sync = new();
    private static readonly Flush s_flush = new();

    /// <summary>Returns the maximum length of a message of a type; null for an unknown type.</summary>
    public static int? BytesMaxOf(byte type) => (char)type switch
    {
        'Q' or 'P' or 'B' or 'd' or 'F' => PostgresLimits.MessageBytesMax,
        'D' or 'E' or 'C' or 'S' or 'H' or 'c' or 'f' or 'p' or 'X' => PostgresLimits.ShortMessageBytesMax,
        _ => null,
    };

    /// <inheritdoc cref="Invalid.IsSimple"/>
    public static bool IsSimple(byte type) => (char)type is 'Q' or 'F' or 'S';

    /// <summary>Parses the content of a message. The result keeps no reference to the bytes.</summary>
    public static FrontendMessage Read(byte type, ReadOnlySpan<byte> bytes, ClientEncoding? encoding = null)
    {
        var body = new MessageBody(bytes, encoding);
        FrontendMessage message = (char)type switch
        {
            'Q' => new Query(body.ReadString()),
            'P' => new Parse(ReadName(ref body), body.ReadString(), ReadTypes(ref body)),
            'B' => ReadBind(ref body),
            'D' => new Describe(ReadIsPortal(ref body), ReadName(ref body)),
            'E' => new Execute(ReadName(ref body), Math.Max(0, body.ReadInt32())),
            'C' => new Close(ReadIsPortal(ref body), ReadName(ref body)),
            'S' => s_sync,
            'H' => s_flush,
            'd' => new CopyData(body.ReadBytes(body.Remaining).ToArray()),
            'c' => new CopyDone(),
            'f' => new CopyFail(body.ReadString()),
            'p' => new Password(body.ReadString()),
            'X' => new Terminate(),
            _ => RefuseFunctionCall(ref body),
        };
        return body.Finish() is { } error ? new Invalid(error, IsSimple(type)) : message;
    }

    private static Sync RefuseFunctionCall(ref MessageBody body)
    {
        body.Refuse("the message FunctionCall is not supported; call functions with SELECT", PostgresError.FeatureNotSupported);
        return s_sync;
    }

    private static Bind ReadBind(ref MessageBody body)
    {
        var bytes = body.Remaining;
        var (portal, statement) = (ReadName(ref body), ReadName(ref body));
        var formats = ReadFormats(ref body);
        var count = body.ReadCount(sizeof(int));
        if (formats.Length > 1 && formats.Length != count)
        {
            body.Refuse($"bind message has {formats.Length} parameter formats but {count} parameters");
            count = 0;
        }

        var parameters = count == 0 ? [] : new Datum[count];
        for (var index = 0; index < count; index++)
        {
            var length = body.ReadInt32();
            parameters[index] = length == -1 ? Datum.Null
                : !formats.IsEmpty && formats[formats.Length == 1 ? 0 : index] ? Datum.FromBytes(body.ReadBytes(length).ToArray())
                : Datum.FromString(body.ReadText(length));
        }

        return new(portal, statement, ImmutableCollectionsMarshal.AsImmutableArray(parameters), ReadFormats(ref body), bytes);
    }

    private static ImmutableArray<bool> ReadFormats(ref MessageBody body)
    {
        var count = body.ReadCount(sizeof(short));
        var areBinary = count == 0 ? [] : new bool[count];
        for (var index = 0; index < count; index++)
        {
            var code = body.ReadUInt16();
            areBinary[index] = code == 1;
            if (code > 1)
            {
                body.Refuse($"unsupported format code: {code}");
            }
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(areBinary);
    }

    private static ImmutableArray<int> ReadTypes(ref MessageBody body)
    {
        var count = body.ReadCount(sizeof(int));
        var types = count == 0 ? [] : new int[count];
        for (var index = 0; index < count; index++)
        {
            types[index] = body.ReadInt32();
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(types);
    }

    private static string ReadName(ref MessageBody body)
    {
        var name = body.ReadString();
        if (name.Length > NameCharsMax)
        {
            body.Refuse($"the name of a statement or portal has more than {NameCharsMax} characters", PostgresError.LimitExceeded);
        }

        return name;
    }

    private static bool ReadIsPortal(ref MessageBody body)
    {
        var kind = body.ReadByte();
        if (kind is not ((byte)'P' or (byte)'S'))
        {
            body.Refuse($"invalid message subtype {kind}");
        }

        return kind == 'P';
    }
}
