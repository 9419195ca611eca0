using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;

namespace OrleansGeo.Expressions;

/// <summary>
/// The system column <c>xmin</c>, which clients use as the version of a row. RETURNING gives it before the commit has a timestamp. So it is
/// a hash of the row's values, and follows every change of them on any path. Clients keep it, so the hash must be the same in all builds.
/// </summary>
internal static class RowVersion
{
    public const string ColumnName = "xmin";

    /// <summary>PostgreSQL reserves the smaller ids, and zero is the version of an object that a client has not saved.</summary>
    private const uint FirstId = 3;

    // A stable function is not sent to replicas, so it needs no entry in the catalog of functions.
    private static readonly ScalarFunction s_function = new(
        ColumnName, [SqlType.Any], SqlType.Xid, FunctionTraits.Stable | FunctionTraits.AcceptsNulls | FunctionTraits.Variadic, _ => Hash);

    /// <summary>Returns the version of the row with these columns. It is null for the row of nulls that an outer join adds.</summary>
    public static Expression Of(IEnumerable<Expression> columns) => new Call(s_function, [.. columns], SqlType.Xid);

    // Nulls add nothing, so a new column without a default changes no version.
    private static SqlValue Hash(Invocation row)
    {
        var bytes = new ArrayBufferWriter<byte>();
        for (var i = 0; i < row.Count; i++)
        {
            if (!row[i].IsNull)
            {
                bytes.WriteNumber(i);
                bytes.WriteBinaryField(SqlType.Text, SqlValue.Text(AsStored(row.TypeOf(i), row[i])));
            }
        }

        row.Context.Spend(bytes.WrittenCount);
        return bytes.WrittenCount == 0 ? SqlValue.Null
            : SqlValue.Int64(Math.Max(FirstId, BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(bytes.WrittenSpan))));
    }

    // The text is the same before the value is written and after it is read.
    private static string AsStored(SqlType type, SqlValue value) => type.Kind switch
    {
        TypeKind.Numeric => value.AsNumeric.WithoutTrailingZeros().ToString(),
        TypeKind.Char => value.AsText.TrimEnd(' '),
        TypeKind.Real or TypeKind.Double when value.AsDouble == 0 => "0",
        TypeKind.Jsonb or TypeKind.Array when StoredType.Declared(type).TryStore(value) is { } stored => stored.AsJson(),
        _ => type.Format(value),
    };
}
