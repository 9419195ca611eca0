using System.Buffers.Binary;

namespace OrleansGeo.Expressions;

/// <summary>Reads the binary format of COPY. As in PostgreSQL the trailer may be missing, because some clients send none.</summary>
internal sealed class BinaryCopyDecoder(CopyLayout layout, Recoder? recoder) : CopyDecoder(layout)
{
    private const int IgnoredFlags = 0xFFFF;

    private ReadOnlyMemory<byte> _rest;
    private bool _hasMore;
    private long _row;

    protected override long Line => _row;

    public override void Add(ReadOnlyMemory<byte> data, bool hasMore) => (_rest, _hasMore) = (Join(_rest.Span, data), hasMore);

    protected override bool TryRead(SqlValue[] row, EvaluationContext context)
    {
        if (_hasMore && !HasWholeRow())
        {
            return false;
        }

        if (++_row == 1)
        {
            SkipHeader();
        }

        var count = _rest.IsEmpty ? CopyLayout.Trailer : BinaryPrimitives.ReadInt16BigEndian(Take(sizeof(short)));
        if (count == CopyLayout.Trailer)
        {
            Require(_rest.IsEmpty, "received copy data after EOF marker");

            return false;
        }

        if (count != row.Length)
        {
            throw Malformed($"row field count is {count}, expected {row.Length}");
        }

        for (var i = 0; i < row.Length; i++)
        {
            Column = Columns[i];
            row[i] = ReadInt32() is var length and not WireWriter.NullLength
                ? Read(Column.Type, TakeValue(length), context)
                : SqlValue.Null;
        }

        return true;
    }

    // Earlier builds gave jsonb to a column that was declared as json, so clients send either format. No text begins with a version.
    private static SqlValue Read(SqlType type, ReadOnlySpan<byte> bytes, EvaluationContext context) => (type.Kind, bytes.IsEmpty) switch
    {
        (TypeKind.Jsonb, false) when bytes[0] >= '\t' => type.Parse(WireReader.Text(bytes), context),
        (TypeKind.Json, false) when bytes[0] == JsonbBehavior.BinaryVersion => type.ReadBinary(bytes[1..], context),
        _ => type.ReadBinary(bytes, context),
    };

    // The position after a value with its length; beyond the end if a part is missing.
    private static long After(ReadOnlySpan<byte> bytes, long position) => position + sizeof(int)
        + (position + sizeof(int) > bytes.Length ? 0 : Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(bytes[(int)position..])));

    // Also true for malformed data, whose error then need not wait. The trailer waits for the end, because nothing may follow it.
    private bool HasWholeRow()
    {
        var bytes = _rest.Span;
        var isHeaderWrong = _row == 0 && bytes.Length >= CopyLayout.Signature.Length && !bytes.StartsWith(CopyLayout.Signature);
        var end = (_row == 0 ? After(bytes, CopyLayout.Signature.Length + sizeof(int)) : 0) + sizeof(short);
        if (isHeaderWrong || end >= bytes.Length)
        {
            return isHeaderWrong;
        }

        var count = BinaryPrimitives.ReadInt16BigEndian(bytes[((int)end - sizeof(short))..]);
        for (var i = 0; i < count && count == Columns.Length; i++)
        {
            end = After(bytes, end);
        }

        return end <= bytes.Length;
    }

    private void SkipHeader()
    {
        Require(_rest.Span.StartsWith(CopyLayout.Signature), "COPY file signature not recognized");

        Take(CopyLayout.Signature.Length);
        Require((ReadInt32() & ~IgnoredFlags) == 0, "unrecognized critical flags in COPY file header");

        Take(ReadInt32());
    }

    private int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    private ReadOnlySpan<byte> TakeValue(int length) => recoder is null ? Take(length) : recoder.Binary(Column!.Type, Take(length));

    private ReadOnlySpan<byte> Take(int length)
    {
        Require(length >= 0, "invalid field size");
        Require(length <= _rest.Length, "unexpected EOF in COPY data");

        var taken = _rest.Span[..length];
        _rest = _rest[length..];
        return taken;
    }
}
