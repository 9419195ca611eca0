namespace OrleansGeo.Expressions;

/// <summary>Functions that read the context, or the types of their arguments.</summary>
internal static class SystemFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("random", [], SqlType.Double, call => SqlValue.Double(call.Context.Random.NextDouble()), FunctionTraits.Volatile);
        catalog.Add("gen_random_uuid", [], SqlType.Uuid, call => RandomUuid(call.Context.Random), FunctionTraits.Volatile);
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
    private static SqlValue RandomUuid(Prng random) =>
        SqlValue.Uuid(new((random.NextUInt64() & ~0xF000UL) | 0x4000, (random.NextUInt64() >> 2) | (1UL << 63)));
}
