using System.Globalization;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>The messages to a client, as named in PostgreSQL's protocol 3.0.</summary>
internal static class BackendMessages
{
    private const int TagCharsMax = 40;

    private static readonly (char Field, string Fact)[] s_errorFields =
        [('D', SqlFacts.Detail), ('H', SqlFacts.Hint), ('P', SqlFacts.Position), ('c', SqlFacts.Column), ('n', SqlFacts.Constraint)];

    public static void AuthenticationOk(this MessageWriter writer) => writer.AddInt32(0).End('R');

    public static void AuthenticationCleartextPassword(this MessageWriter writer) => writer.AddInt32(3).End('R');

    public static void BackendKeyData(this MessageWriter writer, int processId, int secret) =>
        writer.AddInt32(processId).AddInt32(secret).End('K');

    public static void ParameterStatus(this MessageWriter writer, string name, string value) =>
        writer.AddString(name).AddString(value).End('S');

    public static void ParseComplete(this MessageWriter writer) => writer.Write('1');

    public static void BindComplete(this MessageWriter writer) => writer.Write('2');

    public static void CloseComplete(this MessageWriter writer) => writer.Write('3');

    public static void NoData(this MessageWriter writer) => writer.Write('n');

    public static void PortalSuspended(this MessageWriter writer) => writer.Write('s');

    public static void EmptyQueryResponse(this MessageWriter writer) => writer.Write('I');

    public static void CopyDone(this MessageWriter writer) => writer.Write('c');

    public static void CopyInResponse(this MessageWriter writer, SqlCopyRequest copy) => writer.AddFormats(copy).End('G');

    public static void CopyOutResponse(this MessageWriter writer, SqlCopyRequest copy) => writer.AddFormats(copy).End('H');

    public static void ReadyForQuery(this MessageWriter writer, SqlSessionStatus status) => writer.Write('Z', status switch
    {
        SqlSessionStatus.Idle => "I"u8,
        SqlSessionStatus.InBlock => "T"u8,
        _ => "E"u8,
    });

    public static void NegotiateProtocolVersion(this MessageWriter writer, ImmutableArray<string> unknownOptions)
    {
        writer.AddInt32(StartupPacket.Version).AddInt32(unknownOptions.Length);
        foreach (var option in unknownOptions)
        {
            writer.AddString(option);
        }

        writer.End('v');
    }

    public static void ParameterDescription(this MessageWriter writer, ImmutableArray<int> types)
    {
        writer.AddInt16(types.Length);
        foreach (var type in types)
        {
            writer.AddInt32(type);
        }

        writer.End('t');
    }

    public static void RowDescription(this MessageWriter writer, ImmutableArray<SqlResultColumn> columns, ImmutableArray<bool> areBinary)
    {
        writer.AddInt16(columns.Length);
        for (var index = 0; index < columns.Length; index++)
        {
            var column = columns[index];
            var isBinary = areBinary.Length == 1 ? areBinary[0] : index < areBinary.Length && areBinary[index];
            var encoding = column.NameEncoding is { } name ? ClientEncoding.Find(name) : writer.ClientEncoding;
            writer.AddString(column.Name, encoding).AddInt32(column.TableOid).AddInt16(column.ColumnNumber);
            writer.AddInt32(column.TypeOid).AddInt16(SizeOf(column.TypeOid)).AddInt32(column.TypeModifier).AddInt16(isBinary ? 1 : 0);
        }

        writer.End('T');
    }

    public static void CommandComplete(this MessageWriter writer, string command, long? rows)
    {
        if (rows is null || command is not ("SELECT" or "INSERT" or "UPDATE" or "DELETE" or "MERGE" or "COPY" or "FETCH" or "MOVE"))
        {
            writer.AddString(command).End('C');
            return;
        }

        // The zero was once the oid of the inserted row.
        Span<char> tag = stackalloc char[TagCharsMax];
        tag.TryWrite(CultureInfo.InvariantCulture, $"{command} {(command == "INSERT" ? "0 " : "")}{rows.Value}", out var length);
        writer.AddString(tag[..length]).End('C');
    }

    public static void NoticeResponse(this MessageWriter writer, string message) =>
        writer.AddReport("NOTICE", "00000", message).AddByte(0).End('N');

    public static void WarningResponse(this MessageWriter writer, string message) =>
        writer.AddReport("WARNING", "01000", message).AddByte(0).End('N');

    public static void ErrorResponse(this MessageWriter writer, GeoError error, bool isFatal = false)
    {
        Array.ForEach(error.Facts?.GetValueOrDefault(SqlFacts.Notices)?.Split(SqlFacts.Separator) ?? [], writer.NoticeResponse);
        Array.ForEach(error.Facts?.GetValueOrDefault(SqlFacts.Warnings)?.Split(SqlFacts.Separator) ?? [], writer.WarningResponse);
        writer.AddReport(isFatal ? "FATAL" : "ERROR", PostgresError.StateOf(error), error.Detail);
        if (error.Facts?.GetValueOrDefault(SqlFacts.Table) is { } table)
        {
            writer.AddByte('s').AddString(QualifiedNames.SchemaOf(table)).AddByte('t').AddString(QualifiedNames.LocalOf(table));
        }

        foreach (var (field, fact) in s_errorFields)
        {
            if (error.Facts?.GetValueOrDefault(fact) is { } value)
            {
                writer.AddByte(field).AddString(value);
            }
        }

        writer.AddByte(0).End('E');
    }

    private static MessageWriter AddReport(this MessageWriter writer, string severity, string state, string message) => writer
        .AddByte('S').AddString(severity).AddByte('V').AddString(severity).AddByte('C').AddString(state).AddByte('M').AddString(message);

    private static MessageWriter AddFormats(this MessageWriter writer, SqlCopyRequest copy)
    {
        var format = copy.IsBinary ? 1 : 0;
        writer.AddByte(format).AddInt16(copy.Columns);
        for (var column = 0; column < copy.Columns; column++)
        {
            writer.AddInt16(format);
        }

        return writer;
    }

    // The value of pg_type.typlen.
    private static int SizeOf(int typeOid) => typeOid switch
    {
        16 or 18 => 1, // bool, "char"
        21 => 2, // int2
        23 or 24 or 26 or 28 or 700 or 1082 or 2205 or 2206 or 2278 or 4089 => 4, // int4, xid, float4, date, void, oid and its aliases
        20 or 701 or 1083 or 1114 or 1184 => 8, // int8, float8, time, timestamp, timestamptz
        1186 or 2950 => 16, // interval, uuid
        19 => 64, // name
        _ => -1,
    };
}
