using System.Buffers.Binary;
using System.Security.Cryptography;

namespace OrleansGeo.Expressions;

/// <summary>Functions that read the context, or the types of their arguments.</summary>
internal static class SystemFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("random", [], SqlType.Double, call => SqlValue.Double(call.Context.Random.NextDouble()), FunctionTraits.Volatile);
        catalog.Add("gen_random_uuid", [], SqlType.Uuid, call => RandomUuid(call.Context), FunctionTraits.Volatile);
        catalog.Add("gateway_region", [], SqlType.Text, call => SqlValue.Text(call.Context.GatewayRegion), FunctionTraits.Stable);
        catalog.Add(
            "pg_typeof", [SqlType.Any], SqlType.RegType, call => SqlValue.Int64(TypeNames.Oid(call.TypeOf(0))),
                FunctionTraits.AcceptsNulls);
        foreach (var (name, isNull) in new[] { ("num_nulls", true), ("num_nonnulls", false) })
        {
            catalog.Add(
                name, [SqlType.Any], SqlType.Integer,
                    call => SqlValue.Int64(Enumerable.Range(0, call.Count).Count(i => call[i].IsNull == isNull)),
                FunctionTraits.AcceptsNulls | FunctionTraits.Variadic);
        }
    }

    /// <summary>Version 4 and variant 2 of RFC 9562.</summary>
    private static SqlValue RandomUuid(EvaluationContext context)
    {
        Span<byte> input = stackalloc byte[context.UuidSecret.Length + 16];
        context.UuidSecret.CopyTo(input);
        context.Random.Fill(input[^16..]);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input, hash);
        (hash[6], hash[8]) = ((byte)((hash[6] & 0x0F) | 0x40), (byte)((hash[8] & 0x3F) | 0x80));
        return SqlValue.Uuid(BinaryPrimitives.ReadUInt128BigEndian(hash));
    }
}
