using System.Text;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Api.Postgres.Messages;
using static OrleansGeo.Api.Postgres.Messages.FrontendMessage;
using static OrleansGeo.Tests.Api.Postgres.RawClient;

namespace OrleansGeo.Tests.Api.Parsers;

/// <summary>The messages of PostgreSQL's protocol, with changed bytes.</summary>
public sealed class PostgresParserTests
{
    private static readonly byte[][] s_messages =
    [
        Encode('Q', "SELECT 'é'"), Encode('P', "s", "SELECT $1, $2", (short)2, 23, 0), Encode('D', 'P', "p"), Encode('E', "p", 10),
        Encode('B', "p", "s", (short)3, (short)0, (short)1, (short)0, (short)3, 1, '7', 4, 42, -1, (short)1, (short)1),
        Encode('B', "", "", (short)0, (short)1, 2, 'a', 'b', (short)0), Encode('C', 'S', "s"), Encode('S'), Encode('H'),
        Encode('d', "1\t2"), Encode('c'), Encode('f', "reason"), Encode('p', "secret"), Encode('X'),
    ];

    private static readonly byte[][] s_packets =
    [
        Encode(3 << 16, "user", "ann", "database", "shop", "DateStyle", "ISO", "options", @"-c a=b\ c --d-e=f -cg=h", "_pq_.x", "1", ""),
        Encode(TlsCode), Encode(GssCode), Encode(CancelCode, 1, 2),
    ];

    [Fact]
    public void Changed_message_is_refused_or_keeps_its_meaning() => ParserProperty.Holds(
        "message", static prng => s_messages[prng.Below(s_messages.Length)], Rewrite, times: 10);

    [Fact]
    public void Changed_startup_packet_is_refused_or_keeps_its_meaning() => ParserProperty.Holds(
        "startup packet", static prng => s_packets[prng.Below(s_packets.Length)], RewritePacket, times: 5);

    private static byte[] Rewrite(byte[] bytes) =>
        bytes is not [var type, ..] || FrontendParser.BytesMaxOf(type) is null ? throw new RefusedException("no known type")
        : Encode([(char)type, .. FieldsOf(FrontendParser.Read(type, bytes.AsSpan(1)))]);

    private static object[] FieldsOf(FrontendMessage message) => message switch
    {
        Invalid invalid => throw new RefusedException(invalid.Error.Detail),
        Query query => [query.Text],
        Parse parse => [parse.Statement, parse.Text, (short)parse.ParameterTypes.Length, .. parse.ParameterTypes],
        Bind bind =>
        [
            bind.Portal, bind.Statement, Formats([.. bind.Parameters.Select(static value => value.Type == DatumType.Bytes)]),
            (short)bind.Parameters.Length, .. bind.Parameters.Select(Parameter), Formats(bind.BinaryColumns),
        ],
        Describe describe => [describe.IsPortal ? 'P' : 'S', describe.Name],
        Close close => [close.IsPortal ? 'P' : 'S', close.Name],
        Execute execute => [execute.Portal, execute.RowsMax],
        CopyData data => [data.Bytes],
        CopyFail fail => [fail.Reason],
        Password password => [password.Text],
        _ => [],
    };

    private static byte[] Formats(ImmutableArray<bool> areBinary) =>
        Encode([(short)areBinary.Length, .. areBinary.Select(static isBinary => (object)(short)(isBinary ? 1 : 0))]);

    private static byte[] Parameter(Datum value)
    {
        var bytes = value.IsNull ? [] : value.Type == DatumType.Bytes ? value.AsBytes() : Encoding.UTF8.GetBytes(value.AsString());
        return Encode(value.IsNull ? -1 : bytes.Length, bytes);
    }

    private static byte[] RewritePacket(byte[] bytes)
    {
        try
        {
            return StartupPacket.Read(bytes) switch
            {
                StartupPacket.Startup startup => Encode(
                [
                    startup.ClientVersion, .. startup.Settings.SelectMany(static one => new[] { one.Key, one.Value }), "user", startup.User,
                    "database", startup.Database, .. startup.Extensions.SelectMany(static name => new[] { name, "" }), "",
                ]),
                StartupPacket.CancelRequest cancel => Encode(CancelCode, cancel.ProcessId, cancel.Secret),
                var other => Encode(other is StartupPacket.TlsRequest ? TlsCode : GssCode),
            };
        }
        catch (ConnectionEndedException refused)
        {
            throw new RefusedException(refused.Message);
        }
    }
}
