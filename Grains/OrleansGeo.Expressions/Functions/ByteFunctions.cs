using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>The functions of single bytes and bits of a bytea. Both count from 0, and the first bit of a byte is its lowest.</summary>
internal static class ByteFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var (bytea, integer, bigint) = (SqlType.Bytea, SqlType.Integer, SqlType.BigInt);
        catalog.Add("get_byte", [bytea, integer], integer, static call => SqlValue.Int64(call[0].AsBytes[IndexOf(call, 1)]));
        catalog.Add("set_byte", [bytea, integer, integer], bytea,
            static call => With(call[0], IndexOf(call, 1), unchecked((byte)call[2].AsInt64)));
        catalog.Add("get_bit", [bytea, bigint], integer,
            static call => SqlValue.Int64((call[0].AsBytes[IndexOf(call, 8)] >> (int)(call[1].AsInt64 % 8)) & 1));
        catalog.Add("set_bit", [bytea, bigint, integer], bytea, SetBit);
        catalog.Add("bit_count", [bytea], bigint,
            static call => SqlValue.Int64(call[0].AsBytes.Sum(static one => (long)BitOperations.PopCount(one))));

        // PostgreSQL reads a literal without a type as a string of bits, which counts from the other end.
        var bits = new SqlType(TypeKind.Absent);
        catalog.AddUnsupported("get_bit", bits, integer);
        catalog.AddUnsupported("set_bit", bits, integer, integer);
        catalog.AddUnsupported("bit_count", bits);
    }

    // Returns the index of the byte that has the position in the second argument.
    private static int IndexOf(Invocation call, int positionsPerByte)
    {
        var (position, count) = (call[1].AsInt64, (long)call[0].AsBytes.Length * positionsPerByte);
        if (position < 0 || position >= count)
        {
            throw new SqlException(SqlStates.ArraySubscriptError, $"index {position} out of valid range, 0..{count - 1}");
        }

        return (int)(position / positionsPerByte);
    }

    private static SqlValue SetBit(Invocation call)
    {
        var index = IndexOf(call, 8);
        var (old, mask) = (call[0].AsBytes[index], 1 << (int)(call[1].AsInt64 % 8));
        return call[2].AsInt64 switch
        {
            0 => With(call[0], index, (byte)(old & ~mask)),
            1 => With(call[0], index, (byte)(old | mask)),
            _ => throw new SqlException(SqlStates.InvalidParameterValue, "new bit must be 0 or 1"),
        };
    }

    private static SqlValue With(SqlValue bytes, int index, byte value)
    {
        byte[] copy = [.. bytes.AsBytes];
        copy[index] = value;
        return SqlValue.Bytea(copy);
    }
}
