using System.Security.Cryptography;

namespace OrleansGeo.Expressions;

/// <summary>Functions that read the context, or the types of their arguments.</summary>
internal static class SystemFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("random", [], SqlType.Double, call => SqlValue.Double(call.Context.Random.NextDouble()), FunctionTraits.Volatile);
        catalog.Add("gateway_region", [], SqlType.Text, call => SqlValue.Text(call.Context.GatewayRegion), FunctionTraits.Stable);
        catalog.Add(
            "pg_typeof", [SqlType.Any], SqlType.RegType,
            call => RegTypeBehavior.ValueOf(TypeNames.DeclaredOid(call.TypeOf(0)), call.Context),
                FunctionTraits.AcceptsNulls);
        foreach (var (name, isNull) in new[] { ("num_nulls", true), ("num_nonnulls", false) })
        {
            catalog.Add(
                name, [SqlType.Any], SqlType.Integer,
                    call => SqlValue.Int64(Enumerable.Range(0, call.Count).Count(i => call[i].IsNull == isNull)),
                FunctionTraits.AcceptsNulls | FunctionTraits.Variadic);
        }
    }

    /// <summary>Fills with random bytes that do not reveal the state of the generator.</summary>
    public static void FillUnpredictably(Span<byte> bytes, EvaluationContext context)
    {
        Span<byte> input = stackalloc byte[context.UuidSecret.Length + 16];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        context.UuidSecret.CopyTo(input);
        for (var start = 0; start < bytes.Length; start += hash.Length)
        {
            context.Random.Fill(input[^16..]);
            SHA256.HashData(input, hash);
            hash[..Math.Min(hash.Length, bytes.Length - start)].CopyTo(bytes[start..]);
        }
    }
}
