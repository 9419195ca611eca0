using System.Buffers;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Converts the texts in the formats of the protocol between UTF-8 and the encoding of a client.</summary>
/// <param name="encoding">The encoding of the client.</param>
/// <param name="isInput">True to convert from it, and false to convert to it.</param>
internal sealed class Recoder(ClientEncoding encoding, bool isInput)
{
    private const int DimensionsMax = 6;
    private const int DimensionBytes = 2 * sizeof(int);

    /// <summary>Returns the converter for the session of a statement; null if it needs none.</summary>
    public static Recoder? Of(EvaluationContext context, bool isInput) =>
        Of(context.Session?.SettingOf(ClientEncoding.Setting), isInput);

    /// <summary>Returns the converter for an encoding with its usual name; null if it needs none.</summary>
    public static Recoder? Of(string? name, bool isInput) => ClientEncoding.Find(name) is { } found ? new(found, isInput) : null;

    /// <summary>True if the binary format of a type may have texts.</summary>
    public static bool HasText(SqlType type) =>
        (type.Element ?? type) is { Behavior: StringBehavior, Kind: not TypeKind.Letter } or { IsJson: true } or { Kind: TypeKind.Record };

    /// <summary>Converts a text.</summary>
    /// <exception cref="SqlException">22P05 for a character without an equivalent, or 22021 for invalid bytes.</exception>
    public ReadOnlySpan<byte> Text(ReadOnlySpan<byte> text)
    {
        if (Ascii.IsValid(text))
        {
            return text;
        }

        try
        {
            if (isInput)
            {
                return Encoding.UTF8.GetBytes(encoding.Decode(text));
            }

            var output = new ArrayBufferWriter<byte>();
            encoding.Encode(Encoding.UTF8.GetString(text), output, replaces: false);
            return output.WrittenSpan;
        }
        catch (ClientEncodingException mistake)
        {
            throw new SqlException(mistake.State, mistake.Message);
        }
    }

    /// <summary>Converts a value in the binary format. It fails like <see cref="Text"/>, or with 22P03.</summary>
    public ReadOnlySpan<byte> Binary(SqlType type, ReadOnlySpan<byte> value)
    {
        // No record is read, so the nesting that a client claims is never followed.
        if (!HasText(type) || (isInput && type.HasRecords))
        {
            return value;
        }

        if (type is { Element: null, HasRecords: false })
        {
            return Text(value);
        }

        var output = new ArrayBufferWriter<byte>();
        var reader = new WireReader(value);
        var count = CopyNumber(ref reader, output);
        if (type.Element is not null)
        {
            output.Write(reader.Take(DimensionBytes * (1 + Math.Clamp(count, 0, DimensionsMax))));
        }

        while (reader.BytesLeft > 0)
        {
            CopyField(ref reader, type.Element ?? TypeNames.ForOutput(CopyNumber(ref reader, output)), output);
        }

        return output.WrittenSpan;
    }

    /// <summary>Converts the content of a DataRow. A column in the text format has the type text here.</summary>
    public ImmutableArray<byte> Row(ReadOnlySpan<byte> row, ReadOnlySpan<SqlType> types)
    {
        var output = new ArrayBufferWriter<byte>(row.Length);
        var reader = new WireReader(row);
        output.Write(reader.Take(sizeof(short)));
        foreach (var type in types)
        {
            CopyField(ref reader, type, output);
        }

        return [.. output.WrittenSpan];
    }

    private void CopyField(ref WireReader reader, SqlType type, IBufferWriter<byte> output)
    {
        var length = reader.Read<int>();
        var value = length == WireWriter.NullLength ? [] : Binary(type, reader.Take(length));
        output.WriteNumber(length == WireWriter.NullLength ? length : value.Length);
        output.Write(value);
    }

    private static int CopyNumber(ref WireReader reader, IBufferWriter<byte> output)
    {
        var number = reader.Read<int>();
        output.WriteNumber(number);
        return number;
    }
}
