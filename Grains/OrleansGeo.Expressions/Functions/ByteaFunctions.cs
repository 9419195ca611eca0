using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>The functions of bytea, and digests.</summary>
internal static class ByteaFunctions
{
    private const int Base64LineBytes = 57;

    public static void AddTo(FunctionCatalog catalog)
    {
        var (bytea, text, integer) = (SqlType.Bytea, SqlType.Text, SqlType.Integer);
        catalog.Add("||", bytea, bytea, bytea, (a, b) => Concatenate(a.AsBytes, b.AsBytes, []));
        catalog.Add("length", bytea, integer, a => SqlValue.Int64(a.AsBytes.Length));
        catalog.Add("octet_length", bytea, integer, a => SqlValue.Int64(a.AsBytes.Length));
        catalog.Add("bit_length", bytea, integer, a => SqlValue.Int64(8L * a.AsBytes.Length));
        catalog.Add("position", bytea, bytea, integer, (a, b) => SqlValue.Int64(TextSearch.IndexOf<byte>(a.AsBytes, b.AsBytes) + 1));
        catalog.Add("overlay", [bytea, bytea, integer], bytea, Overlay);
        catalog.Add("overlay", [bytea, bytea, integer, integer], bytea, Overlay);
        catalog.Add("md5", bytea, text, a => Md5(a.AsBytes));
        catalog.Add("md5", text, text, a => Md5(Encoding.UTF8.GetBytes(a.AsText)));
        catalog.Add("sha256", bytea, bytea, a => SqlValue.Bytea(SHA256.HashData(a.AsBytes)));
        catalog.Add("encode", bytea, text, text, (a, b) => SqlValue.Text(Encode(a.AsBytes, b.AsText)));
        catalog.Add("decode", text, text, bytea, (a, b) => SqlValue.Bytea(Decode(a.AsText, b.AsText)));
        AddEncodings(catalog);
        catalog.AddUnsupported("length", bytea, text);
        foreach (var name in new[] { "substring", "substr" })
        {
            catalog.Add(name, bytea, integer, bytea, (a, b) => SqlValue.Bytea(Slice(a, (b.AsInt64 - 1, long.MaxValue))));
            catalog.Add(name, bytea, integer, integer, bytea, (a, b, c) =>
                SqlValue.Bytea(Slice(a, TextFunctions.SubstringBounds(b.AsInt64, c.AsInt64))));
        }

        foreach (var (name, start, end) in new[] { ("btrim", true, true), ("ltrim", true, false), ("rtrim", false, true) })
        {
            catalog.Add(name, bytea, bytea, bytea, (a, b) => Trim(a.AsBytes, [.. b.AsBytes.Distinct()], start, end));
        }
    }

    private static void AddEncodings(FunctionCatalog catalog)
    {
        const FunctionTraits Traits = FunctionTraits.Stable;
        catalog.Add("convert_from", [SqlType.Bytea, SqlType.Identifier], SqlType.Text,
            static call => SqlValue.Text(WireReader.Text(Recode(call[0].AsBytes, call[1].AsText, isInput: true))), Traits);
        catalog.Add("convert_to", [SqlType.Text, SqlType.Identifier], SqlType.Bytea,
            static call => Concatenate(Recode(Encoding.UTF8.GetBytes(call[0].AsText), call[1].AsText, isInput: false), [], []), Traits);
    }

    private static byte[] Recode(byte[] bytes, string encoding, bool isInput)
    {
        var name = ClientEncoding.NameOf(encoding) ?? throw (ClientEncoding.IsUnsupported(encoding)
            ? SqlException.Unsupported($"the encoding {encoding}")
            : new SqlException(SqlStates.InvalidParameterValue, $"invalid encoding name \"{encoding}\""));
        return Recoder.Of(name, isInput) is { } recoder ? recoder.Text(bytes).ToArray() : bytes;
    }

    [SuppressMessage("Security", "CA5351", Justification = "The caller asks for MD5 by name.")]
    private static SqlValue Md5(byte[] bytes) => SqlValue.Text(Convert.ToHexStringLower(MD5.HashData(bytes)));

    private static SqlValue Concatenate(byte[] a, byte[] b, byte[] c)
    {
        ValueLimits.CheckLength((long)a.Length + b.Length + c.Length);
        return SqlValue.Bytea([.. a, .. b, .. c]);
    }

    private static byte[] Slice(SqlValue value, (long Start, long End) bounds) =>
        value.AsBytes[(int)Math.Clamp(bounds.Start, 0, value.AsBytes.Length)..(int)Math.Clamp(bounds.End, 0, value.AsBytes.Length)];

    private static SqlValue Overlay(Invocation call)
    {
        var (start, end) = TextFunctions.OverlayBounds(call[2].AsInt64, call.Count > 3 ? call[3].AsInt64 : call[1].AsBytes.Length);
        return Concatenate(Slice(call[0], (0, start)), call[1].AsBytes, Slice(call[0], (end, long.MaxValue)));
    }

    private static SqlValue Trim(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> set, bool atStart, bool atEnd)
    {
        bytes = atStart ? bytes.TrimStart(set) : bytes;
        return SqlValue.Bytea((atEnd ? bytes.TrimEnd(set) : bytes).ToArray());
    }

    private static string Encode(byte[] bytes, string format)
    {
        var parts = format.ToLowerInvariant() switch
        {
            "hex" => bytes.Chunk(1024).Select(chunk => Convert.ToHexStringLower(chunk)),
            "base64" => bytes.Chunk(Base64LineBytes)
                .Select(line => Convert.ToBase64String(line) + (line.Length == Base64LineBytes ? "\n" : "")),
            "escape" => bytes.Select(b => b is 0 or > 127 ? $@"\{b >> 6}{(b >> 3) & 7}{b & 7}" : b == '\\' ? @"\\" : ((char)b).ToString()),
            _ => throw UnknownFormat(format),
        };
        return parts.Aggregate(new StringBuilder(), (text, part) => text.AppendBounded(part)).ToString();
    }

    private static byte[] Decode(string text, string format) => format.ToLowerInvariant() switch
    {
        "hex" => ByteaBehavior.ParseHex(text),
        "escape" => ByteaBehavior.ParseEscaped(text),
        "base64" => Base64Text.Decode(text) ?? throw new SqlException(SqlStates.InvalidParameterValue, "invalid base64 data"),
        _ => throw UnknownFormat(format),
    };

    private static SqlException UnknownFormat(string format) =>
        new(SqlStates.InvalidParameterValue, $"unrecognized encoding: \"{ValueLimits.Excerpt(format)}\"");
}
