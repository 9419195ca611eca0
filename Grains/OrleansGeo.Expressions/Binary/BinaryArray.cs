using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>
/// The binary format of an array: its dimensions, a flag for nulls, the type of its elements, its bounds, and the elements.
/// </summary>
internal static class BinaryArray
{
    private const int DimensionsMax = 6;

    public static SqlValue Read(ref WireReader reader, SqlType type, EvaluationContext context)
    {
        var elementOid = TypeNames.Oid(type.Element!);
        var (dimensions, flags, oid) = (reader.Read<int>(), reader.Read<int>(), reader.Read<int>());
        WireReader.Require(
            dimensions is >= 0 and <= DimensionsMax && flags is 0 or 1, "invalid number of dimensions or invalid flags of an array");

        if (oid != elementOid)
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"binary data has array element type {oid} instead of expected {elementOid}");
        }

        var (length, lowerBound) = dimensions switch
        {
            0 => (0, type.LowerBound),
            1 => (reader.Read<int>(), reader.Read<int>()),
            _ => throw SqlException.Unsupported("an array with more than one dimension"),
        };
        if (length < 0 || length > reader.BytesLeft / sizeof(int))
        {
            throw WireReader.Malformed($"the data cannot hold an array of {length} elements");
        }

        if (length != 0 && lowerBound != type.LowerBound)
        {
            throw SqlException.Unsupported($"an array whose lower bound is not {type.LowerBound}");
        }

        var array = ReadElements(ref reader, type.Element!, ValueLimits.CheckArrayLength(length), context);
        if (type.IsVector && array.AsArray.Contains(SqlValue.Null))
        {
            throw WireReader.Malformed($"{type.Name} cannot have nulls");
        }

        return array;
    }

    public static void Write(IBufferWriter<byte> output, SqlType type, SqlValue[] values)
    {
        var (element, hasDimension) = (type.Element!, values.Length > 0 || type.IsVector);
        output.WriteNumber(hasDimension ? 1 : 0);
        output.WriteNumber(Array.Exists(values, value => value.IsNull) ? 1 : 0);
        output.WriteNumber(TypeNames.Oid(element));
        if (hasDimension)
        {
            output.WriteNumber(values.Length);
            output.WriteNumber(type.LowerBound);
        }

        var field = new ArrayBufferWriter<byte>();
        foreach (var value in values)
        {
            field.ResetWrittenCount();
            field.WriteBinaryField(element, value);
            output.Write(field.WrittenSpan);
        }
    }

    private static SqlValue ReadElements(ref WireReader reader, SqlType type, int count, EvaluationContext context)
    {
        var (values, work) = (new SqlValue[count], 0L);
        foreach (ref var value in values.AsSpan())
        {
            var length = reader.Read<int>();
            value = length == WireWriter.NullLength ? SqlValue.Null : type.ReadBinary(reader.Take(length), context);

            // Ten bytes can be a number of 100,000 digits.
            ValueLimits.CheckArrayWork(work += value.WorkBytes);
        }

        return SqlValue.Array(values);
    }
}
